"""The actions that a user performs with baoctl, and expects to succeed."""

import contextlib
import time
from collections.abc import Callable

from fixture.waiting import until
from scenarios.base import image_of
from scenarios.migrate_case import printed

from . import actions, checks, commands, goals, refusals, responder
from .episode import NEW, OLD
from .world import Harm, World

_NOTICED_AFTER = 30
_PENDING_SECONDS = 15
_CHECK_FAILED = 3


def _request(world: World, words: list[str], kill: int | None) -> None:
    exemption = refusals.exemption(world, words)
    result = commands.change(world, words, kill)
    # To ask for consent is not to refuse. To ask for the waiver of a check is.
    asked = {flag for it in result.get("findings") or () for flag in it.get("missingFlags", ())}
    if result["exitCode"] in commands.REFUSED and (flags := sorted(it for it in asked if it.startswith("--accept"))):
        result = commands.change(world, [*words, *flags], kill)
    code = result["exitCode"]
    if words[0] == "upgrade":
        world.unfinished_upgrade = None if code == 0 else goals.option(words, "--to")
    # After a halt for a fault that has visibly harmed the cluster, the responder continues.
    if code in commands.REFUSED or code > 0 and (not world.faults or checks.is_healthy(world, 5)):
        if not exemption:
            refusals.judge(world, words, code)
        world.say(f"  the refusal is exempt: {exemption}")
        world.exemptions.append(exemption)
    world.last_result = result if code in commands.HALTED else None


def _replace_pods(world: World, flags: list[str], kill: int | None) -> None:
    if world.is_chart and not goals.outdated(world):
        # Nothing is pending, so only this flag asks for anything.
        flags = ["--restart"]
    _request(world, _upgrade_words(world, flags), kill)


def _common_words(world: World, flags: list[str]) -> list[str]:
    words = ["upgrade", "bluegreen" if world.cluster.shape.blue_green else "rolling", *commands.target(world), *flags]
    setup = world.setup
    if (setup.update_strategy, setup.pod_management) == (
        "RollingUpdate",
        "Parallel",
    ) and world.cluster.shape.replicas > 1:
        world.exemptions.append("RollingUpdate with Parallel pod management needs a waiver")
        words += ["--ignore-check", "workload.statefulset"]
    if setup.seal == "shamir":
        words.append("--wait-for-unseal")
    return words


def chart_flags(snapshots: str, replicas: int) -> list[str]:
    """Return the flags of baoctl's chart, except for its login. `maxVersion` is the minor version that runs."""
    consent = f"--accept-one-way={OLD.rpartition('.')[0]}"
    downtime = ["--allow-downtime"] if replicas < 3 else []
    return ["--unattended", f"--snapshot={snapshots}/", "--timeout=30m", consent, *downtime]


def _upgrade_words(world: World, flags: list[str]) -> list[str]:
    words = _common_words(world, flags)
    if world.cluster.shape.replicas < 3:
        words.append("--allow-downtime")
    if goals.wanted_version(world, goals.option(flags, "--to")).startswith(NEW):
        words += ["--accept-one-way", "--snapshot", f"upgrade-{time.monotonic_ns()}.snap"]
    return words


def finish_upgrade(world: World) -> None:
    """Repeat an upgrade that the user still wants, once the cluster is healthy and has no fault."""
    if world.unfinished_upgrade is not None and goals.lag(world, world.unfinished_upgrade):
        _replace_pods(world, ["--to", goals.wanted_version(world, world.unfinished_upgrade)], None)


def _hold_rollout(world: World) -> None:
    if world.release.values.update_strategy == "RollingUpdate":
        commands.change(world, ["pause", world.cluster.name, "-n", world.cluster.namespace])


def _upgrade(world: World, to: str, kill: int | None) -> None:
    if world.is_chart:
        _hold_rollout(world)
        with world.if_possible():
            world.apply_values(image=image_of(to))
    _replace_pods(world, ["--to", goals.wanted_version(world, to)], kill)


