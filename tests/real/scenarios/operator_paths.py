"""The usual upgrades of an operator cluster. Each runs beside the real operator."""

import contextlib
import shlex
import threading
import time
from collections.abc import Iterator
from functools import partial
from itertools import pairwise
from typing import Any, NamedTuple

from fixture.operated import OperatedCluster
from fixture.resource_watch import ResourceWatch
from fixture.waiting import until
from stack.operator import Operator
from stack.scenarios_run import Context

from .base import Baoctl, Scenario, Stage, check, entry
from .dialogue import Dialogue, commands
from .events import done, on
from .operator_case import FROM, TO, Entry, User, check_version, operated_cluster, under_load
from .terminal import shell

_REFUSED, _PAUSED = 3, 7
_RESTORE_SECONDS = 5
_UNATTENDED = ("--as-operator", "--yes")
_CONSENTS = {"Impersonate the operator?": "y", "Accept the downtime?": "y"}


class _Reported(NamedTuple):
    """What a dashboard would read from the status."""

    phase: str
    upgrading: str
    has_run: bool
    blue_green: str
    completed: list[int]

    @classmethod
    def of(cls, found: dict[str, Any]) -> _Reported:
        status = found["status"]
        upgrade, blue_green = status.get("upgrade") or {}, (status.get("blueGreen") or {}).get("phase", "Idle")
        upgrading = next((it["status"] for it in status["conditions"] if it["type"] == "Upgrading"), "")
        has_run = bool(upgrade or status.get("operationLock")) or blue_green != "Idle"
        return cls(status["phase"], upgrading, has_run, blue_green, upgrade.get("completedPods") or [])

    @property
    def shows_upgrade(self) -> bool:
        return (self.phase, self.upgrading) == ("Upgrading", "True")


def check_finished(cluster: OperatedCluster) -> None:
    idle = _Reported("Running", "False", False, "Idle", [])
    until(lambda: _Reported.of(cluster.resource()) == idle, 30, "the status reports no upgrade")
    check_version(cluster, TO)


@contextlib.contextmanager
def _shown_as_upgrading(ctx: Context, cluster: OperatedCluster) -> Iterator[None]:
    """Check the phase and the condition while the status has a run. The history is saved in status.txt."""
    history: list[tuple[float, _Reported]] = []
    stopped, began = threading.Event(), time.monotonic()
    ResourceWatch(cluster, lambda it: history.append((time.monotonic() - began, _Reported.of(it))), stopped).start()
    try:
        yield
        check_finished(cluster)
    finally:
        stopped.set()
        (ctx.workdir / "status.txt").write_text("".join(f"{at:7.3f} {it}\n" for at, it in history))
    check(any(it.has_run for _, it in history), "the watch saw no run")
    completed = [len(it.completed) for _, it in history if it.completed or it.has_run]
    completed = completed[: completed.index(max(completed)) + 1]
    check(completed == sorted(completed), f"the number of completed pods fell: {completed}")
    wrong_for = 0.0
    for (start, reported), (end, _) in pairwise(history):
        wrong_for = wrong_for + end - start if reported.has_run and not reported.shows_upgrade else 0.0
        check(wrong_for <= _RESTORE_SECONDS, f"for {wrong_for:.1f} s until second {end:.1f}, the status was {reported}")


def rolling_status(ctx: Context) -> Entry:
    """The run is killed at its first pod, resumed, paused at its second pod, and resumed again."""
    with under_load(ctx) as (cluster, beside), _shown_as_upgrading(ctx, cluster):
        user = User(ctx, cluster, "--as-operator")
        killed = user.start("upgrade rolling", "--to", TO, *_UNATTENDED)
        killed.until(on("podTerminating"))
        # A killed process cannot restore the status, so it gets the time to do that first.
        time.sleep(_RESTORE_SECONDS)
        killed.kill()
        paused = user.start("resume", *_UNATTENDED)
        paused.until(done("release"))
        pause = user.run("pause", "--wait")
        check("is unfinished" in pause.result["message"], pause.stdout)
        printed = [it["pod"] for it in paused.finish(_PAUSED).result["pods"]]
        at_exit = _Reported.of(cluster.resource())
        # The operator's reaction to the last write can arrive after the exit.
        time.sleep(2)
        for reported in (at_exit, _Reported.of(cluster.resource())):
            stored = {f"{cluster.name}-{it}" for it in reported.completed}
            check(printed and stored.issuperset(printed), f"baoctl completed {printed}, but the status is {reported}")
            check(reported.shows_upgrade, f"after the pause, the status is {reported}")
        words = pause.result["nextSteps"][0]["command"]["args"]
        last = Baoctl(ctx, *words, "--yes", kubeconfig=user.kubeconfig).finish()
    return entry(FROM, TO, [killed, paused, last], beside)


