"""Cancellations of a restore whose snapshot may be on a server that baoctl cannot reach.

If such a server rejoined the others, it would look healthy and lack writes. Each scenario therefore ends by making
it the leader, and reading the last write from every server.
"""

from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from functools import partial
from typing import Any

from fixture import OperatorStandIn
from fixture.chart import ChartCluster
from fixture.key_holder import KeyHolder
from fixture.lost_nodes import lost_nodes, node_of
from fixture.node_faults import ResizableVolume
from fixture.outages import VOLUMES, pin_volume, volume_of
from fixture.provisioner import NamedDirectories
from fixture.waiting import until
from stack.scenarios_run import Context

from .base import Scenario, Stage, built, check, image_of
from .chart_case import Entry
from .drill_case import TEXT, VERSION, Incident, diagnosed, healthy, remedies, rerouted
from .repair_case import ACCEPT, HALTED, Case, advice, self_joining


def _interrupt_restore(case: Case) -> None:
    """Kill a restore once prod-0 has applied a snapshot that lacks the last write."""
    case.store("in the snapshot")
    file = case.save("before.snap")
    case.write(TEXT)
    case.kill(case.run_until("Delete pod prod-0\n", "restore", file, "--reinitialize"))


def _restored_on_first_server(ctx: Context, **values: Any) -> tuple[Case, ChartCluster]:
    case, cluster = self_joining(ctx, **values)
    _interrupt_restore(case)
    return case, cluster


def _scale(cluster: ChartCluster, replicas: int) -> None:
    cluster.helm_upgrade(replicas=replicas)
    cluster.shape = replace(cluster.shape, replicas=replicas)


def _refuses_to_skip(case: Case) -> dict[str, Any]:
    record = case.record()
    refusal = case.run("repair cancel", ACCEPT, "--skip-unreachable", expect=3)
    check("prod-0 may have the snapshot" in refusal["error"]["message"], f"another reason: {refusal}")
    check(case.record() == record, "the refused cancellation changed the record")
    return refusal


def _has_all_writes(case: Case) -> Entry:
    case.cluster.wait()
    case.cluster.place_leader(0)
    diagnosed(case)
    return healthy(case)


def node_off(ctx: Context, **values: Any) -> Entry:
    """The volume with the snapshot is local to a dead node. The commands of `status` retain it."""
    case, cluster = _restored_on_first_server(ctx, storage_class="node-local", **values)
    volume, *others = (volume_of(cluster, it) for it in range(3))
    with ExitStack() as outage, ExitStack() as keys:
        outage.enter_context(lost_nodes(cluster, "prod-0"))
        if values.get("shamir"):
            keys.enter_context(KeyHolder(cluster))
        _refuses_to_skip(case)
        status = rerouted(case, tolerated=("blocked", "no-leader", "withheld"))
        Incident(case, settle_seconds=25).resolve(status).check_used("--node-off")
        check(others == [volume_of(cluster, it) for it in (1, 2)], "an intact volume was replaced")
        phase = cluster.api.get(f"{VOLUMES}/{volume}")["status"]["phase"]
        check(phase == "Released", f"the old volume is {phase}")
        _has_all_writes(case)
        # The fourth server needs the lost node.
        outage.close()
        _scale(cluster, 4)
        _has_all_writes(case)
        case.token = cluster.token()
        case.run("upgrade rolling", "--restart", *(["--wait-for-unseal"] if values.get("shamir") else []))
        return _has_all_writes(case)


def moved(ctx: Context) -> Entry:
    """The volume can move, so the first printed command keeps it."""
    case, cluster = _restored_on_first_server(ctx)
    volume = volume_of(cluster, 0)
    with lost_nodes(cluster, "prod-0"):
        incident = Incident(case)
        incident.run(incident.chosen(_refuses_to_skip(case)))
        incident.check_used("taint")
        until(lambda: cluster.node(0).leads(), 120, "prod-0 starts on another node")
    case.run("repair cancel", ACCEPT)
    check(volume_of(cluster, 0) == volume, "prod-0 has another volume")
    return _has_all_writes(case)


def unwritable(ctx: Context) -> Entry:
    """The helper pod cannot move the files with the snapshot."""
    case, _ = _restored_on_first_server(ctx)
    until(
        lambda: case.shell(0, "cd /openbao/data && touch $(ls -d baoctl-????????)-unfinished && echo ok"), 60, "a shell"
    )
    halt = case.run("repair cancel", ACCEPT, "--skip-unreachable", expect=HALTED)
    Incident(case, settle_seconds=25).resolve(halt).check_used("--new-volume")
    return _has_all_writes(case)


