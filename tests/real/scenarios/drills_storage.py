"""Drills in which nodes or volumes fail."""

import contextlib
import os
import threading
import time
from collections.abc import Iterator
from pathlib import Path

from fixture.key_holder import KeyHolder
from fixture.lost_nodes import lost_nodes
from fixture.node_faults import ResizableVolume
from fixture.outages import VOLUMES, pin_volume, volume_of
from fixture.waiting import until
from stack.scenarios_run import Context

from .base import PLAIN_ADMIN, Audit, Scenario, Stage, check
from .chart_case import Entry, installed
from .drill_case import TEXT, VERSION, Document, Incident, affected, diagnosed, healthy, problems, remedies, rerouted
from .repair_case import Case, self_joining

_HELPER = "baoctl.openbao.org/helper"


@contextlib.contextmanager
def _replacing_volumes(case: Case, *ordinals: int) -> Iterator[Incident]:
    """Check that the incident gives these servers new volumes, and retains and names the old ones."""
    cluster, incident = case.cluster, Incident(case)
    old = {ordinal: volume_of(cluster, ordinal) for ordinal in ordinals}
    yield incident
    named = {it["pod"]: it["volume"] for it in incident.result["repair"].get("retained", ())}
    check(named == {f"prod-{ordinal}": name for ordinal, name in old.items()}, f"the result names {named}, not {old}")
    for ordinal, name in old.items():
        check(volume_of(cluster, ordinal) != name, f"prod-{ordinal} still uses {name}")
        volume = cluster.api.get(f"{VOLUMES}/{name}")
        check(volume and volume["spec"]["persistentVolumeReclaimPolicy"] == "Retain", f"{name} is not retained")
        check(Path(volume["spec"]["hostPath"]["path"], "vault.db").is_file(), f"{name} has lost its data")


@contextlib.contextmanager
def _no_helper_mounts(case: Case, *ordinals: int) -> Iterator[None]:
    """Check that no new helper pod uses the claims of these servers, and that no helper pod is left."""
    api, path = case.cluster.api, f"{case.cluster.shape.path('pods')}?labelSelector={_HELPER}"
    version = api.get(path)["metadata"]["resourceVersion"]
    created: list[Document] = []

    def watch() -> None:
        for kind, pod in case.ctx.stack.watch(path, timeout=900, version=version):
            if kind == "ADDED":
                created.append(pod)

    watcher = threading.Thread(target=watch, daemon=True)
    watcher.start()
    yield
    check(watcher.is_alive(), "the watch of helper pods ended early")
    volumes = [volume for pod in created for volume in pod["spec"].get("volumes", ())]
    claims = {it["persistentVolumeClaim"]["claimName"] for it in volumes if "persistentVolumeClaim" in it}
    check(not claims & {f"data-prod-{ordinal}" for ordinal in ordinals}, f"helper pods used {claims}")
    until(lambda: not api.get(path)["items"], 15, "every helper pod is deleted", every=0.5)


def _deletions(case: Case) -> dict[str, tuple[str, str | None]]:
    """Return the UID and the deletion timestamp of every pod and claim."""
    lists = (case.cluster.api.get(case.cluster.shape.path(it)) for it in ("pods", "persistentvolumeclaims"))
    objects = (item["metadata"] for found in lists for item in found["items"])
    return {it["name"]: (it["uid"], it.get("deletionTimestamp")) for it in objects}


def _check_needs_node_off(case: Case, command: list[str], *nodes: str) -> None:
    """Check that the printed command names these nodes, and changes nothing with `--yes` alone."""
    check("--node-off" in command, f"{command} does not state that a node is off")
    flag = command.index("--node-off")
    check(command[flag + 1] == ",".join(sorted(nodes)), f"{command} does not name {nodes}")
    before, audit = _deletions(case), Audit(case.ctx.stack, PLAIN_ADMIN)
    case.start(*command[1:flag], *command[flag + 2 :], "--yes").finish(expect=3, seconds=60)
    # A deletion has its dry-run option in the body, which the audit log omits. Compare the objects instead.
    check((after := _deletions(case)) == before, f"--yes alone changed {before} to {after}")
    changes = [it for it in audit.changes() if not it.startswith("delete ")]
    check(not changes, f"--yes alone wrote: {changes}")


def _leave_helper(case: Case, pod: str, node: str) -> None:
    """Leave a Terminating helper pod that holds a server's claim, as earlier releases do on a dead node."""
    cluster, name = case.cluster, f"baoctl-{pod}"
    spec = {
        "nodeName": node,
        "restartPolicy": "Never",
        "containers": [{"name": "helper", "image": cluster.shape.image}],
        "volumes": [{"name": "volume", "persistentVolumeClaim": {"claimName": f"data-{pod}"}}],
    }
    metadata = {"name": name, "labels": {_HELPER: pod}}
    cluster.api.create(cluster.shape.path("pods"), {"metadata": metadata, "spec": spec})
    cluster.api.delete(cluster.shape.path("pods", name))


