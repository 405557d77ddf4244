"""Drills on the operator's stand-in, with its admission lock and its default login."""

import contextlib
from collections.abc import Iterator

from fixture import OperatorStandIn, names, resource, workload
from fixture.cluster import OpenBaoCluster
from fixture.outages import delete_all_pods
from fixture.waiting import until
from stack.scenarios_run import Context

from .base import Baoctl, Scenario, Stage, built, check
from .chart_case import Entry
from .drill_case import NEWER, TEXT, VERSION, Incident, diagnosed, healthy, remedies
from .locked import locked, marks
from .repair_case import Case


def _with_data(ctx: Context, to: tuple[str, ...] = ()) -> Case:
    case = Case(ctx, built(ctx, VERSION, to)[0])
    case.store(TEXT)
    return case


@contextlib.contextmanager
def _operated(case: Case, expected: str | None = None) -> Iterator[None]:
    """Remove the token, install the lock and run the stand-in. Then check that the operator is in control again."""
    cluster, case.token = case.cluster, ""
    with locked(cluster, "before0.4"), OperatorStandIn(cluster) as operator:
        yield
    hazards = [it for it in operator.hazards if not (expected and it.startswith(expected))]
    check(not (found := operator.conflicts + hazards), f"the operator was disturbed: {found}")
    check(not cluster.resource()["spec"].get("paused"), "the OpenBaoCluster is still paused")
    check(not (left := marks(cluster)), f"annotations are left: {left}")


def member(ctx: Context) -> Entry:
    """The first pod, which would initialize a new cluster if it started empty, is corrupt."""
    case = _with_data(ctx)
    case.corrupt(0)
    with _operated(case):
        Incident(case).resolve(diagnosed(case, "corrupt-data"))
    return healthy(case)


def withheld(ctx: Context) -> Entry:
    """All pods restart while the first is corrupt."""
    case = _with_data(ctx)
    case.corrupt(0)
    delete_all_pods(case.cluster)
    with _operated(case):
        Incident(case).resolve(diagnosed(case, "no-leader", "corrupt-data", "withheld"))
    return healthy(case)


def quorum(ctx: Context) -> Entry:
    """Two volumes are corrupt."""
    case = _with_data(ctx)
    case.lose_quorum(0)
    with _operated(case):
        Incident(case).resolve(diagnosed(case, "no-leader", "corrupt-data"))
    return healthy(case)


def restore(ctx: Context) -> Entry:
    """A secret was overwritten. `status` cannot detect that, so the user starts with a restore without flags."""
    case = _with_data(ctx)
    file = case.save("before.snap")
    case.store("written by mistake")
    with _operated(case):
        diagnosed(case)
        incident = Incident(case)
        check(not incident.run(["baoctl", "restore", *case.on, str(file)]), "the restore needed no flag")
        incident.resolve(incident.result).check_used("--reinitialize")
    return healthy(case)


def _restart_with(cluster: OpenBaoCluster, version: str) -> None:
    path = cluster.shape.path("statefulsets", cluster.name)
    applied = cluster.api.apply(path, workload.stateful_set(cluster.shape.of(version)), names.OBJECTS)
    generation = applied["metadata"]["generation"]
    until(lambda: cluster.api.get(path)["status"]["observedGeneration"] == generation, 30, "the template is current")
    delete_all_pods(cluster)
    until(lambda: sum(node.ready for node in cluster.nodes()) == 3, 90, "every pod is Ready", every=0.5)
    check(set(cluster.versions().values()) == {version}, f"the servers run {cluster.versions()}")


def return_to_newer(case: Case) -> None:
    """Check that `status` prints one command for a reverted spec, and that it ends the outage."""
    status = diagnosed(case, "no-leader", "cannot-lead")
    commands = {frozenset(it["command"]["args"]) for it in remedies(status)}
    check(len(commands) == 1 and {"--take-over", NEWER} <= commands.pop(), f"status prints {remedies(status)}")
    Incident(case, limit=1).resolve(status)


def _revert_spec(cluster: OpenBaoCluster) -> None:
    """Leave what the real operator leaves if the spec returns to 2.6: it replaces the pods, and keeps its lock."""
    spec = {"version": VERSION, "image": cluster.shape.of(VERSION).image}
    cluster.patch("openbaoclusters", cluster.name, {"spec": spec})
    _restart_with(cluster, VERSION)
    now = resource.now()
    lock = {"operation": "Upgrade", "holder": names.UPGRADE_LOCK_HOLDER, "acquiredAt": now, "renewedAt": now}
    error = {"reason": "Error", "message": f"downgrade from {NEWER} to {VERSION} is not allowed", "at": now}
    status = {"operationLock": {**lock, "message": f"upgrade to {VERSION}"}, "adminOps": {"lastError": error}}
    resource.apply_status(cluster.api, cluster.shape, names.ADMINOPS, status)


def too_old(ctx: Context) -> Entry:
    """The spec returns to 2.6 after 2.7 has led."""
    case = _with_data(ctx, to=(NEWER,))
    Baoctl(
        ctx, "upgrade", "rolling", *case.on, "--to", NEWER, "--accept-one-way", "--allow-no-snapshot", "--yes"
    ).finish()
    _revert_spec(case.cluster)
    with _operated(case, expected=f"would upgrade {NEWER} to {VERSION}"):
        return_to_newer(case)
    return healthy(case, NEWER)


SCENARIOS = [
    Scenario("drill-locked-member", Stage.DRILLS, "a corrupt member under the admission lock", member),
    Scenario("drill-locked-claims", Stage.DRILLS, "claims without a pod under the admission lock", withheld),
    Scenario("drill-locked-quorum", Stage.DRILLS, "lost quorum under the admission lock", quorum),
    Scenario("drill-locked-restore", Stage.DRILLS, "a restore under the admission lock", restore),
    Scenario("drill-locked-too-old", Stage.DRILLS, "old servers cannot lead, under the admission lock", too_old),
]
