"""What administrators and infrastructure do to a cluster."""

from __future__ import annotations

import contextlib
import secrets
import shutil
import subprocess
import time
from collections.abc import Callable, Iterator
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any

from fixture import chart_release
from fixture.chart_values import Values
from fixture.node_faults import isolate, volume_path
from fixture.outages import VOLUMES, dead_node, volume_of
from fixture.waiting import until
from scenarios.base import image_of
from scenarios.migrate_case import printed
from stack import helm

from . import commands, responder
from .episode import BAD_VALUES, NEW, Action
from .world import DATABASE_FILES, Fault, World

_NODES = "/api/v1/nodes"
_AUDIT = 'audit "file" "log" { options { file_path = "/missing/audit.log" } }\n'

# The fields that each change sets, and for a bad one, the output that points to it.
_CHANGES: dict[str, tuple[Callable[[Values], dict[str, Any]], str]] = {
    "json-logs": (lambda _: {"log_format": "json"}, ""),
    "environment": (lambda _: {"environment": (("TEAM", "platform"),)}, ""),
    "config-annotation": (lambda _: {"config_annotation": True}, ""),
    "no-budget": (lambda _: {"budget": False}, ""),
    "liveness-probe": (lambda it: {"liveness_probe": not it.shamir}, ""),
    "log-level": (lambda it: {"extra_config": it.extra_config + 'log_level = "debug"\n'}, ""),
    "mistyped-tag": (lambda it: {"image": it.image + "2"}, r"ImagePull|ErrImage|pulled|\d\.\d\.\d2"),
    "seal-key-id": (lambda _: {"seal_key_id": "2"}, r"key.?id|seal's key|seal key|decrypt"),
    "raft-path": (lambda _: {"raft_path": "/openbao/data/new"}, r"/openbao/data/new"),
    "syntax": (
        lambda it: {"extra_config": it.extra_config + 'listener "tcp" {\n'},
        r"cannot parse|invalid syntax|error (loading|parsing) config",
    ),
    "audit-path": (lambda it: {"extra_config": it.extra_config + _AUDIT}, r"audit"),
    "node-id": (lambda _: {"set_node_id": True}, r"node.?id"),
    "no-registration": (lambda _: {"service_registration": False}, r"service_registration|openbao-active"),
}


def apply_values(world: World, **changes: Any) -> None:
    """Edit the user's values, and run `helm upgrade`."""
    release = world.release
    values = replace(release.values, **changes)
    # Helm can refuse, for example because `kubectl scale` has taken over the number of replicas.
    chart_release.apply(world.ctx.stack, release.api, values)
    world.revisions.append(release.values)
    release.values, release.shape = values, replace(release.shape, replicas=values.replicas)


def _change_values(world: World, change: str) -> None:
    edit, clue = _CHANGES[change]
    changes = edit(world.release.values)
    before = {name: getattr(world.release.values, name) for name in changes}

    def undo() -> None:
        # A later action can have replaced the setting.
        values = world.release.values
        apply_values(world, **{name: it for name, it in before.items() if getattr(values, name) == changes[name]})

    apply_values(world, **changes)
    if change in BAD_VALUES:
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
    world.revisions.append(release.values)
    release.values, release.shape = earlier, replace(release.shape, replicas=earlier.replicas)


def _scale(world: World, replicas: int) -> None:
    if replicas > world.release.values.replicas:
        apply_values(world, replicas=replicas)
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
    world.faults.append(Fault(f"the deleted {kind}", clue, partial(apply_values, world), False))
    world.kubectl("delete", *words)


def _replace_seal_key(world: World) -> None:
    name = f"{world.cluster.name}-seal"
    old = world.cluster.object("secrets", name)["data"]
    undo = partial(world.cluster.patch, "secrets", name, {"data": old})
    world.faults.append(Fault("the replaced seal key", rf"Secret {name} changed|failed to decrypt", undo))
    world.cluster.patch("secrets", name, {"stringData": {"key": secrets.token_hex(32)}})


def delete_pods(world: World, servers: list[int]) -> None:
    """Delete these servers' pods, and wait until they are gone."""
    names = {f"{world.cluster.name}-{it}" for it in servers}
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
        for ordinal, volume in zip(servers, volumes):
            for name in DATABASE_FILES:
                # Writing into the existing file keeps its owner.
                with open(world.volume_backups / str(ordinal) / name, "rb") as old, open(volume / name, "r+b") as file:
                    shutil.copyfileobj(old, file)
                    file.truncate()


