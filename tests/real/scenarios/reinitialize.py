"""`baoctl restore --reinitialize` into a new release, and with faults."""

from contextlib import nullcontext
from functools import partial
from typing import Any

from fixture.chart import ChartCluster
from fixture.key_holder import KeyHolder
from fixture.lost_nodes import lost_nodes
from fixture.transit import transit_seal
from fixture.waiting import until
from stack.scenarios_run import Context

from .base import Scenario, Stage, check, entry, image_of
from .chart_case import Entry, installed
from .drill_case import affected, diagnosed, remedies
from .repair_case import ACCEPT, HALTED, Case, advice, self_joining
from .rest import pod_uids
from .restore_in_place import foreign_snapshot

VERSION = "2.6.2"
_TEXT, _LATER = "in the snapshot", "written later"
_TEMPORARY_SHARES = 199
_FLAGS = ("--reinitialize", "--step-timeout", "2m")


def new_release(ctx: Context, is_killed: bool) -> Entry:
    """In a new OrderedReady release, pod 1 starts and tries to join once the temporary cluster is Ready."""
    cluster = installed(ctx, VERSION, replicas=1, http_readiness=True)
    # The snapshot carries this setting, which shortens each join.
    cluster.admin("POST", "sys/storage/raft/autopilot/configuration", {"server_stabilization_time": "1s"})
    case = Case(ctx, cluster)
    denied = case.store(_TEXT, "deny")
    file = case.save("before.snap")
    cluster.reinstall(replicas=3, policy="OrderedReady", retry_join=(0, 1))
    case.token = ""
    if is_killed:
        run = case.run_until("Initialize prod-0", "restore", file, *_FLAGS)
        until(lambda: cluster.node(0).leads(), 90, "the temporary cluster has a leader", every=0.02)
        case.kill(run)
        until(lambda: cluster.node(1).health()["initialized"], 90, "prod-1 joins the temporary cluster")
    case.run("restore", file, *_FLAGS)
    case.check_whole(_TEXT, denied)
    return entry(VERSION, VERSION, case.runs, kills=case.kills)


def _cancel_without_node(case: Case, cluster: ChartCluster, ordinals: tuple[int, ...] = (0,)) -> None:
    """Cancel the restore while the nodes of these servers are lost, and then start them on their volumes again."""
    with lost_nodes(cluster, *(f"prod-{it}" for it in ordinals)):
        case.run("repair cancel", ACCEPT, "--skip-unreachable")


def _key_shares(cluster: ChartCluster) -> int:
    return int(cluster.node(0).ask("GET", "sys/seal-status").body["n"])


def _swap_files(cluster: ChartCluster, choice: dict[str, Any]) -> None:
    """Follow the printed steps that return prod-0 from a temporary cluster to its old files."""
    listing, swap, _ = (step["command"]["args"] for step in remedies(choice))
    directory = cluster.stack.kubectl(*listing).stdout.split("/")[0]
    cluster.stack.kubectl(*(directory if word == "baoctl-ID" else word for word in swap))
    cluster.delete_pod(0)
    until(lambda: _key_shares(cluster) != _TEMPORARY_SHARES, 120, "prod-0 starts on its old files")


def temporary_returns(ctx: Context) -> Entry:
    """A cancellation skips the node of the temporary leader. It returns, and the empty servers join it."""
    case, cluster = self_joining(ctx, VERSION)
    case.store(_TEXT)
    file = case.save("before.snap")
    cluster.reinstall()
    run = case.run_until("Initialize prod-0", "restore", file, *_FLAGS)
    until(lambda: cluster.node(0).leads(), 90, "the temporary cluster has a leader", every=0.02)
    case.kill(run)
    _cancel_without_node(case, cluster)
    until(lambda: [node.ready for node in cluster.nodes()] == [True] * 3, 120, "all servers join the temporary cluster")

    status = diagnosed(case, "empty")
    check(affected(status, "empty") == ["prod-0", "prod-1", "prod-2"], f"not every server is empty: {status}")
    case.refused("repair quorum", "--survivor", "prod-1", "--lost", "prod-0,prod-2", ACCEPT, saying="temporary cluster")
    choice = case.start(*remedies(status)[0]["command"]["args"]).finish(expect=3).result
    restore = remedies(choice)[-1]["command"]["args"]
    case.start(*(file if word == "FILE" else word for word in restore), "--yes").finish()
    case.check_whole(_TEXT)
    diagnosed(case)
    return entry(VERSION, VERSION, case.runs, kills=case.kills)


