"""Cancellations of a restore whose snapshot may be on a server that baoctl cannot reach.

If such a server rejoined the others, it would look healthy and lack writes. Each scenario therefore ends by making
it the leader, and reading the last write from every server.
"""

from __future__ import annotations

from contextlib import ExitStack, nullcontext
from dataclasses import replace
from functools import partial
from typing import Any

from fixture.chart import ChartCluster
from fixture.key_holder import KeyHolder
from fixture.node_faults import ResizableVolume
from fixture.outages import VOLUMES, dead_node, volume_of
from fixture.provisioner import NamedDirectories
from fixture.waiting import until
from stack.scenarios_run import Context

from .base import Scenario, check
from .chart_case import GROUP, Entry
from .drill_case import TEXT, Incident, diagnosed, healthy
from .repair_case import ACCEPT, HALTED, Case, self_joining


def _restored_on_first_server(ctx: Context, **values: Any) -> tuple[Case, ChartCluster]:
    """Kill a restore once prod-0 has applied a snapshot that lacks the last write."""
    case, cluster = self_joining(ctx, **values)
    case.store("in the snapshot")
    file = case.save("before.snap")
    case.write(TEXT)
    case.kill(case.run_until("Delete pod prod-0\n", "restore", file, "--reinitialize"))
    return case, cluster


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
    """The volume with the snapshot is local to a dead node. The printed commands retain it, and a scale-up follows."""
    case, cluster = _restored_on_first_server(ctx, **values)
    volume = volume_of(cluster, 0)
    with dead_node(cluster, 0), KeyHolder(cluster) if values.get("shamir") else nullcontext():
        incident = Incident(case, settle_seconds=25).resolve(_refuses_to_skip(case))
        incident.check_used("--node-off")
        phase = cluster.api.get(f"{VOLUMES}/{volume}")["status"]["phase"]
        check(phase == "Released", f"the old volume is {phase}")
        _has_all_writes(case)
        cluster.helm_upgrade(replicas=4)
        cluster.shape = replace(cluster.shape, replicas=4)
        return _has_all_writes(case)


def moved(ctx: Context) -> Entry:
    """The volume can move, so the first printed command keeps it."""
    case, cluster = _restored_on_first_server(ctx)
    volume = volume_of(cluster, 0)
    with ExitStack() as outage:
        cluster.cordon(True)
        try:
            outage.enter_context(dead_node(cluster, 0, is_volume_local=False))
        finally:
            cluster.cordon(False)
        incident = Incident(case)
        incident.run(incident.chosen(_refuses_to_skip(case)))
        incident.check_used("taint")
        until(lambda: cluster.node(0).leads(), 120, "prod-0 starts on another node")
    case.run("repair cancel", ACCEPT)
    check(volume_of(cluster, 0) == volume, "prod-0 has another volume")
    return _has_all_writes(case)


def old_directory(ctx: Context) -> Entry:
    """The new claim is bound late, and gets the directory with the snapshot."""
    with NamedDirectories(ctx.stack) as provisioner:
        case, cluster = _restored_on_first_server(ctx, storage_class=provisioner.name)
        provisioner.delay = 20
        case.run("repair cancel", ACCEPT, "--new-volume")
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


def running(ctx: Context) -> Entry:
    """In a restore into running servers, only the leader applies the snapshot. Then its node dies."""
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
        with dead_node(cluster, 0):
            until(lambda: cluster.leader_ordinal() in (1, 2), 60, "a server with the old data leads")
            for volume in (first, second):
                volume.leave_free(500)
            diagnosed(case, "node-lost")
            Incident(case, settle_seconds=25).resolve(_refuses_to_skip(case)).check_used("--node-off")
        return _has_all_writes(case)


SCENARIOS = [
    Scenario("receiver-node-off", GROUP, "a restore is cancelled after the node with the snapshot has died", node_off),
    Scenario(
        "receiver-shamir",
        GROUP,
        "the same, with a Shamir seal, random node IDs and OrderedReady",
        partial(node_off, shamir=True, set_node_id=False, policy="OrderedReady"),
    ),
    Scenario("receiver-moved", GROUP, "the volume with the snapshot moves to another node", moved),
    Scenario("receiver-old-directory", GROUP, "the new claim has the directory with the snapshot", old_directory),
    Scenario("receiver-unwritable", GROUP, "the files with the snapshot cannot be set aside", unwritable),
    Scenario("receiver-joined", GROUP, "a server on a new claim has copied the snapshot", joined),
    Scenario("receiver-running", GROUP, "a running leader applies the snapshot, and loses its node", running),
]
