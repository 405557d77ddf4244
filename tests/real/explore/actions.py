"""What administrators and infrastructure do to a cluster."""

import contextlib
import secrets
import shutil
import subprocess
from collections.abc import Callable, Iterator
from dataclasses import replace
from functools import partial
from pathlib import Path

from fixture import chart_release
from fixture.lost_nodes import lost_nodes
from fixture.node_faults import isolate, volume_path
from fixture.waiting import until
from stack import helm

from .changes import CHANGES, Site
from .world import DATABASE_FILES, Fault, World


def change_values(world: World, change: str, image: str = "") -> None:
    """Apply one of `CHANGES`, optionally together with another image."""
    edit, clue = CHANGES[change]
    base = replace(world.release.values, image=image or world.release.values.image)
    changes = edit(base, Site(world.audit_sink, min({"worker-1", "worker-2"} - _nodes_of(world, [0]))))

    def undo() -> None:
        # A later action can have replaced the setting.
        values = world.release.values
        world.apply_values(**{name: getattr(base, name) for name, it in changes.items() if getattr(values, name) == it})

    world.apply_values(**{"image": base.image, **changes})
    if clue:
        world.faults.append(Fault(f"values with {change}", clue, undo))


def _roll_back(world: World) -> None:
    release = world.release
    if not world.revisions:
        raise ValueError("the release has no earlier revision")
    earlier = world.revisions[-1]
    if helm.chart():
        arguments = ("rollback", earlier.release, "-n", earlier.namespace)
        helm.run(world.ctx.stack.kubeconfig, world.ctx.stack.workdir, *arguments, stdin="")
    else:
        chart_release.apply(world.ctx.stack, release.api, earlier)
    if (config := release.values.standalone_config) != earlier.standalone_config:
        # No command can be printed for this, because the user has to edit the values.
        undo = partial(world.apply_values, standalone_config=config)
        clue = "To keep the current storage, revert"
        world.faults.append(Fault("the rollback of the storage", clue, undo, needs_warning=True))
    world.revisions.append(release.values)
    release.values, release.shape = earlier, replace(release.shape, replicas=earlier.replicas)


def _scale(world: World, replicas: int) -> None:
    if replicas > world.release.values.replicas:
        world.apply_values(replicas=replicas)
        return

    def scale(count: int) -> None:
        world.kubectl("scale", "statefulset", world.cluster.name, f"--replicas={count}")

    world.faults.append(
        Fault("a scale-down", r"scaled down|no matching pod", lambda: scale(world.release.values.replicas), False)
    )
    scale(replicas)
    until(lambda: len(world.servers()) <= replicas, 60, "the pods are deleted", every=1)


def _delete_object(world: World, kind: str) -> None:
    name = world.cluster.name
    words, clue = {
        "statefulset": (("statefulset", name), r"StatefulSet \S+ does not exist"),
        "statefulset-only": (("statefulset", name, "--cascade=orphan"), r"StatefulSet \S+ does not exist"),
        "configmap": (("configmap", f"{name}-config"), rf"{name}-config"),
        "headless-service": (("service", f"{name}-internal"), rf"Service {name}-internal|no such host"),
    }[kind]
    world.faults.append(Fault(f"the deleted {kind}", clue, world.apply_values, False))
    world.kubectl("delete", *words)


def _replace_seal_key(world: World) -> None:
    name = f"{world.cluster.name}-seal"
    old = world.cluster.object("secrets", name)["data"]
    undo = partial(world.cluster.patch, "secrets", name, {"data": old})
    world.faults.append(Fault("the replaced seal key", rf"Secret {name} changed|failed to decrypt", undo))
    world.cluster.patch("secrets", name, {"stringData": {"key": secrets.token_hex(32)}})


def delete_pods(world: World, servers: list[int]) -> None:
    """Delete these servers' pods, and wait until they are gone."""
    names = {f"{world.cluster.shape.set_name}-{it}" for it in servers}
    old = [it for it in world.servers() if it.name in names]
    for server in old:
        world.kubectl("delete", "pod", server.name, "--wait=false")
    uids = {it.uid for it in old}
    until(lambda: not uids & {it.uid for it in world.servers()}, 40, "the pods are deleted", every=0.5)