def temporary_over_data(ctx: Context, is_shamir: bool) -> Entry:
    """The only server returns with the temporary cluster. The printed commands bring back its newest data."""
    case, cluster = self_joining(ctx, VERSION, replicas=1, retry_join=(), budget=False, shamir=is_shamir)
    case.store(_TEXT)
    file = case.save("before.snap")
    case.write("after the snapshot")
    # The second attempt sets the first temporary cluster aside, beside the old data.
    for _ in range(1 if is_shamir else 2):
        case.kill(case.run_until("wrote: Initialize", "restore", file, *_FLAGS))
    _cancel_without_node(case, cluster)
    until(lambda: _key_shares(cluster) == _TEMPORARY_SHARES, 120, "prod-0 returns with the temporary cluster")
    if not is_shamir:
        until(lambda: cluster.node(0).leads(), 60, "the temporary cluster has a leader")
        restart = case.run("upgrade rolling", "--restart", "--no-token", "--allow-downtime", expect=3)
        check("temporary cluster" in str(restart), f"the upgrade names another cause: {restart}")

    status = diagnosed(case, *(("no-leader", "sealed") if is_shamir else ("empty",)))
    check("migrate" not in str(status), f"status suggests a migration: {status}")
    _swap_files(cluster, case.start(*remedies(status)[0]["command"]["args"]).finish(expect=3).result)
    with KeyHolder(cluster) if is_shamir else nullcontext():
        cluster.wait()
    case.check_whole("after the snapshot")
    diagnosed(case)
    return entry(VERSION, VERSION, case.runs, kills=case.kills)


def blocked_return(ctx: Context) -> Entry:
    """All servers are skipped. Giving up the files of the blocked ones needs consent."""
    case, cluster = self_joining(ctx, VERSION)
    case.store(_TEXT)
    file = case.save("before.snap")
    case.write(_LATER)
    case.kill(case.run_until("wrote: Initialize", "restore", file, *_FLAGS))
    (backup,) = ctx.workdir.rglob("prod-before-*.snap")
    _cancel_without_node(case, cluster, (0, 1, 2))
    until(lambda: _key_shares(cluster) == _TEMPORARY_SHARES, 120, "prod-0 returns with the temporary cluster")
    diagnosed(case, "blocked", "empty", tolerated=("no-leader",))
    _swap_files(cluster, case.run("repair quorum", expect=3))
    diagnosed(case, "blocked", "no-leader")

    case.refused("repair quorum", "--survivor", "prod-0", "--lost", "prod-1,prod-2", saying="may be intact")
    choice = case.run("repair quorum", expect=2)
    check("prod-before-ID.snap" in str(choice), f"the backup is not mentioned: {choice}")
    case.start(*remedies(choice)[-1]["command"]["args"], "--yes").finish()
    case.run("restore", backup)
    case.check_whole(_LATER)
    return entry(VERSION, VERSION, case.runs, kills=case.kills)


def served(ctx: Context) -> Entry:
    """After the restored server has accepted a write, cancelling needs consent, and continuing keeps the write."""
    case, _ = self_joining(ctx, VERSION)
    case.store(_TEXT)
    case.interrupt(case.run_until("Wait until prod-0 is unsealed", "restore", case.save("before.snap"), *_FLAGS))
    case.write(_LATER)
    record = case.record()
    refusal = case.run("repair cancel", expect=3)
    check(case.record() == record, "the refused cancellation changed the record")
    commands = [step["command"]["args"] for step in advice(refusal) if "command" in step]
    check(any({"cancel", ACCEPT} <= set(words) for words in commands), f"no command gives consent: {commands}")
    case.follow(refusal, "restore")
    case.check_whole(_LATER)
    return entry(VERSION, VERSION, case.runs)


