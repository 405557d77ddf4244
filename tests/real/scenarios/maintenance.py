"""Planned maintenance under write load: nodes, scaling and auto-unseal."""

import contextlib
import json
import secrets
from collections.abc import Iterator
from dataclasses import dataclass, replace
from functools import partial

from fixture import KeyHolder
from fixture.chart import ChartCluster
from fixture.chart_values import Values
from fixture.outages import volume_of
from fixture.waiting import until
from stack.scenarios_run import Context

from .base import ON, Scenario, Stage, check, entry, image_of
from .chart_case import Entry, check_secret, installed
from .drill_case import NEWER, VERSION
from .maintenance_case import (
    NODES,
    SCALE,
    SEAL,
    UNHEALTHY,
    WORKLOAD,
    Maintainer,
    check_order,
    documented,
    section,
    steps_of,
    writing,
)
from .migrate_case import REFUSED, Command, Migration, suggested
from .repair_case import HALTED
from .rest import pod_uids
from .restarted import renewed
from .service_case import check_mentions, check_services, commands, serves_every_request

_SAFE, _UNSAFE = "is safe to drain", "do not drain"
_STEP_DOWN = "bao operator step-down"
_UPGRADE = ["baoctl", "upgrade", "rolling", *ON]


def _maintainer(ctx: Context, **values: object) -> tuple[Maintainer, ChartCluster]:
    cluster = installed(ctx, VERSION, VERSION, http_readiness=True, **values)
    return Maintainer(ctx, cluster), cluster


def _finished(user: Maintainer, writes: Entry, version: str = VERSION) -> Entry:
    user.check_healthy()
    check_secret(user.cluster)
    return entry(VERSION, version, replicas=user.cluster.values.replicas, exit_code=0, **writes)


def _node_of(cluster: ChartCluster, pod: str) -> str:
    return str(cluster.object("pods", pod)["spec"]["nodeName"])


@contextlib.contextmanager
def _cordoned(user: Maintainer, pod: str, verdict: str) -> Iterator[str]:
    """Cordon a pod's node during the block, and check what `status` says about draining it."""
    node = user.names["worker-1"] = _node_of(user.cluster, pod)
    user.run(documented(NODES, "cordon"))
    try:
        notes = user.baoctl(documented(NODES, "status"), (0, *UNHEALTHY)).result["assessment"].get("notes", ())
        check_mentions([it for it in notes if node in str(it)], verdict)
        yield node
    finally:
        user.ctx.stack.kubectl("uncordon", node)


def nodes(ctx: Context, is_local: bool) -> Entry:
    """The leader's node is drained. There is no spare node, so its server moves beside another one."""
    user, cluster = _maintainer(ctx, anti_affinity=False, storage_class="node-local" if is_local else None)
    placed = {it: _node_of(cluster, it) for it in cluster.shape.pods()}
    check(len(set(placed.values())) == 3 and cluster.leader() == "prod-0", f"{cluster.leader()} leads {placed}")
    volume, status, gate = volume_of(cluster, 0), documented(NODES, "status"), documented(NODES, "--check")
    with writing(cluster) as writes, _cordoned(user, "prod-0", _UNSAFE) as node:
        check_mentions(user.baoctl(status, output="human").stdout, _STEP_DOWN)
        user.run(_STEP_DOWN.split())
        until(lambda: _SAFE in user.baoctl(status, output="human").stdout, 30, f"{node} {_SAFE}", every=2)
        check(_STEP_DOWN not in user.baoctl(status, output="human").stdout, "status advises a second step-down")
        user.run(documented(NODES, "drain"))
        if is_local:
            with _cordoned(user, "prod-1", _UNSAFE):
                user.baoctl(gate, UNHEALTHY)
            user.run(documented(NODES, "--new-volume"))
        until(lambda: user.baoctl(gate), 90, "status --check passes", every=2)
        check(_node_of(cluster, "prod-0") != node, f"prod-0 is still on {node}")
        check((volume_of(cluster, 0) != volume) == is_local, f"{volume} became {volume_of(cluster, 0)}")
        # This node now has two of the three voters.
        with _cordoned(user, "prod-0", _UNSAFE):
            cluster.wait(30)
    return _finished(user, writes)


