"""Take-overs and declared upgrades beside the real operator, with the printed Role and a writing client."""

import tarfile

from fixture.operated import OperatedCluster
from fixture.still_managed import server_states
from fixture.waiting import until
from stack.operator import Operator
from stack.scenarios_run import Context

from .base import Baoctl, Scenario, Stage, check, entry
from .operator_case import FROM, TO, Entry, User, beside_other, blue_green_phase, check_version, get_stuck, under_load

# The operator's admission policy denies StatefulSet writes by any other user, whatever the strategy.
_UPGRADE_FLAGS = ("--as-operator", "--yes")


def rolling_stuck(ctx: Context) -> Entry:
    """Roll back a rolling upgrade that is stuck on a missing image, then move a second one to a valid version."""
    with under_load(ctx, has_image=True) as (cluster, beside):
        user = User(ctx, cluster, "--as-operator")
        get_stuck(ctx, cluster)
        rollback = user.run("upgrade rollback", "--take-over", *_UPGRADE_FLAGS)
        check(rollback.result["isRollback"] and len(rollback.result["replaced"]) == 1, str(rollback.result))
        check_version(cluster, FROM)
        get_stuck(ctx, cluster)
        corrected = user.run("upgrade rolling", "--to", TO, "--take-over", *_UPGRADE_FLAGS)
        check_version(cluster, TO)
    return entry(FROM, TO, [rollback, corrected], beside)


def blue_green_stuck(ctx: Context) -> Entry:
    """Abort a blue/green upgrade that is stuck in DeployingGreen.

    The operator may delete the failing green StatefulSet and start over, so baoctl may also find no green
    StatefulSet, or the phase Idle.
    """
    with under_load(ctx, blue_green=True) as (cluster, beside):
        user, blue = User(ctx, cluster, "--for", "bluegreen", "--as-operator"), server_states(cluster)
        get_stuck(ctx, cluster)
        run = user.run("upgrade abort", "--take-over", *_UPGRADE_FLAGS)
        check_version(cluster, FROM)
        check(server_states(cluster) == blue, "a blue pod was restarted")
        claims = sorted(claim["metadata"]["name"] for claim in cluster.objects("persistentvolumeclaims"))
        check(claims == [f"data-{pod}" for pod in blue], f"the PersistentVolumeClaims are {claims}")
    return entry(FROM, FROM, [run], beside)


def blue_green_promoted(ctx: Context) -> Entry:
    """Finish a blue/green upgrade whose operator stopped after it promoted the green servers."""
    with under_load(ctx, blue_green=True) as (cluster, beside):
        user = User(ctx, cluster, "--for", "bluegreen", "--as-operator")
        cluster.declare(TO)
        until(lambda: len(cluster.voters()) == 6, 360, "the green servers are voters", every=0.2)
        cluster.operator.stop()
        phase = blue_green_phase(cluster)
        ctx.say(f"  stopped the operator in phase {phase}")
        check(phase in ("Promoting", "DemotingBlue"), f"the operator stopped in phase {phase}")
        run = user.run("resume", "--take-over", *_UPGRADE_FLAGS)
        cluster.operator.start()
        check_version(cluster, TO)
    return entry(FROM, TO, [run], beside, stopped_in=phase)


def declared(ctx: Context) -> Entry:
    """Pause, sync and upgrade as a GitOps pipeline does, first with a new version and then with no change."""
    with under_load(ctx, has_image=True) as (cluster, beside):
        user = User(ctx, cluster, "--as-operator")
        user.run("pause")
        cluster.declare(TO)
        changed = user.run("upgrade rolling", *_UPGRADE_FLAGS)
        check_version(cluster, TO)

        servers = server_states(cluster)
        user.run("pause")
        unchanged = user.run("upgrade rolling", *_UPGRADE_FLAGS)
        check_version(cluster, TO)
        check(server_states(cluster) == servers, "an upgrade with no change restarted a pod")
        _check_support_bundle(ctx, cluster)
    return entry(FROM, TO, [changed, unchanged], beside)


def _check_support_bundle(ctx: Context, cluster: OperatedCluster) -> None:
    """Check that a support bundle contains the controller's log entries about this cluster."""
    path = ctx.workdir / "bundle.tar.gz"
    Baoctl(ctx, "support-bundle", cluster.name, "-n", cluster.namespace, "--file", path, output="json").finish()
    with tarfile.open(path) as archive:
        logs = [archive.extractfile(member) for member in archive if "/logs/operator/" in member.name]
        found = any(cluster.namespace.encode() in log.read() for log in logs if log)
        check(found, f"the bundle has no operator log about the cluster: {archive.getnames()}")


SCENARIOS = [
    Scenario(name, Stage.OPERATOR, summary, body, operator=Operator.RELEASE)
    for name, summary, body in (
        ("operator-rolling-stuck", "roll back or correct a rolling upgrade to a missing image", rolling_stuck),
        ("operator-bluegreen-promoted", "finish a blue/green upgrade after the operator stops", blue_green_promoted),
        ("operator-declared", "upgrade to the version in the spec; exit 0 if it already runs", declared),
        ("operator-bluegreen-stuck", "abort a blue/green upgrade to a missing image", blue_green_stuck),
    )
]
SCENARIOS += beside_other(Operator.LEGACY, SCENARIOS, "operator-rolling-stuck", "operator-bluegreen-promoted")
