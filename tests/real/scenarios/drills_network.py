"""Drills in which nodes or connections fall silent."""

import time
from collections.abc import Callable
from functools import partial

from fixture import Writer
from fixture.audit_collector import AuditCollector
from fixture.lost_nodes import lost_nodes
from fixture.slow_link import API_SERVER_PORT, slow_link
from fixture.waiting import until
from stack.scenarios_run import Context
from stack.workers import Worker

from .base import PLAIN_ADMIN, Scenario, Stage, check, entry, image_of
from .chart import served
from .chart_case import Entry
from .drill_case import Incident, affected, healthy, problems, read_status, remedies
from .events import done
from .repair_case import HALTED
from .rest import pod_uids
from .restarted import renewed
from .service_case import (
    check_exit,
    check_mentions,
    check_services,
    commands,
    first_command,
    reported,
    restart,
    serves_every_request,
    serving,
)
from .trial_case import IRREVERSIBLE, NEW, OLD, Tried


def leader_node_lost(ctx: Context, fault: Callable[[Worker], None]) -> Entry:
    """The lost leader keeps its labels, so the Services keep sending clients to it. No node is spare."""
    case, cluster = serving(ctx)
    lost = cluster.leader()
    with lost_nodes(cluster, lost, fault=fault):
        until(cluster.leader, 60, "another server leads")
        check(not serves_every_request(cluster, "prod-active"), "no request reaches the lost pod")
        problem = reported(case, "dead-endpoint")
        found = problems(case.runs[-1].result)
        check(found[0] == problem, f"status lists {found[0]} first")
        check((problem["severity"], problem["pods"]) == ("critical", [lost]), f"status reports {problem}")
        check_mentions(problem["message"], "prod-active")
        check_mentions([it["nextSteps"] for it in found if it["id"] == "node-lost"], "another node")
        incident = Incident(case)
        for command in commands(problem):
            incident.run(command)
        check_services(cluster)
        status = read_status(case)
        check(not affected(status, "dead-endpoint"), f"status still reports {problems(status)}")
    Incident(case, settle_seconds=20).resolve_remaining()
    result = healthy(case)
    check_services(cluster)
    check_exit(case, 0)
    return result


def two_nodes_killed(ctx: Context, storage_class: str) -> Entry:
    """Both standbys are lost with their volumes. Their nodes are replaced only after the first write."""
    case, cluster = serving(ctx, storage_class=storage_class, leader=0)
    lost = ["prod-1", "prod-2"]

    def writes() -> bool:
        return bool(cluster.node(0).ask("POST", "kv/data/first", {"data": {"n": 1}}, cluster.token()).status == 200)

    with lost_nodes(cluster, *lost):
        printed = read_status(case)
        figures = {"status_s": case.runs[-1].seconds}
        check(affected(printed, "node-lost") == lost, f"status reports {problems(printed)}")
        incident, command = Incident(case), first_command({"nextSteps": remedies(printed)}, "repair quorum")
        while "--survivor" not in command:
            incident.run(command)
            command = first_command({"nextSteps": remedies(incident.result)}, "repair quorum")
        check("--node-off" in command, f"{command} does not state that the nodes are off")
        repair = case.start(*command[1:], "--yes", output="ndjson")
        until(lambda: not repair.running or writes(), 240, "the survivor accepts a write", every=0.2)
        figures["first_write_s"] = round(time.monotonic() - repair.began, 1)
        check(repair.running, "the repair ended without a node for the other servers")
        for service in ("prod", "prod-active"):
            until(partial(serves_every_request, cluster, service), 45, f"{service} serves its clients", every=1)
    repair.finish(seconds=180)
    check(cluster.admin("GET", "kv/data/first").data["data"] == {"n": 1}, "the first write is lost")
    return {**healthy(case), "lost_nodes": figures}