def grow(ctx: Context) -> Entry:
    """The stack has no driver that resizes a volume, so this shows only the changes of the objects."""
    user, cluster = _maintainer(ctx, replicas=1)
    heading, pods = "Grow the volumes", pod_uids(cluster)
    claim = partial(cluster.object, "persistentvolumeclaims", "data-prod-0")
    expandable = '{"allowVolumeExpansion":true}'
    ctx.stack.kubectl("patch", "storageclass", claim()["spec"]["storageClassName"], "-p", expandable)
    with writing(cluster) as writes:
        user.run(documented(heading, "pvc"))
        user.edit(volume_size="20Gi")
        check_mentions(user.preflight(SCALE, REFUSED)["findings"], "expand its claim")
        user.run(documented(heading, "--cascade=orphan"), documented(heading, "helm"))
        user.baoctl([*_UPGRADE, "--unattended"])
    (template,) = cluster.object("statefulsets", "prod")["spec"]["volumeClaimTemplates"]
    sizes = {it["spec"]["resources"]["requests"]["storage"] for it in (template, claim())}
    check(sizes == {"20Gi"} and pod_uids(cluster) == pods, f"the sizes are {sizes}, or the server has restarted")
    return _finished(user, writes)


def _check_remaining(user: Maintainer, remaining: list[Command]) -> bool:
    """Check that a repeated preflight prints the remaining steps, and reports no outage."""
    result = user.preflight(SCALE, 0 if remaining[0][0] == "helm" else REFUSED)
    steps = [it for it in steps_of(result, WORKLOAD) if "snapshot" not in it]
    check(steps == remaining and "repair quorum" not in str(result), f"the steps are {steps}, not {remaining}")
    return True


def _scale_down(user: Maintainer, replicas: int, *removals: str) -> None:
    """Follow the printed steps. Until the last one has deleted the claims, a scale-up must be refused."""
    cluster, before = user.cluster, user.cluster.values.replicas
    departing = cluster.shape.pods()[replicas:]
    user.edit(replicas=replicas)
    steps = [it for it in steps_of(user.preflight(SCALE, REFUSED), WORKLOAD) if "status" not in it]
    check_order(steps, "snapshot save", *removals, "helm upgrade", "delete pvc")
    for number, step in enumerate(steps[:-1]):
        user.run(step)
        if "remove-peer" in step or "step-down" in step:
            until(partial(_check_remaining, user, steps[number + 1 :]), 30, "preflight keeps its steps", every=2)
            status = user.baoctl(["baoctl", "status", *ON], (0, *UNHEALTHY)).result
            removed = [it["nextSteps"][0] for it in status["assessment"]["problems"] if it["id"] == "removed"]
            check(removed and all("preflight -f" in str(it) for it in removed), f"status advises {removed}")
    cluster.until_gone(departing, 90)
    for service in ("prod", "prod-active"):
        until(partial(serves_every_request, cluster, service), 30, f"{service} serves its clients", every=1)

    user.edit(replicas=before)
    failed = [it for it in user.preflight(SCALE, REFUSED)["findings"] if it["verdict"] == "fail"]
    check_mentions(failed, *(f"data-{it}" for it in departing))
    user.run(steps[-1])
    claims = [it["metadata"]["name"] for it in cluster.api.get(cluster.shape.path("persistentvolumeclaims"))["items"]]
    check(claims == [f"data-{it}" for it in cluster.shape.pods()], f"the claims are {claims}")


def scale(ctx: Context, leader: int) -> Entry:
    """One Shamir server without `retry_join` becomes three, and then one again while this ordinal leads."""
    user, cluster = _maintainer(ctx, replicas=1, shamir=True)
    with writing(cluster) as writes:
        user.edit(replicas=3)
        check_order(user.scale_up(), "repair member prod-1", "repair member prod-2")
        cluster.place_leader(leader)
        cluster.settle()
        first, last = (f"remove-peer {cluster.server_id(f'prod-{it}')}" for it in ((2, 1) if leader == 1 else (1, 2)))
        _scale_down(user, 1, first, *(["step-down"] if leader else []), last)
    return _finished(user, writes)


def scale_five(ctx: Context) -> Entry:
    """Three Shamir servers with `retry_join` become five, and then three again."""
    user, cluster = _maintainer(ctx, shamir=True, retry_join=(0,))
    with writing(cluster) as writes:
        user.edit(replicas=5)
        check_order(user.scale_up(), "unseal prod-3", "unseal prod-4")
        shown = "".join(it.read_text() for it in ctx.workdir.glob("*-status*.stdout"))
        check('"sealed, not a member"' in shown and '"removed from Raft"' not in shown, "a new server shows as removed")
        _scale_down(user, 3, "remove-peer", "remove-peer")
    return _finished(user, writes)


