"""Drills in which the data of a chart cluster is damaged, missing or different between servers."""

from fixture.key_holder import KeyHolder
from fixture.node_faults import ResizableVolume
from fixture.waiting import until
from stack.scenarios_run import Context

from .base import Scenario, Stage, check
from .chart_case import Entry, installed
from .drill_case import TEXT, VERSION, Incident, affected, diagnosed, healthy, problems
from .repair_case import HALTED, Case, self_joining
from .unhealthy import empty, initialize


def root_token(ctx: Context) -> Entry:
    """The chart's defaults. The user has only the root token, and passes no flag to `status`."""
    tokens: list[str] = []
    cluster = installed(ctx, VERSION, shamir=True, keep_root_token=tokens.append)
    case = Case(ctx, cluster)
    case.store(TEXT)
    case.token, case.flags = tokens[0], ()
    case.corrupt(2)
    with KeyHolder(cluster):
        Incident(case).resolve(diagnosed(case, "corrupt-data")).check_used("--allow-root-token")
    return healthy(case)


def new_release(ctx: Context) -> Entry:
    """Only the first pod exists, and it is empty."""
    case, cluster = self_joining(ctx)
    case.store(TEXT)
    file = case.save("before.snap")
    cluster.reinstall(policy="OrderedReady")
    Incident(case, placeholders={"FILE": file}).resolve(diagnosed(case, "no-leader", "empty", "unavailable"))
    return healthy(case)


def two_clusters(ctx: Context) -> Entry:
    """The new cluster has the majority, a leader and the higher index. The user chooses the other one."""
    case, cluster = self_joining(ctx, retry_join=())
    case.store(TEXT)
    empty(ctx, cluster, 0, 1)
    root = initialize(cluster, 0)
    cluster.join(1)
    leader = cluster.node(0)
    for _ in range(100):
        leader.ask("POST", "auth/token/create", {}, root)
    status = diagnosed(case, "several-clusters")
    check(len(affected(status, "several-clusters")) == 3, f"status takes a side: {problems(status)}")
    Incident(case, choice="is on prod-2").resolve(status)
    return healthy(case)


def one_voter(ctx: Context) -> Entry:
    """A quorum recovery was cancelled after its survivor had become the leader."""
    case, _ = self_joining(ctx)
    case.store(TEXT)
    case.interrupt(case.run_until("[7/", "repair quorum", *case.lose_quorum(0)))
    case.run("repair cancel")
    Incident(case).resolve(diagnosed(case, "blocked"))
    return healthy(case)


def interrupted_repair(ctx: Context) -> Entry:
    """A member is corrupt. Later, the repair of another member is killed while its server is blocked."""
    case, _ = self_joining(ctx)
    case.store(TEXT)
    case.corrupt(2)
    Incident(case).resolve(diagnosed(case, "corrupt-data"))
    healthy(case)

    case.kill(case.run_until("Remove prod-1 from Raft", "repair member", "prod-1"))
    Incident(case).resolve(diagnosed(case, "blocked"))
    return healthy(case)


def data_differs(ctx: Context) -> Entry:
    """Only the former leader has applied a snapshot. The user expands the volumes, and keeps the old data."""
    case, cluster = self_joining(ctx)
    with ResizableVolume(cluster, 1) as first, ResizableVolume(cluster, 2) as second:
        case.fill(10)
        case.store("in the snapshot")
        file = case.save("before.snap")
        case.store(TEXT)
        run = case.run_until("Save a snapshot", "restore", file, "--step-timeout", "20s")
        for volume in (first, second):
            volume.leave_free(3)
        run.finish(HALTED, seconds=120)
        case.shell(0, "kill -9 $(pidof bao)")
        until(lambda: cluster.leader_ordinal() in (1, 2), 60, "a server with the old data leads")
        for volume in (first, second):
            volume.leave_free(500)
        status = diagnosed(case, "data-differs")
        check(affected(status, "data-differs") == ["prod-0"], f"status names another server: {problems(status)}")
        Incident(case, choice="cancel").resolve(status)
        return healthy(case)


SCENARIOS = [
    Scenario("drill-root-token", Stage.DRILLS, "a corrupt member, and only the root token", root_token),
    Scenario("drill-new-release", Stage.DRILLS, "a new release and a snapshot", new_release),
    Scenario("drill-two-clusters", Stage.DRILLS, "two clusters, of which the original is unknown", two_clusters),
    Scenario("drill-one-voter", Stage.DRILLS, "one voter beside two blocked servers", one_voter),
    Scenario("drill-interrupted", Stage.DRILLS, "a corrupt member, and then an interrupted repair", interrupted_repair),
    Scenario("drill-data-differs", Stage.DRILLS, "one server has other data after a failed restore", data_differs),
]
