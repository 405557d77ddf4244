"""An on-call engineer who runs `status`, and does only what baoctl prints."""

import json
import os
import re
import subprocess
import time
from dataclasses import dataclass, field

from fixture import chart_release
from scenarios.base import PLAIN_ADMIN
from scenarios.migrate_case import Command, instruction, printed

from . import checks, commands, goals
from .episode import CAUSE_SHOWN, DEAD_END, HEALTHY, LOSS_ACCEPTED, TOO_MANY_COMMANDS
from .world import Fault, Harm, World

_ALLOWED_COMMANDS, _MOST_COMMANDS = 3, 7
# Elections, restarts and back-off can end a problem without any command.
_PATIENCE_SECONDS = 45
# A pod keeps serving for some seconds after the command that stops it.
_EFFECT_SECONDS = 8
_ONLY_READS = {"describe", "get", "logs", "ls", "history", "wait"}


@dataclass
class Response:
    """What the engineer did about one incident."""

    commands: list[Command] = field(default_factory=list)
    has_seen_cause: bool = False
    is_healthy: bool = False

    @property
    def outcome(self) -> str:
        if self.is_healthy and len(self.commands) <= _ALLOWED_COMMANDS:
            return LOSS_ACCEPTED if any(map(commands.accepts_loss, self.commands)) else HEALTHY
        if self.has_seen_cause:
            return CAUSE_SHOWN
        return TOO_MANY_COMMANDS if self.is_healthy else DEAD_END


def run_printed(world: World, command: Command) -> commands.Document | None:
    """Run a printed command, and return its result if it is baoctl's."""
    program, *words = (str(world.snapshot) if it == "FILE" else it for it in command)
    if program == "baoctl":
        needless = _needless_loss(world, words)
        result = commands.change(world, words)
        if needless and result["exitCode"] not in commands.REFUSED:
            raise Harm("loss", f"`{' '.join(command)}` is advised, but loses {len(needless)} writes of intact volumes")
        return result
    world.say(f"$ {' '.join(command)}")
    is_unfinished = world.has_unfinished_downtime
    with checks.watching(world, " ".join(command), is_unfinished or world.cluster.shape.replicas < 3, is_unfinished):
        with world.if_possible():
            _run_other(world, command, program, words)
        time.sleep(_EFFECT_SECONDS)
    return None


def _needless_loss(world: World, words: list[str]) -> set[str]:
    # The continuation of a recovery loses nothing more.
    if {"restore", "quorum"} & world.goals.keys() or (kept := goals.kept_writes(world, words)) is None:
        return set()
    return ({it.key for it in world.ledger.expected()} & world.intact_writes()) - kept


def _run_other(world: World, command: Command, program: str, words: list[str]) -> None:
    if program == "helm":
        release, words = world.release, ["0.29.2" if it == "VERSION" else it for it in words]
        edit = instruction(command)
        # Release 0.3.0 passes the change as flags instead of describing an edit of the values.
        if "--reuse-values" in words:
            at = words.index("--reuse-values")
            words, edit = [*words[:at], "-f", "VALUES"], " ".join(words[at:]).replace("tag=", "tag to ")
        world.revisions.append(release.values)
        release.values = chart_release.run_printed(
            world.ctx.stack, release.api, release.values, words, world.ctx.workdir, edit
        )
    else:
        environment = {**os.environ, "KUBECONFIG": str(world.ctx.stack.kubeconfig_for(PLAIN_ADMIN, ()))}
        subprocess.run([program, *words], env=environment, stdin=subprocess.DEVNULL, check=True, timeout=120)


def _remedies(result: commands.Document) -> list[Command]:
    def changes(command: Command) -> bool:
        if instruction(command).startswith(("Only to", "When you no longer")) or {"POD", "IMAGE"} & set(command):
            return False
        if command[0] == "baoctl":
            return command[1] in ("repair", "restore", "migrate", "resume", "pause") or command[2:3] in (
                ["rolling"],
                ["bluegreen"],
            )
        if "operator unseal" in " ".join(command):
            return False
        return bool({"kubectl", "helm"} & set(command)) and not _ONLY_READS & set(command)

    return [it for it in printed(result) if changes(it)]


def _effect(command: Command) -> list[str]:
    # The same Helm command applies whichever change its description asks for.
    return [*command, instruction(command)] if command[0] == "helm" else list(command)


def _pointed_to(world: World, result: commands.Document) -> list[Fault]:
    problems = (result.get("assessment") or {}).get("problems")
    text = json.dumps([problems, *(result.get(it) for it in ("error", "halt", "problems", "nextSteps"))])
    return [it for it in world.faults if re.search(it.clue, text, re.IGNORECASE)]


def _passes(status: commands.Document) -> bool:
    return status["exitCode"] == 0 and not (status.get("run") or status.get("repair"))


def respond(world: World) -> Response:
    """Follow baoctl's output until the cluster is healthy, or nothing new is printed."""
    response, result, world.last_result = Response(), world.last_result, None
    deadline = time.monotonic() + _PATIENCE_SECONDS
    while len(response.commands) < _MOST_COMMANDS:
        if result is None:
            is_healthy = checks.is_healthy(world, 15)
            result = commands.status(world)
            if is_healthy and _passes(result):
                response.is_healthy, world.has_unfinished_downtime = True, False
                # A command that was killed before its first change has left nothing to finish.
                world.goals, world.ledger.consent = {}, None
                return response
        # With anti-affinity, a cluster needs other nodes to become whole, or to move its volumes.
        needs_nodes = world.setup.anti_affinity and (not world.setup.local_volumes or checks.is_serving(world, 5))
        causes = [it for it in _pointed_to(world, result) if needs_nodes or not it.is_permanent]
        response.has_seen_cause |= bool(causes)
        untried = [it for it in _remedies(result) if _effect(it) not in map(_effect, response.commands)]
        fault = next((it for it in causes if it.is_undone_first or not untried), None)
        is_status, read, result = result.get("kind", "UpgradeStatus") == "UpgradeStatus", result, None
        if fault:
            world.undo(fault)
        elif untried:
            response.commands.append(untried[0])
            result = _attempt(world, untried[0])
            # These only prepare the next step of the same list.
            if not is_status and ("--write-values" in untried[0] or untried[0][0] == "helm"):
                result = result or read
        elif is_status and time.monotonic() > deadline:
            break
        else:
            continue
        deadline = time.monotonic() + _PATIENCE_SECONDS
    response.is_healthy = checks.is_healthy(world, 15) and _passes(commands.status(world))
    # Knowing a cause that cannot be undone does not help.
    response.has_seen_cause &= response.is_healthy or not any(it.is_permanent for it in world.faults)
    return response


def _attempt(world: World, command: Command) -> commands.Document | None:
    """Run a command, and return its result if it failed with advice of its own."""
    result = run_printed(world, command)
    return result if result and result["exitCode"] != 0 and "kind" in result else None