def joined(ctx: Context) -> Entry:
    """During the interruption, prod-1 loses its claim, and receives the snapshot from prod-0."""
    case, cluster = _restored_on_first_server(ctx)
    cluster.delete_pod(0)
    cluster.api.delete(cluster.shape.path("persistentvolumeclaims", "data-prod-1"))
    old = cluster.delete_pod(1)
    until(lambda: (node := cluster.node(1)).uid != old and node.ready, 120, "prod-1 joins with a new claim")
    case.run("repair cancel", ACCEPT)
    Incident(case, limit=1).resolve(diagnosed(case, "blocked"))
    return _has_all_writes(case)


def late_claim(ctx: Context, is_deleted: bool) -> Entry:
    """The new claim stays Pending beyond the step's timeout, and then gets the directory with the snapshot."""
    with NamedDirectories(ctx.stack) as provisioner:
        case, cluster = _restored_on_first_server(ctx, storage_class=provisioner.name)
        provisioner.delay = 9999
        if is_deleted:
            cluster.api.delete(cluster.shape.path("persistentvolumeclaims", "data-prod-0"))
            old = cluster.delete_pod(0)
            until(lambda: cluster.node(0).uid not in (old, "", None), 90, "prod-0 is recreated")
        else:
            pin_volume(cluster, 0, cluster.object("pods", "prod-1")["spec"]["nodeName"])
        flags = () if is_deleted else ("--new-volume",)
        halt = case.run("repair cancel", ACCEPT, "--skip-unreachable", *flags, "--step-timeout=60s", expect=HALTED)
        check("not bound yet" in halt["error"]["message"], f"another reason: {halt}")
        provisioner.delay = 0
        case.run("repair cancel", ACCEPT, *flags)
        return _has_all_writes(case)


def scaled(ctx: Context) -> Entry:
    """A server that a scale-up adds copies the snapshot. After the cancellation, the user scales up again."""
    case, cluster = _restored_on_first_server(ctx)
    cluster.delete_pod(0)
    _scale(cluster, 4)
    until(lambda: cluster.node(3).ready, 120, "prod-3 joins")
    case.run("repair cancel", ACCEPT, expect=3)
    _scale(cluster, 3)
    cluster.until_gone(["prod-3"])
    case.run("repair cancel", ACCEPT)
    _scale(cluster, 4)
    return _has_all_writes(case)


@contextmanager
def _repelled(ctx: Context, pod: str, spare: str) -> Iterator[None]:
    """Keep one pod from every node. Despite a cordon, it could take the node of a server whose pod is missing."""
    term = {
        "labelSelector": {"matchLabels": {"statefulset.kubernetes.io/pod-name": pod}},
        "namespaceSelector": {},
        "topologyKey": "kubernetes.io/os",
    }
    spec = {
        "nodeName": spare,
        "terminationGracePeriodSeconds": 0,
        "containers": [{"name": "idle", "image": image_of(VERSION), "command": ["sleep", "3600"]}],
        "affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}},
    }
    pods = "/api/v1/namespaces/default/pods"
    ctx.stack.api("POST", pods, {"metadata": {"name": "repellent"}, "spec": spec})
    try:
        yield
    finally:
        ctx.stack.api("DELETE", f"{pods}/repellent")


def no_spare_node(ctx: Context) -> Entry:
    """No node can run prod-0 of an operator cluster. The others serve meanwhile, and it creates no second cluster."""
    cluster = built(ctx, VERSION, (), storage_class="node-local", anti_affinity=True)[0]
    case = Case(ctx, cluster)
    (spare,) = set(ctx.stack.workers) - {node_of(cluster, pod) for pod in cluster.shape.pods()}
    with OperatorStandIn(cluster):
        _interrupt_restore(case)
        with lost_nodes(cluster, "prod-0") as (node,):
            with _repelled(ctx, "prod-0", spare):
                halt = case.run("repair cancel", ACCEPT, "--node-off", node, "--step-timeout=60s", expect=HALTED)
                check("cluster of its own" in halt["error"]["message"], f"another reason: {halt}")
                check(case.read() == TEXT, "the other servers do not serve the old data")
            case.follow(halt, "cancel")
        return _has_all_writes(case)