def seal(ctx: Context) -> Entry:
    """Three servers move to auto-unseal. The earlier snapshot then brings back the Shamir seal and the old data."""
    user, cluster = _maintainer(ctx, shamir=True)
    with writing(cluster) as writes:
        user.edit(shamir=False)
        steps = user.migrate_seal()
    standbys = [f"{action} {pod}" for pod in ("prod-2", "prod-1") for action in ("delete", "unseal -migrate")]
    check_order(steps, "snapshot save", "helm upgrade", *standbys, "step-down", "delete prod-0")

    later = "kv/data/after-migration"
    cluster.admin("POST", later, {"data": {}})
    (snapshot,) = ctx.workdir.glob("*.snap")
    user.names["prod.snap"] = snapshot.name
    user.edit(shamir=True)
    user.run(documented(SEAL, "upgrade"), documented(SEAL, "restore"))
    user.check_seal("shamir")
    codes = [it.ask("GET", later, token=cluster.token()).status for it in cluster.nodes()]
    check(codes == [404] * 3, f"a secret that the snapshot lacks gets the responses {codes}")
    return _finished(user, writes)


def seal_reverted(ctx: Context) -> Entry:
    """The lower standby gets the new seal first, so the higher one could not return from a restart."""
    user, cluster = _maintainer(ctx, shamir=True)
    apply, status = documented(SEAL, "upgrade"), documented(SEAL, "status")
    with writing(cluster) as writes:
        user.edit(shamir=False)
        user.run(apply, ["kubectl", "-n", cluster.namespace, "delete", "pod", "prod-1"])
        user.run(user.next_remedy(status, 0))
        advice = partial(user.baoctl, status, (0, *UNHEALTHY), "human")
        until(lambda: "Do not restart prod-2" in advice().stdout, 30, "status keeps prod-2", every=2)
        user.edit(shamir=True)
        user.run(apply)
        check_order(user.follow(status, 0), "delete prod-1", "unseal prod-1")
    user.check_seal("shamir")
    return _finished(user, writes)


@dataclass(frozen=True)
class _DocumentedValues(Values):
    raft_config: str = ""

    def config(self) -> str:
        return (self.raft_config + self.seal).strip()


def _documented_values(ctx: Context, old: Values, stanza: str) -> Values:
    """Return the page's values for a migrated server, with this seal and a local image."""
    text = section(SCALE).split("```yaml\n")[1].split("```")[0]
    # kubectl converts the YAML to JSON.
    convert = ("patch", "--local", "-f", "-", "--type=merge", "-p", text, "-o", "json")
    empty = json.dumps({"apiVersion": "baoctl.invalid/v1", "kind": "Values", "metadata": {"name": "page"}})
    server = json.loads(ctx.stack.kubectl(*convert, input=empty).stdout)["server"]
    return _DocumentedValues(
        old.name,
        old.namespace,
        old.image,
        tls=False,
        seal=stanza,
        replicas=server["ha"]["replicas"],
        raft_config=server["ha"]["raft"]["config"],
        init_containers=tuple({**it, "image": old.image} for it in server["extraInitContainers"]),
    )


def journey(ctx: Context) -> Entry:
    """A default release moves to Raft, auto-unseal and three servers, and is then upgraded without a key."""
    case = Migration(ctx)
    single = case.cluster
    user = Maintainer(ctx, single)
    stanza = f'\nseal "static" {{\n  current_key = "{secrets.token_hex(32)}"\n  current_key_id = "1"\n}}\n'
    # Each of the two migrations stops the only server.
    with writing(single, longest_gap_seconds=180) as writes:
        with KeyHolder(single):
            case.complete([suggested(case.status(), "migrate")])
        single.wait(60)
        user.edit(shamir=False, standalone_config=single.values.config() + stanza)
        check_order(user.migrate_seal(), "snapshot save", "helm upgrade", "delete prod-0", "unseal -migrate")

        # Unlike `single`, this object looks for the leader, and has no unseal keys.
        cluster = user.cluster = ChartCluster(ctx.stack, single.api, single.shape, single.ca, single.secrets())
        cluster.values = single.values
        cluster.use_token(single.token())
        user.values = _documented_values(ctx, single.values, stanza)
        user.values = replace(user.values, ingress_to_active=True)
        check_mentions(user.preflight(SCALE, REFUSED)["error"], "Set activeService to false")
        user.values = replace(user.values, ingress_to_active=False)
        with writing(cluster):
            check_order(user.scale_up()[-1:], "step-down")
            check_services(cluster)
            user.run(_UPGRADE)
            user.edit(ingress_to_active=True)
            user.preflight(SCALE, 0)
            cluster.helm_upgrade(image_of(NEWER))
            user.run([*_UPGRADE, "--accept-one-way", "--snapshot", "before-upgrade.snap"])
    with contextlib.closing(cluster):
        check(list(cluster.versions().values()) == [NEWER] * 3, f"the servers run {cluster.versions()}")
        return _finished(user, writes, NEWER)


