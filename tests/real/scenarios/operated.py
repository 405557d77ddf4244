"""Take-overs, declared upgrades and a repair beside the real operator (--operator)."""

import contextlib
import tarfile
import time
from collections.abc import Iterator
from typing import Any

from fixture import names
from fixture.operated import OperatedCluster, build_operated
from fixture.waiting import until
from stack.scenarios_run import Context

from .base import NAME, PLAIN_ADMIN, Audit, Baoctl, Beside, Scenario, Stage, built, check, entry, image_of
from .drill_case import NEWER, TEXT, Incident, diagnosed
from .drills_operator import return_to_newer
from .repair_case import Case

Entry = dict[str, Any]

FROM, TO = "2.6.1", "2.6.2"
# No image has this tag.
MISSING = "2.6.99"
QUIET_SECONDS = 60
# The operator's admission policy denies StatefulSet writes by any other user, whatever the strategy.
_UPGRADE_FLAGS = ("--as-operator", "--yes")


def rolling_stuck(ctx: Context) -> Entry:
    """Roll back a rolling upgrade that is stuck on a missing image, then move a second one to a valid version."""
    with under_load(ctx) as (cluster, beside):
        get_stuck(ctx, cluster)
        rollback = _baoctl(ctx, cluster, "upgrade rollback", "--take-over", *_UPGRADE_FLAGS)
        check(rollback.result["isRollback"] and len(rollback.result["replaced"]) == 1, str(rollback.result))
        check_settled(ctx, cluster, FROM)
        get_stuck(ctx, cluster)
        corrected = _baoctl(ctx, cluster, "upgrade rolling", "--to", TO, "--take-over", *_UPGRADE_FLAGS)
        check_settled(ctx, cluster, TO)
    return entry(FROM, TO, [rollback, corrected], beside)


def blue_green_stuck(ctx: Context) -> Entry:
    """Abort a blue/green upgrade that is stuck in DeployingGreen.

    The operator deletes the failing green StatefulSet and starts over about every 16 seconds, so baoctl may
    also find no green StatefulSet, or the phase Idle.
    """
    with under_load(ctx, blue_green=True) as (cluster, beside):
        blue = _servers(cluster)
        get_stuck(ctx, cluster)
        run = _baoctl(ctx, cluster, "upgrade abort", "--take-over", *_UPGRADE_FLAGS)
        check_settled(ctx, cluster, FROM)
        check(_servers(cluster) == blue, "a blue pod was restarted")
        claims = sorted(claim["metadata"]["name"] for claim in cluster.objects("persistentvolumeclaims"))
        check(claims == [f"data-{pod}" for pod in blue], f"the PersistentVolumeClaims are {claims}")
    return entry(FROM, FROM, [run], beside)


def blue_green_promoted(ctx: Context) -> Entry:
    """Finish a blue/green upgrade whose operator stopped after it promoted the green servers."""
    with under_load(ctx, blue_green=True) as (cluster, beside):
        green = set(cluster.shape.of(TO).pods())
        cluster.declare(TO)
        until(lambda: green <= set(cluster.voters()), 240, "the green servers are voters", every=0.2)
        cluster.operator.stop()
        phase = _phase(cluster)
        ctx.say(f"  stopped the operator in phase {phase}")
        check(phase in ("Promoting", "DemotingBlue"), f"the operator stopped in phase {phase}")
        run = _baoctl(ctx, cluster, "resume", "--take-over", *_UPGRADE_FLAGS)
        cluster.operator.start()
        check_settled(ctx, cluster, TO)
    return entry(FROM, TO, [run], beside, stopped_in=phase)


def declared(ctx: Context) -> Entry:
    """Pause, sync and upgrade as a GitOps pipeline does, first with a new version and then with no change."""
    with under_load(ctx) as (cluster, beside):
        _baoctl(ctx, cluster, "pause", output="json")
        cluster.declare(TO)
        changed = _baoctl(ctx, cluster, "upgrade rolling", *_UPGRADE_FLAGS)
        check_settled(ctx, cluster, TO)

        servers = _servers(cluster)
        _baoctl(ctx, cluster, "pause", output="json")
        unchanged = _baoctl(ctx, cluster, "upgrade rolling", *_UPGRADE_FLAGS)
        check_settled(ctx, cluster, TO)
        check(_servers(cluster) == servers, "an upgrade with no change restarted a pod")
        _check_support_bundle(ctx, cluster)
    return entry(FROM, TO, [changed, unchanged], beside)