def _lose_node(world: World, ordinal: int, returns: bool) -> None:
    cluster, undo = world.cluster, contextlib.ExitStack()
    label = f"explore.invalid/node-of-{volume_of(cluster, ordinal)}"
    (machine,) = (
        it["metadata"]["name"] for it in cluster.api.get(_NODES)["items"] if "dead" not in str(it["metadata"])
    )

    def set_label(node: str, value: str | None) -> None:
        cluster.api.merge(f"{_NODES}/{node}", {"metadata": {"labels": {label: value}}})

    def remove_pods() -> None:
        selector = f"--field-selector=spec.nodeName=dead-{ordinal}"
        world.kubectl("delete", "pods", selector, "--force", "--grace-period=0")

    if world.setup.local_volumes:
        # A volume's affinity cannot change, so the label moves between the nodes instead.
        term = {"matchExpressions": [{"key": label, "operator": "In", "values": ["here"]}]}
        affinity = {"nodeAffinity": {"required": {"nodeSelectorTerms": [term]}}}
        cluster.api.merge(f"{VOLUMES}/{volume_of(cluster, ordinal)}", {"spec": affinity})
        set_label(machine, None)
        undo.callback(set_label, machine, "here")
    undo.callback(remove_pods)
    world.faults.append(Fault(f"the lost node dead-{ordinal}", f"dead-{ordinal}", undo.close, returns))
    cluster.cordon(True)
    try:
        node = undo.enter_context(dead_node(cluster, ordinal, is_volume_local=False))
    finally:
        cluster.cordon(False)
    if world.setup.local_volumes:
        set_label(node, "here")
        if not returns:
            world.note_damage([ordinal])


def _lose_nodes(world: World, servers: list[int], returns: bool) -> None:
    # With OrderedReady, a pod is recreated only while the lower ones are Ready.
    for ordinal in reversed(servers):
        _lose_node(world, ordinal, returns)


def _cut(world: World, servers: list[int]) -> None:
    for ordinal in servers:
        clue = r"cannot reach|unreachable|cut off|does not replicate|cluster port|dial tcp"
        world.faults.append(Fault(f"cut connections of server {ordinal}", clue, isolate(world.cluster, ordinal)))


def _waivers(world: World) -> list[str]:
    waits = ["--wait-for-unseal"] if world.setup.shamir else []
    return [*waits, *(["--allow-downtime"] if world.cluster.shape.replicas < 3 else [])]


def _upgrade(world: World, to: str, kill: int | None) -> None:
    if world.is_chart:
        if world.release.values.update_strategy == "RollingUpdate":
            commands.change(world, ["pause", world.cluster.name, "-n", world.cluster.namespace])
        apply_values(world, image=image_of(to))
    snapshot = ["--accept-one-way", "--snapshot", f"upgrade-{time.monotonic_ns()}.snap"] if to == NEW else []
    commands.change(
        world, ["upgrade", "rolling", *commands.target(world), "--to", to, *_waivers(world), *snapshot], kill
    )


def _apply_template(world: World, kill: int | None) -> None:
    words = ["upgrade", "rolling", *commands.target(world), *_waivers(world)]
    result = commands.change(world, words, kill) if world.is_chart else {"exitCode": 0}
    # If every pod already has the template, the user restarts them instead.
    if result["exitCode"] == 0 and not result.get("run"):
        commands.change(world, [*words, "--restart"], kill)


def _restore(world: World, reinitialize: bool, kill: int | None) -> None:
    method = ["--reinitialize"] if reinitialize else []
    commands.change(world, ["restore", *commands.target(world), str(world.snapshot), *method], kill)


def _replace_member(world: World, servers: list[int], kill: int | None) -> None:
    commands.change(world, ["repair", "member", *commands.target(world), f"{world.cluster.name}-{servers[0]}"], kill)


def _migrate(world: World, kill: int | None) -> None:
    words = ["migrate", *commands.target(world)]
    for command in printed(commands.change(world, words))[:-1]:
        responder.run_printed(world, command)
    commands.change(world, words, kill)


_ACTIONS: dict[str, Callable[..., object]] = {
    "change-values": _change_values,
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
    "upgrade": _upgrade,
    "apply-template": _apply_template,
    "restore": _restore,
    "replace-member": _replace_member,
    "migrate": _migrate,
}


def perform(world: World, action: Action) -> None:
    """Perform any action but `respond`."""
    with world.releasing_claims():
        _ACTIONS[action["do"]](world, **{name: value for name, value in action.items() if name != "do"})