def _delete_claims(world: World, servers: list[int]) -> None:
    world.kubectl("delete", "pvc", *(f"data-{world.cluster.name}-{it}" for it in servers), "--wait=false")


@contextlib.contextmanager
def _stopped(world: World, servers: list[int]) -> Iterator[list[Path]]:
    """Yield the volumes of these servers while none of them runs. Their data then counts as destroyed."""
    volumes = [Path(volume_path(world.cluster, it)) for it in servers]
    world.cluster.cordon(True)
    try:
        delete_pods(world, servers)
        yield volumes
        world.note_damage(servers)
    finally:
        world.cluster.cordon(False)


def _corrupt(world: World, servers: list[int]) -> None:
    with _stopped(world, servers) as volumes:
        for volume in volumes:
            with open(volume / "vault.db", "r+b") as database:
                database.write(bytes(16384))


def _erase(world: World, servers: list[int]) -> None:
    with _stopped(world, servers) as volumes:
        subprocess.run(["find", *map(str, volumes), "-mindepth", "1", "-delete"], check=True)


def _restore_volumes(world: World, servers: list[int]) -> None:
    with _stopped(world, servers) as volumes:
        world.rolled_back.update(servers)
        for ordinal, volume in zip(servers, volumes, strict=False):
            for name in DATABASE_FILES:
                # Writing into the existing file keeps its owner.
                with open(world.volume_backups / str(ordinal) / name, "rb") as old, open(volume / name, "r+b") as file:
                    shutil.copyfileobj(old, file)
                    file.truncate()


def _nodes_of(world: World, servers: list[int]) -> set[str]:
    names = {f"{world.cluster.name}-{it}" for it in servers}
    return {node for name, it in world.pods().items() if name in names and (node := it["spec"].get("nodeName"))}


def _lose_nodes(world: World, servers: list[int], returns: bool) -> None:
    nodes, undo = _nodes_of(world, servers), contextlib.ExitStack()
    running = {name for name, it in world.ctx.stack.workers.items() if it.is_on}
    if not nodes or not nodes < running:
        raise ValueError(f"{sorted(nodes)} cannot be lost while only {sorted(running)} run")
    pods = [name for name, it in world.pods().items() if it["spec"].get("nodeName") in nodes]
    undo.enter_context(lost_nodes(world.cluster, *pods))
    clue = "|".join((*nodes, "untolerated taint"))
    world.faults.append(Fault(f"the lost nodes {sorted(nodes)}", clue, undo.close, returns, not returns))
    if world.setup.local_volumes and not returns:
        world.note_damage([int(it.rpartition("-")[2]) for it in pods])


def _cordon(world: World, servers: list[int]) -> str:
    (node,) = _nodes_of(world, servers)
    world.kubectl("cordon", node)
    world.faults.append(
        Fault(f"the cordon of {node}", "cordon|unschedulable", partial(world.kubectl, "uncordon", node))
    )
    return node


def _drain(world: World, servers: list[int]) -> None:
    # The selector spares the key service, which has its key in memory.
    flags = ("--pod-selector=openbao.org/cluster", "--delete-emptydir-data", "--timeout=60s")
    world.kubectl("drain", _cordon(world, servers), *flags)


def _cut(world: World, servers: list[int]) -> None:
    for ordinal in servers:
        clue = r"cannot reach|unreachable|cut off|does not replicate|cluster port|dial tcp"
        world.faults.append(Fault(f"cut connections of server {ordinal}", clue, isolate(world.cluster, ordinal)))


ACTIONS: dict[str, Callable[..., object]] = {
    "change-values": change_values,
    "roll-back": _roll_back,
    "scale": _scale,
    "delete-object": _delete_object,
    "replace-seal-key": _replace_seal_key,
    "delete-pods": delete_pods,
    "delete-claims": _delete_claims,
    "corrupt": _corrupt,
    "erase": _erase,
    "restore-volumes": _restore_volumes,
    "lose-nodes": _lose_nodes,
    "cut": _cut,
    "cordon": _cordon,
    "drain": _drain,
}