def _listener(requires_proxy: bool) -> str:
    return f"""listener "tcp" {{
  address = "[::]:8200"
  cluster_address = "[::]:8201"
  tls_disable = true
  x_forwarded_for_authorized_addrs = "127.0.0.1/32"
  x_forwarded_for_reject_not_present = "{json.dumps(requires_proxy)}"
}}
"""


def corrected_config(ctx: Context) -> Entry:
    """The user insists on a listener that rejects the readiness probe. The correction changes only the ConfigMap."""
    user, cluster = _maintainer(ctx, policy="Parallel")
    before = pod_uids(cluster)
    cluster.helm_upgrade(listeners=_listener(requires_proxy=True))
    with writing(cluster) as writes:
        restart = [*_UPGRADE, "--restart", "--no-trial", "--start-timeout", "30s"]
        check_mentions(user.baoctl(restart, REFUSED).result["error"], "X-Forwarded-For")
        user.baoctl([*restart, "--ignore-check", "config.changes"], HALTED)
        (stuck,) = (it for it in cluster.nodes() if it.uid != before[it.name])
        (container,) = cluster.object("pods", stuck.name)["status"]["containerStatuses"]
        check("running" in container["state"] and not stuck.ready, f"the new container is {container}")
        halted = pod_uids(cluster)
        cluster.helm_upgrade(listeners=_listener(requires_proxy=False))
        user.run(["baoctl", "resume", *ON, "--start-timeout", "90s"])
    renewed(halted, cluster)
    return _finished(user, writes)


def corrected_crash(ctx: Context, version: str) -> Entry:
    """The only server exits with an error that baoctl does not know. The corrected values have `version`."""
    cluster = installed(ctx, VERSION, NEWER, replicas=1)
    user, resume = Maintainer(ctx, cluster), ["baoctl", "resume", *ON]
    cluster.helm_upgrade(image_of(NEWER), environment=(("BAO_UI", "maybe"),))
    user.baoctl([*_UPGRADE, "--no-trial", "--allow-downtime", "--accept-one-way", "--snapshot", "s.snap"], UNHEALTHY)
    cluster.helm_upgrade(image_of(version), environment=())
    if version == VERSION:
        steps = commands(user.baoctl(resume, UNHEALTHY).result["halt"])[:2]
        check_order(steps, "delete prod-0", "resume")
        user.run(*steps)
    else:
        user.run(resume)
    check(cluster.versions() == {"prod-0": version}, f"the server runs {cluster.versions()}")
    return _finished(user, {}, version)


SCENARIOS = [
    Scenario(
        "corrected-crash",
        Stage.MAINTENANCE,
        "resume replaces a crashing server",
        partial(corrected_crash, version=NEWER),
    ),
    Scenario(
        "corrected-crash-back", Stage.MAINTENANCE, "the same, as a rollback", partial(corrected_crash, version=VERSION)
    ),
    Scenario(
        "maintenance-seal-reverted", Stage.MAINTENANCE, "a seal migration in the wrong order is reverted", seal_reverted
    ),
    Scenario(
        "maintenance-journey", Stage.MAINTENANCE, "a default release gets Raft, auto-unseal and three servers", journey
    ),
    Scenario(
        "maintenance-seal", Stage.MAINTENANCE, "a move to auto-unseal, and a restore of the earlier snapshot", seal
    ),
    *(
        Scenario(
            f"maintenance-scale-{it}",
            Stage.MAINTENANCE,
            f"one Shamir server becomes three, and then one while prod-{it} leads",
            partial(scale, leader=it),
        )
        for it in range(3)
    ),
    Scenario(
        "maintenance-scale-five", Stage.MAINTENANCE, "three Shamir servers become five, and then three", scale_five
    ),
    Scenario(
        "maintenance-corrected-config",
        Stage.MAINTENANCE,
        "resume replaces a pod with an old ConfigMap",
        corrected_config,
    ),
    Scenario("maintenance-grow", Stage.MAINTENANCE, "a volume grows without a restart", grow),
    Scenario(
        "maintenance-nodes", Stage.MAINTENANCE, "a drain with a network volume", partial(nodes, is_local=False), nodes=3
    ),
    Scenario(
        "maintenance-nodes-local",
        Stage.MAINTENANCE,
        "a drain with a local volume",
        partial(nodes, is_local=True),
        nodes=3,
    ),
]