@contextmanager
def _applied_by_minority(ctx: Context, lost: tuple[int, ...], **values: Any) -> Iterator[Case]:
    """In a restore into running servers, only the `lost` ones apply the snapshot. Their nodes are then dead."""
    case, cluster = self_joining(ctx, **values)
    others = [it for it in range(cluster.shape.replicas) if it not in lost]
    with ExitStack() as stack:
        volumes = [stack.enter_context(ResizableVolume(cluster, it)) for it in others]
        case.fill(10)
        case.store("in the snapshot")
        file = case.save("before.snap")
        case.store(TEXT)
        run = case.run_until("Save a snapshot", "restore", file, "--step-timeout", "20s")
        for volume in volumes:
            volume.leave_free(3)
        run.finish(HALTED, seconds=120)
        stack.enter_context(lost_nodes(cluster, *(f"prod-{it}" for it in lost)))
        # If the leader dies while it sends the snapshot, the receiver cannot vote until that connection times out.
        until(lambda: cluster.leader_ordinal() in others, 180, "a server with the old data leads")
        for volume in volumes:
            volume.leave_free(500)
        rerouted(case)
        yield case


def running(ctx: Context, lost: tuple[int, ...], replicas: int) -> Entry:
    """The printed command names every node that may have the snapshot."""
    with _applied_by_minority(ctx, lost, replicas=replicas) as case:
        nodes = sorted(node_of(case.cluster, f"prod-{it}") for it in lost)
        incident = Incident(case, choice="for good", settle_seconds=25).resolve(_refuses_to_skip(case))
        incident.check_used("--node-off " + ",".join(nodes))
        return _has_all_writes(case)


def running_returns(ctx: Context, **values: Any) -> Entry:
    """The former leader returns with the snapshot, and still names itself as the leader."""
    with _applied_by_minority(ctx, (0,), **values) as case:
        case.paste(advice(_refuses_to_skip(case)), "taint")
        Incident(case, settle_seconds=25).resolve(diagnosed(case, "data-differs"))
        return _has_all_writes(case)


def expired(ctx: Context) -> Entry:
    """The marker has expired, so baoctl cannot compare the servers. The user follows its warning."""
    with _applied_by_minority(ctx, (0,)) as case:
        cluster = case.cluster
        marker = (case.record() or {})["repair"]["marker"]["token"]
        removal = cluster.node(cluster.leader_ordinal()).ask("POST", "sys/wrapping/unwrap", token=marker)
        check(removal.status == 200, f"the marker was not removed: {removal.status}")
        case.expire_marker()
        result = case.run("repair cancel", "--skip-unreachable")
        check("replace prod-0 with `baoctl repair member`" in str(result), f"no warning names prod-0: {result}")
        case.paste(remedies(rerouted(case)), "taint")
        until(lambda: cluster.node(0).ready, 120, "prod-0 returns with the snapshot")
        case.run("repair member", "prod-0")
        return _has_all_writes(case)


SCENARIOS = [
    Scenario(
        "receiver-node-off",
        Stage.REPAIR,
        "a restore is cancelled after the node with the snapshot has died",
        node_off,
        nodes=4,
    ),
    Scenario(
        "receiver-shamir",
        Stage.REPAIR,
        "the same, with a Shamir seal, random node IDs and OrderedReady",
        partial(node_off, shamir=True, set_node_id=False, policy="OrderedReady"),
        nodes=4,
    ),
    Scenario("receiver-moved", Stage.REPAIR, "the volume with the snapshot moves to another node", moved, nodes=4),
    Scenario(
        "receiver-old-directory",
        Stage.REPAIR,
        "the new claim has the directory with the snapshot",
        partial(late_claim, is_deleted=False),
    ),
    Scenario(
        "receiver-claim-deleted",
        Stage.REPAIR,
        "the same, after the user has deleted the claim",
        partial(late_claim, is_deleted=True),
    ),
    Scenario("receiver-scaled", Stage.REPAIR, "an unused claim has the snapshot", scaled),
    Scenario("receiver-no-spare", Stage.REPAIR, "no other node can run the server", no_spare_node, nodes=4),
    Scenario("receiver-unwritable", Stage.REPAIR, "the files with the snapshot cannot be set aside", unwritable),
    Scenario("receiver-joined", Stage.REPAIR, "a server on a new claim has copied the snapshot", joined),
    Scenario(
        "receiver-running",
        Stage.REPAIR,
        "a running leader applies the snapshot, and loses its node",
        partial(running, lost=(0,), replicas=3),
        nodes=4,
    ),
    Scenario(
        "receiver-five",
        Stage.REPAIR,
        "the same, for two of five servers",
        partial(running, lost=(4, 0), replicas=5),
        nodes=7,
    ),
    Scenario("receiver-returns", Stage.REPAIR, "that leader returns", running_returns, nodes=4),
    Scenario("receiver-expired", Stage.REPAIR, "it returns after the marker has expired", expired, nodes=4),
    Scenario(
        "receiver-exclusive",
        Stage.REPAIR,
        "it returns on a ReadWriteOncePod claim",
        partial(running_returns, access_mode="ReadWriteOncePod"),
        nodes=4,
    ),
]