def one_dead_node(ctx: Context) -> Entry:
    """The chart's defaults. The leader's node is off, and Kubernetes has not evicted the pod yet."""
    cluster = installed(ctx, VERSION, shamir=True, storage_class="node-local")
    case = Case(ctx, cluster)
    case.store(TEXT)
    with lost_nodes(cluster, "prod-0") as (node,), KeyHolder(cluster):
        with _no_helper_mounts(case, 0), _replacing_volumes(case, 0) as incident:
            status = rerouted(case)
            _check_needs_node_off(case, incident.chosen(status), node)
            incident.resolve(status)
        return healthy(case)


def two_dead_nodes(ctx: Context) -> Entry:
    """Two nodes are off, and their evicted pods stay Terminating."""
    case, cluster = self_joining(ctx, storage_class="node-local")
    case.store(TEXT)
    with lost_nodes(cluster, "prod-1", "prod-2") as (first, second):
        for ordinal in (1, 2):
            cluster.delete_pod(ordinal)
        _leave_helper(case, "prod-1", first)
        until(lambda: not cluster.node(0).leads(), 30, "the survivor steps down")
        with _no_helper_mounts(case, 1, 2), _replacing_volumes(case, 1, 2) as incident:
            printed = diagnosed(case, "no-leader", "node-lost")
            while "--survivor" not in (command := incident.chosen(printed)):
                incident.run(command)
                printed = incident.result
            _check_needs_node_off(case, command, first, second)
            incident.resolve(printed)
        return healthy(case)


def lost_volume(ctx: Context) -> Entry:
    """A volume belongs to a node that no longer exists. Then a corrupt member has no space for a second copy."""
    case, cluster = self_joining(ctx)
    case.store(TEXT)
    pin_volume(cluster, 2, "removed")
    cluster.delete_pod(2)
    with _no_helper_mounts(case, 2), _replacing_volumes(case, 2) as incident:
        incident.resolve(diagnosed(case, "volume-unavailable"))
    healthy(case)

    with ResizableVolume(cluster, 1) as volume, _replacing_volumes(case, 1) as incident:
        case.corrupt(1)
        volume.leave_free(1)
        incident.resolve(diagnosed(case, "corrupt-data")).check_used("--new-volume")
    return healthy(case)


def exclusive_claims(ctx: Context) -> Entry:
    """One member is corrupt, and then two. Their claims are ReadWriteOncePod."""
    case, _ = self_joining(ctx, access_mode="ReadWriteOncePod")
    case.store(TEXT)
    # The kubelet does not enforce this access mode for hostPath volumes, so the drill does.
    with _no_helper_mounts(case, 0, 1, 2):
        case.corrupt(2)
        with _replacing_volumes(case, 2) as incident:
            incident.resolve(diagnosed(case, "corrupt-data"))
        healthy(case)

        case.lose_quorum(0)
        with _replacing_volumes(case, 1, 2) as incident:
            incident.resolve(diagnosed(case, "no-leader", "corrupt-data"))
    return healthy(case)


def _fill_up(case: Case, volume: ResizableVolume, ordinal: int) -> None:
    """Write until a standby stops replicating. Its database files have unused space even on a full volume."""
    leader, standby = case.cluster.node(0), case.cluster.node(ordinal)
    volume.leave_free(0)

    def is_stuck() -> bool:
        for _ in range(4):
            with contextlib.suppress(OSError):
                secret = {"data": {"text": os.urandom(250_000).hex()}}
                leader.ask("POST", f"kv/data/filling/{os.urandom(8).hex()}", secret, case.cluster.token())
        time.sleep(0.5)
        return "no space left" in case.ctx.stack.kubectl("-n", case.cluster.namespace, "logs", standby.name).stdout

    until(is_stuck, 60, f"{standby.name} runs out of space")


def full_volume(ctx: Context) -> Entry:
    """The volumes of both standbys fill up, and the user expands them."""
    case, cluster = self_joining(ctx)
    with ResizableVolume(cluster, 1) as first, ResizableVolume(cluster, 2) as second:
        case.store(TEXT)
        _fill_up(case, first, 1)
        check(affected(diagnosed(case, "volume-full"), "volume-full") == ["prod-1"], "status names another server")
        _fill_up(case, second, 2)
        status = diagnosed(case, "no-leader", "volume-full")
        check(not remedies(status), f"status suggests a repair: {problems(status)}")
        for volume in (first, second):
            volume.leave_free(500)
        cluster.wait(90)
        diagnosed(case)
        return healthy(case)


SCENARIOS = [
    Scenario("drill-dead-node", Stage.DRILLS, "the leader's node is off", one_dead_node, nodes=4),
    Scenario("drill-dead-nodes", Stage.DRILLS, "two nodes are off", two_dead_nodes, nodes=5),
    Scenario("drill-lost-volume", Stage.DRILLS, "a lost volume, and then one that is too small", lost_volume),
    Scenario("drill-exclusive-claims", Stage.DRILLS, "corrupt members on ReadWriteOncePod claims", exclusive_claims),
    Scenario("drill-full-volume", Stage.DRILLS, "one full volume, and then two", full_volume),
]
