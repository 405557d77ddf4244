"""Sets up the cluster of an episode with its clients, and removes it afterwards."""

import contextlib
import shutil
import time
from collections.abc import Iterator
from pathlib import Path

from fixture import ColouredStandIn, OperatorStandIn, build
from fixture.audit_collector import AuditCollector
from fixture.chart import build_chart
from fixture.cluster import OpenBaoCluster
from fixture.key_holder import KeyHolder
from fixture.outages import VOLUMES
from fixture.slow_link import slow_link
from fixture.transit import transit_seal
from fixture.waiting import until
from scenarios import process
from scenarios.base import NAME, NAMESPACE, PLAIN_ADMIN, image_of
from scenarios.printed_role import printed_role
from stack.scenarios_run import Context

from . import commands, ledger
from .episode import NEW, OLD, PATCH, Setup
from .world import World


def _cluster(ctx: Context, setup: Setup, seal: str) -> OpenBaoCluster:
    common = {
        "replicas": setup.replicas,
        "storage_class": "node-local" if setup.local_volumes and setup.nodes > 1 else None,
    }
    if setup.platform in ("operator", "blue-green"):
        cluster: OpenBaoCluster = build(
            ctx.stack, name=NAME, namespace=NAMESPACE, version=OLD, blue_green=setup.platform == "blue-green", **common
        )
        return cluster
    return build_chart(
        ctx.stack,
        NAME,
        NAMESPACE,
        OLD,
        standalone=setup.platform == "standalone",
        replicas=setup.replicas,
        storage_class=common["storage_class"],
        shamir=setup.seal == "shamir",
        seal=seal,
        tls=setup.tls,
        update_strategy=setup.update_strategy,
        policy=setup.pod_management,
        retry_join=(0, 1, 2) if setup.retry_join else (),
        anti_affinity=setup.anti_affinity,
        egress_ports=() if setup.network_policy else None,
        http_readiness=True,
    )


def _kubeconfigs(ctx: Context, setup: Setup, stack: contextlib.ExitStack) -> list[Path]:
    """Return the credentials for upgrades, and for all other commands."""
    configs = [ctx.stack.kubeconfig_for(PLAIN_ADMIN)] * 2
    if setup.printed_role:
        purpose = "bluegreen" if setup.platform == "blue-green" else "rolling"
        configs[0] = stack.enter_context(printed_role(ctx, "--for", purpose))
    if setup.round_trip_ms:
        return [stack.enter_context(slow_link(ctx.stack, it, setup.round_trip_ms))[1] for it in configs]
    return configs


@contextlib.contextmanager
def world_of(ctx: Context, setup: Setup, wrapper: Path | None) -> Iterator[World]:
    """Yield a healthy cluster that has some data, and backups of it."""
    ctx.stack.ensure_images(*map(image_of, (OLD, PATCH, NEW)))
    with contextlib.ExitStack() as stack:
        seal = stack.enter_context(transit_seal(ctx.stack, image_of(OLD))) if setup.seal == "transit" else ""
        cluster = _cluster(ctx, setup, seal)
        stack.callback(_remove, cluster)
        for_upgrades, for_others = _kubeconfigs(ctx, setup, stack)
        world = World(ctx, setup, cluster, stack.enter_context(AuditCollector()), for_upgrades, for_others, wrapper)
        stack.callback(shutil.rmtree, world.volume_backups, ignore_errors=True)
        stack.callback(world.undo_all)
        stack.callback(process.end_all)
        stack.callback(_describe, world)
        if setup.seal == "shamir":
            stack.enter_context(KeyHolder(cluster, after=1))
        if not world.is_chart:
            stack.enter_context((ColouredStandIn if cluster.shape.blue_green else OperatorStandIn)(cluster))
        cluster.admin("POST", f"sys/mounts/{ledger.MOUNT}", ledger.ENGINE)
        stack.enter_context(world.client)
        until(lambda: world.ledger.acknowledged() > 15, 60, "the first writes")
        if setup.platform in ("chart", "operator"):
            world.snapshot.unlink(missing_ok=True)
            commands.start(world, "snapshot", "save", *commands.target(world), str(world.snapshot)).finish()
            world.back_up_volumes()
            saved = time.monotonic()
            until(lambda: world.ledger.acknowledged(saved) > 2, 60, "writes that the backups lack")
        yield world


def _describe(world: World) -> None:
    with world.if_possible():
        (world.ctx.workdir / "cluster.txt").write_text(world.kubectl("get", "pods,pvc,endpoints,events", "-o", "wide"))


def _remove(cluster: OpenBaoCluster) -> None:
    cluster.delete()
    for volume in cluster.api.get(VOLUMES)["items"]:
        cluster.api.delete(f"{VOLUMES}/{volume['metadata']['name']}")
