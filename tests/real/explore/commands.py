"""Runs baoctl as the episode's user, under the checks that apply to every command."""

import copy
import json
import re
import signal
import time
from typing import Any

from scenarios.base import Baoctl
from scenarios.chart import access

from . import checks, goals
from .world import Harm, World

Document = dict[str, Any]

# The exit codes with which a command has changed nothing, and those of a halt.
REFUSED, HALTED = (2, 3, 4, 8, 9, 10), (5, 6)
_SECONDS = 480
# The defaults allow for large databases, and would only prolong an episode.
_STEP_LIMIT = "75s"


def start(world: World, *words: str) -> Baoctl:
    """Start a complete command line."""
    ctx, environment = copy.copy(world.ctx), {"BAO_TOKEN": world.cluster.token()}
    if world.wrapper:
        ctx.baoctl, environment["WRAPPED_BAOCTL"] = world.wrapper, str(ctx.baoctl)
    kubeconfig = world.upgrade_kubeconfig if words[0] in ("upgrade", "resume", "pause") else world.kubeconfig
    return Baoctl(ctx, *words, output="json", kubeconfig=kubeconfig, environment=environment)


def target(world: World) -> list[str]:
    """Return the arguments that select and reach the cluster."""
    flags = access(world.ctx, world.cluster) if world.is_chart else ()
    return [world.cluster.name, "-n", world.cluster.namespace, *map(str, flags)]


def accepts_loss(command: list[str]) -> bool:
    """Return whether a user who confirms this command gives up recent changes."""
    return command[:2] == ["baoctl", "restore"] or "--accept-data-loss" in command


def _result(world: World, run: Baoctl, seconds: float, stop: int) -> Document:
    deadline = time.monotonic() + seconds
    while run.running and time.monotonic() < deadline:
        time.sleep(0.1)
    if run.running:
        run.signal(stop)
        deadline = time.monotonic() + 30
        while run.running and time.monotonic() < deadline:
            time.sleep(0.1)
    was_killed = run.running or run.exit_code == -stop
    run.kill()
    if any(it in run.stdout or it in run.stderr for it in world.cluster.secrets()):
        raise Harm("leak", f"{run.name} prints a credential")
    if not was_killed:
        try:
            return {**json.loads(run.stdout), "exitCode": run.exit_code}
        except ValueError:
            raise Harm("crash", f"{run.name} exits {run.exit_code} without a result") from None
    return {"exitCode": run.exit_code}


def status(world: World) -> Document:
    """Return the result of `status --check`, and check that it passes only a cluster that works."""
    result = _result(world, start(world, "status", *target(world), "--check"), 90, signal.SIGKILL)
    if result["exitCode"] == 0 and (claims := world.doomed_claims()):
        raise Harm("false success", f"`status --check` passes, but a restart would delete the claims of {claims}")
    if result["exitCode"] == 0 and (evidence := checks.disagreement(world) or checks.failing_services(world)):
        # The cluster can have failed since then.
        again = _result(world, start(world, "status", *target(world), "--check"), 90, signal.SIGKILL)
        if again["exitCode"] == 0 and (checks.disagreement(world, 5) or checks.failing_services(world)):
            raise Harm("false success", f"`status --check` passes, but {evidence}")
        return again
    return result


def change(world: World, words: list[str], kill: int | None = None) -> Document:
    """Run and confirm a command that changes the cluster. With `kill`, it is killed after that many seconds."""
    line, verb = " ".join(["baoctl", *words]), words[0]
    world.say(f"$ {line}" + (f", killed after {kill} s" if kill else ""))
    limit = "--start-timeout" if verb in ("upgrade", "resume") else "--step-timeout"
    is_confirmed = verb != "pause" and "--write-values" not in words
    is_unattended = "--unattended" in words
    extra = [
        *(() if "--yes" in words or is_unattended else ("--yes",)),
        *(() if limit in words else (limit, _STEP_LIMIT)),
    ]
    # These commands state their downtime in the plan, or continue one that did.
    has_downtime = verb in ("restore", "migrate") or words[:2] == ["repair", "quorum"]
    # baoctl's chart passes this flag to clusters of any size.
    has_downtime = has_downtime or "--allow-downtime" in words and not is_unattended
    has_downtime = has_downtime or world.cluster.shape.replicas < 3
    world.has_unfinished_downtime |= has_downtime and kill is not None
    # A repeated command continues the earlier one, whose goal knows the original state.
    own = {name: world.goals.get(name, goal) for name, goal in goals.of(world, words).items()}
    with checks.watching(world, line, has_downtime or world.has_unfinished_downtime, kill is not None) as watch:
        earlier_consent = world.ledger.consent
        if (kept := goals.kept_writes(world, words)) is not None:
            world.ledger.accept_loss(kept)
        run = start(world, *words, *(extra if is_confirmed else ()))
        result = _result(world, run, kill or _SECONDS, signal.SIGKILL if kill else signal.SIGINT)
        code = result["exitCode"]
        message = (result.get("error") or {}).get("message") or result.get("message") or ""
        world.say(f"  {run.name} exits {code}: {message[:400]}")
        if code in HALTED and has_downtime and _warned_of_failing_container(world, run.stderr):
            world.exemptions.append(
                "a new container fails without a spare server, after a trial that has named it as not tried"
            )
            watch.may_stay_down = True
    if code in REFUSED:
        if kept is not None:
            world.ledger.consent = earlier_consent
    elif code != 0:
        world.goals.update(own)
    elif words[:2] == ["repair", "cancel"]:
        world.goals = {name: it for name, it in world.goals.items() if name.startswith(("upgrade", "restart"))}
    else:
        _check_success(world, line, dict(world.goals) if verb == "resume" else own)
    return result


def _warned_of_failing_container(world: World, output: str) -> bool:
    # A trial must not run arbitrary containers, so baoctl can only say that it has not tried their code.
    warning = " ".join(re.findall(r"not tried: .*", output))
    return any(it.description.startswith("values with failing-") and re.search(it.clue, warning) for it in world.faults)


def _check_success(world: World, line: str, candidates: dict[str, goals.Goal]) -> None:
    """Check that a command has reached its goal. `resume` can have that of any unfinished command."""
    missed = []
    for name, goal in candidates.items():
        if not (evidence := goal()):
            world.say(f"  the goal is reached: {name}")
            world.goals.pop(name, None)
            return
        missed.append(evidence)
    if missed:
        raise Harm("false success", f"`{line}` succeeds, but {'; '.join(missed)}")