def reverted(ctx: Context) -> Entry:
    """The spec returns to 2.6 after 2.7 has led, and the operator replaces every pod."""
    cluster, _ = built(ctx, TO, NEWER, make=build_operated, namespace=ctx.name)
    # The first command also shows that a snapshot needs no earlier upgrade.
    _baoctl(ctx, cluster, "snapshot save", "first.snap", output="json")
    case = Case(ctx, cluster)
    case.store(TEXT)
    case.token = ""
    _baoctl(ctx, cluster, "upgrade rolling", "--to", NEWER, "--accept-one-way", "--allow-no-snapshot", *_UPGRADE_FLAGS)
    cluster.declare(TO)
    until(lambda: list(cluster.versions().values()) == [TO] * 3, 300, "every server is old again", every=1)
    return_to_newer(case)
    check_settled(ctx, cluster, NEWER)
    check(case.read() == TEXT, "the secret is lost")
    return entry(TO, NEWER, exit_code=0)


def repair(ctx: Context) -> Entry:
    """The first pod, which would initialize a new cluster if it started empty, is corrupt."""
    cluster, _ = built(ctx, TO, TO, make=build_operated, namespace=ctx.name)
    case = Case(ctx, cluster)
    case.store(TEXT)
    case.token = ""
    case.corrupt(0)
    Incident(case, limit=1).resolve(diagnosed(case, "corrupt-data")).check_used("member")
    until(lambda: all(it.ready for it in cluster.nodes()), 20, "every pod is Ready", every=0.5)
    check_settled(ctx, cluster, TO)
    case.check_whole(TEXT)
    return entry(TO, TO, exit_code=0)


@contextlib.contextmanager
def under_load(
    ctx: Context, version: str = FROM, to: str = TO, blue_green: bool = False
) -> Iterator[tuple[OperatedCluster, Any]]:
    """Create a cluster, write to it during the block, and then check that no write was lost."""
    cluster, _ = built(ctx, version, to, make=build_operated, namespace=ctx.name, blue_green=blue_green)
    beside: Any = Beside(cluster, operator=False)
    beside.audit = Audit(ctx.stack, PLAIN_ADMIN)
    try:
        with beside:
            yield cluster, beside
    finally:
        # A missing log must not hide why the scenario failed.
        with contextlib.suppress(Exception):
            (ctx.workdir / "operator.log").write_text(cluster.operator.log())
    check(not (problems := beside.problems()), "; ".join(problems))


def _baoctl(ctx: Context, cluster: OperatedCluster, command: str, *flags: object, output: str = "ndjson") -> Baoctl:
    """Run a command on the cluster and check that it exits 0."""
    ctx.say(f"  baoctl {command}")
    return Baoctl(ctx, *command.split(), NAME, "-n", cluster.namespace, *flags, output=output).finish(seconds=240)


def get_stuck(ctx: Context, cluster: OperatedCluster) -> None:
    """Request a version that does not exist, and wait until the operator's upgrade makes no more progress."""

    def pull_failed() -> bool:
        return any(
            container["state"].get("waiting", {}).get("reason") in ("ErrImagePull", "ImagePullBackOff")
            for pod in cluster.objects("pods")
            for container in pod["status"].get("containerStatuses", ())
        )

    ctx.say(f"  requesting {MISSING} from the operator")
    cluster.declare(MISSING)
    until(pull_failed, 90, "a pod fails to pull its image", every=0.5)
    check(is_upgrading(cluster), f"the operator reports no upgrade: {cluster.status()}")


def _phase(cluster: OperatedCluster) -> str:
    return (cluster.status().get("blueGreen") or {}).get("phase", "Idle")


def is_upgrading(cluster: OperatedCluster) -> bool:
    status = cluster.status()
    return bool(status.get("upgrade") or status.get("operationLock")) or _phase(cluster) != "Idle"


def _servers(cluster: OperatedCluster) -> dict[str, tuple[str, int, bool]]:
    """Return each server pod's UID, container restarts, and whether it is terminating."""
    servers = {server.name for server in cluster.nodes()}
    return {
        pod["metadata"]["name"]: (
            pod["metadata"]["uid"],
            sum(container["restartCount"] for container in pod["status"].get("containerStatuses", ())),
            "deletionTimestamp" in pod["metadata"],
        )
        for pod in cluster.objects("pods")
        if pod["metadata"]["name"] in servers
    }