def foreign_init(ctx: Context) -> Entry:
    """Another client initializes the emptied server first. Discarding its cluster needs consent."""
    case, cluster = self_joining(ctx, VERSION)
    case.store(_TEXT)
    file = case.save("before.snap")
    case.store(_LATER)
    run = case.run_until("Start prod-0 without data", "restore", file, *_FLAGS)
    shares = {"recovery_shares": 5, "recovery_threshold": 3}

    def initialize() -> str:
        return str(cluster.node(0).ask("PUT", "sys/init", shares, timeout=60).body["root_token"])

    token = until(initialize, 90, "the other client initializes prod-0", every=0.01)
    run.finish(expect=HALTED)
    halt = case.run("restore", file, *_FLAGS, expect=HALTED)
    case.run("repair cancel", expect=3)
    until(lambda: cluster.node(0).ask("GET", "sys/mounts", token=token).status == 200, 15, "its cluster still serves")
    case.follow(halt, "restore", accepting_loss=True)
    case.check_whole(_TEXT)
    return entry(VERSION, VERSION, case.runs)


def other_seal(ctx: Context) -> Entry:
    """A cluster with a transit seal keeps running if the snapshot has a static seal."""
    with transit_seal(ctx.stack, image_of(VERSION)) as seal:
        case, cluster = self_joining(ctx, VERSION, seal=seal)
        case.store(_LATER)
        pods = pod_uids(cluster)
        case.refused("restore", foreign_snapshot(VERSION), *_FLAGS, saying="transit")
        check(pod_uids(cluster) == pods, "a pod was replaced")
        case.check_whole(_LATER)
    return entry(VERSION, VERSION, case.runs)


def json_logs(ctx: Context) -> Entry:
    """Without a token, baoctl reads the voters from the leader's log, which is in JSON."""
    case, _ = self_joining(ctx, VERSION, log_format="json")
    case.store(_TEXT)
    file = case.save("before.snap")
    case.store(_LATER)
    case.token = ""
    case.run("restore", file, *_FLAGS)
    case.check_whole(_TEXT)
    return entry(VERSION, VERSION, case.runs)


SCENARIOS = [
    Scenario(
        "reinitialize-new-release",
        Stage.CI,
        "disaster recovery into a new OrderedReady release",
        partial(new_release, is_killed=False),
    ),
    Scenario(
        "reinitialize-new-release-killed",
        Stage.REPAIR,
        "the same, killed after the initialization",
        partial(new_release, is_killed=True),
    ),
    Scenario(
        "reinitialize-temporary",
        Stage.REPAIR,
        "a lost node returns with the temporary cluster",
        temporary_returns,
        nodes=3,
    ),
    Scenario(
        "reinitialize-temporary-over-data",
        Stage.REPAIR,
        "the same, for the only server, whose data was set aside",
        partial(temporary_over_data, is_shamir=False),
        nodes=3,
    ),
    Scenario(
        "reinitialize-temporary-shamir",
        Stage.REPAIR,
        "the same, with a Shamir seal",
        partial(temporary_over_data, is_shamir=True),
        nodes=3,
    ),
    Scenario(
        "reinitialize-blocked-return", Stage.REPAIR, "all nodes return after a cancellation", blocked_return, nodes=3
    ),
    Scenario("reinitialize-served", Stage.REPAIR, "a cancellation after the restored server accepted a write", served),
    Scenario("reinitialize-foreign-init", Stage.REPAIR, "another client initializes the emptied server", foreign_init),
    Scenario("reinitialize-other-seal", Stage.REPAIR, "the snapshot has another type of seal", other_seal),
    Scenario("reinitialize-json-logs", Stage.REPAIR, "a restore with JSON logs and no token", json_logs),
]
