"""`baoctl repair` with a partition, a second failure or an incomplete `retry_join`."""

from fixture.key_holder import KeyHolder
from fixture.node_faults import partitioned
from fixture.waiting import until
from stack.scenarios_run import Context

from .base import Scenario, Stage, check, entry
from .chart_case import Entry
from .repair_case import ACCEPT, advice, reach, self_joining
from .rest import pod_uids
from .unhealthy import reported

VERSION = "2.6.2"
_TEXT, _LATER = "written before the fault", "written later"


def partition(ctx: Context) -> Entry:
    """A majority that baoctl cannot reach keeps its data, even with --accept-data-loss."""
    # The partition would also block the HTTP probes of the kubelet.
    case, cluster = self_joining(ctx, VERSION, http_readiness=False)
    case.flags += ("--connect", "direct")
    case.store(_TEXT)
    pods = pod_uids(cluster)
    with partitioned(cluster, 2):
        case.write_in_pod("prod-0", _LATER)
        logs = ("logs", "-n", cluster.namespace, "prod-2")
        until(lambda: "entering candidate" in ctx.stack.kubectl(*logs).stdout, 60, "prod-2 loses its leader", every=1)
        status = case.start("status", *case.on, *case.flags).finish(expect=(0, 10)).result
        steps = [step for part in (status, *status["assessment"]["problems"]) for step in advice(part)]
        recoveries = [step for step in steps if "quorum" in step.get("command", {}).get("args", ())]
        check(not recoveries, f"status suggests {recoveries}")
        for flags in ((), (ACCEPT,)):
            case.refused("repair quorum", "--survivor", "prod-2", "--lost", "prod-0,prod-1", *flags, saying="Ready")
    cluster.wait()
    check(pod_uids(cluster) == pods, "a pod was replaced")
    case.check_whole(_LATER)
    return entry(VERSION, VERSION, case.runs)


def second_failure(ctx: Context) -> Entry:
    """Another voter fails while an intact member is blocked. Cancelling restores quorum."""
    case, cluster = self_joining(ctx, VERSION)
    case.store(_TEXT)
    path = "sys/policies/acl/repair"
    policy = cluster.admin("GET", path).data["policy"]
    run = case.run_until("Delete pod prod-2", "repair member", "prod-2")
    # Without this permission, baoctl cannot remove the peer before the signal arrives.
    cluster.admin("PUT", path, {"policy": policy.replace("remove-peer", "nothing")})
    reach(run, "Remove prod-2 from Raft")
    case.kill(run)
    cluster.admin("PUT", path, {"policy": policy})
    check("prod-2" in cluster.voters(), "prod-2 was removed before the kill")
    case.write(_LATER)
    case.corrupt(1)
    until(lambda: cluster.leader() is None, 60, "quorum is lost")
    case.run("repair cancel")
    until(lambda: cluster.leader() and cluster.node(2).ready, 60, "prod-2 restores quorum", every=0.5)
    case.follow(reported(ctx, cluster, "corrupt-data", with_text="'member'"), "member")
    case.check_whole(_LATER)
    return entry(VERSION, VERSION, case.runs, kills=case.kills)


def unlisted_survivor(ctx: Context) -> Entry:
    """The emptied servers look only for each other, so baoctl must join them to the survivor."""
    case, _ = self_joining(ctx, VERSION)
    case.store(_TEXT)
    case.run("repair quorum", *case.lose_quorum(2), "--step-timeout", "90s")
    case.check_whole(_TEXT)
    return entry(VERSION, VERSION, case.runs)


def cancelled_while_sealed(ctx: Context) -> Entry:
    """The survivor has restarted, but a sealed server has not read `peers.json` yet."""
    case, cluster = self_joining(ctx, VERSION, shamir=True)
    case.store(_TEXT)
    case.interrupt(case.run_until("unseal keys", "repair quorum", *case.lose_quorum(0)))
    result = case.run("repair cancel")
    with KeyHolder(cluster):
        until(lambda: (cluster.node(0).health() or {}).get("sealed") is False, 60, "the survivor is unsealed")
        case.follow(result, "quorum", accepting_loss=True)
    case.check_whole(_TEXT)
    return entry(VERSION, VERSION, case.runs)


SCENARIOS = [
    Scenario("repair-cancelled-sealed", Stage.REPAIR, "cancelled while the survivor is sealed", cancelled_while_sealed),
    Scenario("repair-partition", Stage.REPAIR, "baoctl and one server are cut off from a healthy majority", partition),
    Scenario(
        "repair-second-failure", Stage.REPAIR, "a second voter fails, and the repair is cancelled", second_failure
    ),
    Scenario("repair-unlisted-survivor", Stage.REPAIR, "retry_join omits the only survivor", unlisted_survivor),
]