def blue_green_status(ctx: Context) -> Entry:
    """With two servers, no voter is spare, and none is restarted. The run is killed, resumed, paused and resumed."""
    with under_load(ctx, blue_green=True, replicas=2) as (cluster, beside), _shown_as_upgrading(ctx, cluster):
        user = User(ctx, cluster, "--for", "bluegreen", "--as-operator")
        killed = user.start("upgrade bluegreen", "--to", TO, *_UNATTENDED)
        killed.until(done("createStatefulSet"))
        time.sleep(_RESTORE_SECONDS)
        killed.kill()
        paused = user.start("resume", *_UNATTENDED)
        paused.until(on("leaseAcquired"))
        user.run("pause", "--wait")
        paused.finish(_PAUSED)
        check(_Reported.of(cluster.resource()).shows_upgrade, "the status does not show the paused run")
        last = user.start("resume", *_UNATTENDED).finish()
        cluster.until_gone(cluster.shape.pods())
    (step,) = last.result["nextSteps"]
    ctx.stack.kubectl(*step["command"]["args"])
    claims = ctx.stack.kubectl("get", "pvc", "-n", cluster.namespace, "-o", "name").stdout.split()
    check([it.partition("/data-")[2] for it in claims] == cluster.shape.pods(), f"the claims are {claims}")
    return entry(FROM, TO, [killed, paused, last], beside, replicas=2)


def _raise_only_version(cluster: OperatedCluster) -> None:
    """Stop the operator with a spec.image that contradicts spec.version."""
    cluster.change({"version": TO})
    until(lambda: cluster.status()["workload"]["lastError"], 60, "the operator reports an error", every=1)


def printed_take_over(ctx: Context) -> Entry:
    folder, environment = shell(ctx)
    terminal = partial(Dialogue, ctx, folder, environment)
    cluster = operated_cluster(ctx, replicas=1, has_image=True)
    _raise_only_version(cluster)
    status = terminal(f"baoctl status -n {cluster.namespace}").finish()
    printed = {shlex.join(it) for it in commands(status) if "upgrade" in it and "rollback" not in it}
    check(len(printed) == 1, f"status does not print exactly one command that finishes the upgrade: {status}")
    terminal(f"{printed.pop()} --yes").finish()
    check_finished(cluster)
    return entry(FROM, TO, replicas=1, exit_code=0)


def _follow_guide(ctx: Context, cluster: OperatedCluster, required: dict[str, str]) -> Entry:
    folder, environment = shell(ctx)
    dialogue = Dialogue(ctx, folder, environment, f"baoctl upgrade -n {cluster.namespace}")
    dialogue.answer_when_asked({**_CONSENTS, **required})
    dialogue.answer("[y/N]", "y")
    dialogue.finish(0, tuple(cluster.secrets()))
    check(not (missing := required.keys() & dialogue.unasked), f"the guide did not ask {missing}")
    check_finished(cluster)
    return entry(FROM, TO, replicas=1, exit_code=0, questions=dialogue.questions)


def guided_take_over(ctx: Context) -> Entry:
    cluster = operated_cluster(ctx, replicas=1, has_image=True)
    _raise_only_version(cluster)
    return _follow_guide(ctx, cluster, {})


def first_token(ctx: Context) -> Entry:
    cluster = operated_cluster(ctx, replicas=1, self_init=False)
    return _follow_guide(ctx, cluster, {"Upgrade to:": TO, "Token for": cluster.token()})


def first_trial(ctx: Context) -> Entry:
    without_ldap = "2.7.2"
    cluster = operated_cluster(ctx, TO, without_ldap, replicas=1)
    cluster.admin("POST", "sys/auth/corp", {"type": "ldap"})
    flags = ("--to", without_ldap, "--as-operator", "--allow-downtime", "--accept-one-way", "--allow-no-snapshot")
    run = Baoctl(ctx, "preflight", cluster.name, "-n", cluster.namespace, *flags, output="json").finish(_REFUSED)
    failed = [it for it in run.result["findings"] if it["verdict"] == "fail"]
    check(any("trial" in it["id"] and "auth/corp/" in str(it) for it in failed), f"the failed checks are {failed}")
    return entry(TO, TO, [run], replicas=1)


SCENARIOS = [
    Scenario(f"operator-{name}", Stage.OPERATOR, summary, body, operator=Operator.RELEASE)
    for name, summary, body in (
        ("status-rolling", "the status shows a killed, resumed and paused run", rolling_status),
        ("status-bluegreen", "the same for a blue/green run", blue_green_status),
        ("take-over-printed", "one printed command finishes an upgrade that lacks its image", printed_take_over),
        ("take-over-guided", "the guide finishes an upgrade that lacks its image", guided_take_over),
        ("first-trial", "a trial before the first upgrade finds an LDAP mount", first_trial),
    )
]
# The releases create no cluster without self-initialization.
SCENARIOS.append(
    Scenario(
        "operator-first-token", Stage.OPERATOR, "the guide asks for a token", first_token, operator=Operator.LEGACY
    )
)