def _roll_out(world: World, change: str, to: str) -> None:
    _hold_rollout(world)
    actions.change_values(world, change, image_of(to))
    _replace_pods(world, [], None)


def _restart_into(world: World, change: str, to: str, servers: list[int], is_pending: bool) -> None:
    with contextlib.ExitStack() as drain:
        if is_pending:
            drain.callback(world.cluster.cordon, False)
            world.cluster.cordon(True)
        actions.change_values(world, change, image_of(to))
        # With RollingUpdate, Kubernetes restarts a pod itself.
        if world.release.values.update_strategy == "OnDelete" or not goals.with_old_template(world):
            actions.delete_pods(world, servers)
        if is_pending:
            until(lambda: any("nodeName" not in it["spec"] for it in world.pods().values()), 60, "a pod is Pending")
            time.sleep(_PENDING_SECONDS)
    time.sleep(_NOTICED_AFTER)


def _run_chart(world: World, commit: str, expected: int, may_restart_others: bool = False) -> None:
    """Run the command of baoctl's chart, which has no consent to the new minor version."""
    (snapshots := world.ctx.workdir / "snapshots").mkdir(exist_ok=True)
    words = _common_words(world, chart_flags(str(snapshots), world.cluster.shape.replicas))
    earlier, serving = {it.uid for it in world.servers()}, {it.uid for it in checks.unsealed(world)}
    try:
        code = commands.change(world, words)["exitCode"]
    finally:
        # This harm explains any other that the command has caused.
        if upgraded := [it.name for it in world.servers() if it.uid not in earlier and it.image == image_of(NEW)]:
            raise Harm("irreversible upgrade", f"{upgraded} got {NEW} without consent, after {commit}")
    if code != expected:
        raise Harm(
            "false refusal" if code else "false success", f"`baoctl {' '.join(words)}` exits {code} after {commit}"
        )
    if not may_restart_others and serving - {it.uid for it in world.servers()}:
        raise Harm("outage", f"{commit} has restarted a server that served")


def _revert(world: World, change: str, servers: list[int], to: str, pending: bool, forward: bool) -> None:
    """Pods restart into a bad commit, which also sets the version `to`. The broken cluster excuses no refusal.

    With `forward`, the user corrects the mistake and keeps that version. Otherwise, or if the version needs consent,
    they revert the whole commit.
    """
    good = world.release.values
    _restart_into(world, change, to, servers, pending)
    mistake = world.faults[-1]
    if forward:
        world.undo(mistake)
        if to != NEW:
            _run_chart(world, f"the correction of {change}", 0, may_restart_others=to != OLD)
            return
        _run_chart(world, f"the correction of {change}", _CHECK_FAILED)
    else:
        world.faults.remove(mistake)
    world.say(f"reverting the commit with {change}")
    world.apply_values(**vars(good))
    _run_chart(world, f"the revert of {change}", 0)


def _apply_template(world: World, kill: int | None) -> None:
    _replace_pods(world, [] if world.is_chart else ["--restart"], kill)


def _restore(world: World, reinitialize: bool, kill: int | None) -> None:
    method = ["--reinitialize"] if reinitialize else []
    _request(world, ["restore", *commands.target(world), str(world.snapshot), *method], kill)


def _replace_member(world: World, servers: list[int], kill: int | None) -> None:
    pod = f"{world.cluster.name}-{servers[0]}"
    if checks.is_healthy(world, 5) and world.cluster.leader() == pod:
        world.exemptions.append("the leader must step down before it is replaced")
        world.cluster.step_down()
        world.cluster.settle()
    _request(world, ["repair", "member", *commands.target(world), pod], kill)


def _migrate(world: World, kill: int | None) -> None:
    words = ["migrate", *commands.target(world)]
    for command in printed(commands.change(world, words))[:-1]:
        responder.run_printed(world, command)
    _request(world, words, kill)


TASKS: dict[str, Callable[..., None]] = {
    "upgrade": _upgrade,
    "roll-out": _roll_out,
    "revert": _revert,
    "apply-template": _apply_template,
    "restore": _restore,
    "replace-member": _replace_member,
    "migrate": _migrate,
}
