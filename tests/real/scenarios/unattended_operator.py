"""The pause and the unattended upgrade of each sync. Each scenario runs beside the real operator."""

import shlex

from fixture import names
from fixture.operated import OperatedCluster
from fixture.waiting import until
from stack.operator import Operator
from stack.scenarios_run import Context

from .base import Baoctl, Scenario, Stage, check, entry, image_of
from .dialogue import Dialogue
from .operator_case import FROM, TO, Entry, operated_cluster
from .operator_paths import check_finished
from .rest import pod_uids
from .terminal import shell

_NEXT = "2.7.2"
_FLAGS = ("--unattended", "--as-operator", "--allow-downtime")


def _sync(ctx: Context, cluster: OperatedCluster, version: str, expect: int, *flags: str) -> Baoctl:
    on = (cluster.name, "-n", cluster.namespace)
    Baoctl(ctx, "pause", *on, "--wait", output="json").finish()
    cluster.declare(version)
    return Baoctl(ctx, "upgrade", "rolling", *on, *_FLAGS, *flags).finish(expect, seconds=240)


def _is_paused(cluster: OperatedCluster) -> bool:
    return bool(cluster.resource()["spec"].get("paused"))


def no_login(ctx: Context) -> Entry:
    """The first idle sync finds that there is no login, and ends its pause."""
    cluster = operated_cluster(ctx, replicas=1)
    cluster.admin("DELETE", f"auth/jwt-operator/role/{names.UPGRADE_ROLE}")
    error = _sync(ctx, cluster, FROM, 3).result["error"]
    check("auth.login" in error["message"] and not _is_paused(cluster), f"the sync has failed with {error}")
    return entry(FROM, FROM, exit_code=3, replicas=1)


def _upgrade_during_maintenance(ctx: Context, cluster: OperatedCluster) -> None:
    """Run both commands that a sync prints if a commit waits for the end of the maintenance."""
    cluster.patch("openbaoclusters", cluster.name, {"spec": {"paused": True}}, "kubectl-patch")
    ctx.stack.ensure_image(image_of(_NEXT))
    steps = _sync(ctx, cluster, _NEXT, 7).result["error"]["nextSteps"]
    upgrade, unpause = (it["command"]["args"] for it in steps)
    folder, environment = shell(ctx)
    dialogue = Dialogue(ctx, folder, environment, shlex.join(["baoctl", *upgrade]))
    questions = ("Impersonate the operator?", "Unpause the operator for a few seconds?", "Accept the downtime?")
    dialogue.answer_when_asked(dict.fromkeys(questions, "y"))
    dialogue.answer(f"[type {_NEXT} to accept]", _NEXT)
    dialogue.finish(0, tuple(cluster.secrets()))
    check(set(cluster.versions().values()) == {_NEXT} and _is_paused(cluster), "the guide has ended the maintenance")
    ctx.stack.kubectl(*unpause)
    pods = pod_uids(cluster)
    _sync(ctx, cluster, _NEXT, 0)
    check(pod_uids(cluster) == pods and not _is_paused(cluster), "the next sync has changed the cluster")


def maintenance(ctx: Context) -> Entry:
    """A person's `spec.paused` outlasts idle syncs and a commit. Afterwards, that commit is applied."""
    cluster = operated_cluster(ctx, replicas=1)
    pods = pod_uids(cluster)
    _sync(ctx, cluster, FROM, 0)
    cluster.patch("openbaoclusters", cluster.name, {"spec": {"paused": True}}, "kubectl-patch")
    _sync(ctx, cluster, TO, 7)
    (step,) = _sync(ctx, cluster, FROM, 7).result["error"]["nextSteps"]
    check(_is_paused(cluster) and pod_uids(cluster) == pods, "a sync has disturbed the maintenance")
    ctx.say(f"  kubectl {shlex.join(step['command']['args'])}")
    ctx.stack.kubectl(*step["command"]["args"])
    run = _sync(ctx, cluster, TO, 0)
    check_finished(cluster)
    _upgrade_during_maintenance(ctx, cluster)
    return entry(FROM, TO, [run], replicas=1)


def halt(ctx: Context) -> Entry:
    """The pause of the next sync makes the operator reset `Degraded`, which does not end a halt."""
    cluster = operated_cluster(ctx)

    def degraded() -> str:
        conditions = cluster.resource()["status"]["conditions"]
        return str(next(it["status"] for it in conditions if it["type"] == "Degraded"))

    _sync(ctx, cluster, TO, 5, "--verify", 'test "$BAOCTL_PHASE" = start')
    pods = pod_uids(cluster)
    check(degraded() == "True", "the status does not show the halt")
    Baoctl(ctx, "pause", cluster.name, "-n", cluster.namespace, output="json").finish()
    until(lambda: degraded() == "False", 30, "the operator resets the condition")
    error = _sync(ctx, cluster, TO, 5, "--verify", "true").result["error"]
    check("stays halted, VerifyFailed" in error["message"] and pod_uids(cluster) == pods, str(error))
    run = Baoctl(ctx, "resume", cluster.name, "-n", cluster.namespace, "--as-operator", "--no-verify", "--yes")
    run.finish(seconds=240)
    check_finished(cluster)
    return entry(FROM, TO, [run])


SCENARIOS = [
    Scenario(f"operator-sync-{name}", Stage.OPERATOR, summary, body, operator=Operator.RELEASE)
    for name, summary, body in (
        ("no-login", "an idle sync fails without a login", no_login),
        ("maintenance", "a sync leaves a person's spec.paused alone", maintenance),
        ("halt", "a halt outlasts the next sync", halt),
    )
]