def check_settled(ctx: Context, cluster: OperatedCluster, version: str, quiet_seconds: int = QUIET_SECONDS) -> None:
    """Check that the cluster runs `version`, and that the active operator then changes no pod for a while."""
    cluster.shape = cluster.shape.of(version)
    # Pods of a deleted StatefulSet may still be terminating when baoctl exits.
    before = {pod: state for pod, state in _servers(cluster).items() if pod in cluster.shape.pods()}
    _check_version(cluster, version)
    cluster.wait(30)
    ctx.say(f"  watching the operator for {quiet_seconds} s")
    deadline = time.monotonic() + quiet_seconds
    while time.monotonic() < deadline:
        time.sleep(1)
        check((now := _servers(cluster)) == before, f"the pods changed from {before} to {now}")
        check(not is_upgrading(cluster), f"the operator reports an upgrade: {cluster.status()}")
    _check_version(cluster, version)
    check(set((running := cluster.versions()).values()) == {version}, f"the servers run {running}")

    # An operator that is down, or whose status writes conflict, would restart no pod either.
    check(cluster.operator.is_active(), "the operator's controller is not running")
    found = cluster.resource()
    (available,) = (condition for condition in found["status"]["conditions"] if condition["type"] == "Available")
    reported = (found["status"]["phase"], available["status"], available["observedGeneration"])
    check(
        reported == ("Running", "True", found["metadata"]["generation"]),
        f"the operator has not reconciled generation {found['metadata']['generation']}: {found['status']}",
    )


def _check_version(cluster: OperatedCluster, version: str) -> None:
    """Check that the operator is not paused, and that the spec, status and only StatefulSet name `version`."""
    found, image = cluster.resource(), image_of(version)
    spec, current = found["spec"], found["status"].get("currentVersion")
    check(not spec.get("paused"), "the operator is still paused")
    check((spec["version"], spec["image"]) == (version, image), f"the spec has {spec['version']}, {spec['image']}")
    check(current == version, f"status.currentVersion is {current}, not {version}")
    templates = {
        stateful_set["metadata"]["name"]: stateful_set["spec"]["template"]["spec"]["containers"][0]["image"]
        for stateful_set in cluster.objects("statefulsets")
    }
    check(templates == {cluster.shape.set_name: image}, f"the StatefulSets have the images {templates}")
    if cluster.shape.blue_green:
        selected = cluster.object("services", f"{NAME}-public")["spec"]["selector"].get(names.REVISION)
        check(selected == cluster.shape.revision, f"the Service selects revision {selected}")
        # The operator renders the StatefulSet from this field.
        recorded = found["status"]["blueGreen"]["blueImage"]
        check(recorded == image, f"status.blueGreen.blueImage is {recorded}")


def _check_support_bundle(ctx: Context, cluster: OperatedCluster) -> None:
    """Check that a support bundle contains the controller's log entries about this cluster."""
    path = ctx.workdir / "bundle.tar.gz"
    _baoctl(ctx, cluster, "support-bundle", "--file", path, output="json")
    with tarfile.open(path) as archive:
        logs = [archive.extractfile(member) for member in archive if "/logs/operator/" in member.name]
        found = any(cluster.namespace.encode() in log.read() for log in logs if log)
        check(found, f"the bundle has no operator log about the cluster: {archive.getnames()}")


SCENARIOS = [
    Scenario(name, Stage.OPERATOR, summary, body, needs_operator=True)
    for name, summary, body in (
        ("operator-rolling-stuck", "roll back or correct a rolling upgrade to a missing image", rolling_stuck),
        ("operator-bluegreen-promoted", "finish a blue/green upgrade after the operator stops", blue_green_promoted),
        ("operator-reverted", "end the outage after the spec returns to a version that cannot lead", reverted),
        ("operator-repair", "replace a corrupt member with the command that status prints", repair),
        ("operator-declared", "upgrade to the version in the spec; exit 0 if it already runs", declared),
        ("operator-bluegreen-stuck", "abort a blue/green upgrade to a missing image", blue_green_stuck),
    )
]