def slow_api(ctx: Context) -> Entry:
    """Every API call takes one second longer, and the run still recognizes the effects of its own requests."""
    user = Tried(ctx)
    user.cluster.helm_upgrade(image_of(NEW))
    link = slow_link(ctx.stack, ctx.stack.kubeconfig_for(PLAIN_ADMIN), round_trip_ms=1000)
    with link as (_, user.kubeconfig), served(ctx, user.cluster, NEW) as beside:
        run = user.start("upgrade rolling", "--yes", *IRREVERSIBLE).finish(seconds=900)
    check("did not cause it" not in run.stdout + run.stderr, f"the run reports a foreign change: {run.stdout_path}")
    return entry(OLD, NEW, [run], beside)


def silent_connections(ctx: Context) -> Entry:
    """baoctl's connections fall silent after its first eviction, so its watches miss the replacement."""
    case, cluster = serving(ctx)
    before = pod_uids(cluster)
    link = slow_link(ctx.stack, ctx.stack.kubeconfig_for(PLAIN_ADMIN), round_trip_ms=50)
    with link as (relay, case.kubeconfig), Writer(cluster, period=0.2) as writer:
        # A watch expires after five minutes, so the run times out unless baoctl replaces the dead ones.
        run = restart(case, "--timeout", "4m")
        evicted = run.until(done("release")).pod
        # By then, the watch has reported a budget that allows no eviction.
        until(lambda: pod_uids(cluster)[evicted] != before[evicted], 60, f"{evicted} is recreated")
        relay.silence()
        run.finish()
    renewed(before, cluster)
    return {**healthy(case), "lost": writer.report["lost"], "baoctl_seconds": [run.seconds]}


def audit_blocked(ctx: Context) -> Entry:
    """The only server restarts with a new audit device, whose packets a NetworkPolicy drops."""
    case, cluster = serving(ctx, replicas=1, retry_join=())
    policies = f"/apis/networking.k8s.io/v1/namespaces/{cluster.namespace}/networkpolicies"
    allowed = {"ports": [{"port": API_SERVER_PORT}, {"port": 53, "protocol": "UDP"}]}
    spec = {"podSelector": {"matchLabels": {"component": "server"}}, "policyTypes": ["Egress"], "egress": [allowed]}
    cluster.api.create(policies, {"metadata": {"name": "servers"}, "spec": spec})
    with AuditCollector() as collector:
        cluster.helm_upgrade(extra_config=collector.stanza)
        run = restart(case, "--allow-downtime", "--no-trial", "--start-timeout", "60s").finish(HALTED, seconds=240)
        # Preflight lists the new stanza, so its findings prove nothing.
        check_mentions({**run.result, "findings": None, "warnings": None}, "audit", "siem")
        cluster.api.delete(f"{policies}/servers")
        cluster.wait(90)
        case.follow(run.result, "resume")
        check("siem/" in cluster.admin("GET", "sys/audit").data, "the audit device is not enabled")
        return healthy(case)


SCENARIOS = [
    Scenario(
        "drill-two-nodes-killed",
        Stage.NODES,
        "a quorum recovery beside two silent nodes",
        partial(two_nodes_killed, storage_class="node-local"),
        alone=True,
        nodes=3,
    ),
    Scenario(
        "drill-two-nodes-killed-network",
        Stage.NODES,
        "the same with network volumes",
        partial(two_nodes_killed, storage_class="standard"),
        nodes=3,
    ),
    Scenario("drill-audit-blocked", Stage.NODES, "a NetworkPolicy blocks a new audit device", audit_blocked, nodes=3),
    Scenario(
        "drill-leader-node-killed",
        Stage.NODES,
        "the Services lead to a node that is off",
        partial(leader_node_lost, fault=Worker.kill),
        nodes=3,
    ),
    Scenario(
        "drill-leader-node-cut",
        Stage.NODES,
        "the Services lead to a node that is cut off",
        partial(leader_node_lost, fault=Worker.cut),
        nodes=3,
    ),
    Scenario("drill-slow-api", Stage.NODES, "an upgrade with one second added to every API call", slow_api),
    Scenario(
        "drill-silent-connections", Stage.NODES, "baoctl's connections fall silent during a run", silent_connections
    ),
]
