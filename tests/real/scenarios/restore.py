"""Saving a snapshot, and restoring one by the printed steps."""

from pathlib import Path

from fixture import build, names
from fixture.cluster import OpenBaoCluster
from fixture.node import Node
from fixture.operated import build_operated
from fixture.waiting import until
from stack.operator import Operator
from stack.scenarios_run import Context

from .base import ON, Baoctl, Scenario, Stage, built, check, entry, upgrade, watched
from .chart import run_on, token
from .chart_case import Entry, pending
from .events import on
from .snapshots import FROM, TO, whole

_SECRET = {"text": "written before the upgrade"}


def _reader(cluster: OpenBaoCluster, capability: str) -> str:
    """Return a token whose policy has this capability on the secret."""
    policy = f'path "kv/data/kept" {{ capabilities = ["{capability}"] }}'
    cluster.admin("PUT", "sys/policies/acl/reader", {"policy": policy})
    return str(cluster.admin("POST", "auth/token/create", {"policies": ["reader"]}).body["auth"]["client_token"])


def _serves(node: Node, allowed: str, denied: str) -> bool:
    secret, refusal = (node.ask("GET", "kv/data/kept", token=it) for it in (allowed, denied))
    return bool(secret.status == 200 and secret.data["data"] == _SECRET and refusal.status == 403)


def _restore(older: OpenBaoCluster, file: Path, allowed: str, denied: str, as_user: tuple[str, ...] = ()) -> None:
    # The standbys cache this policy, which the snapshot replaces with one that denies the read.
    earlier = _reader(older, "read")
    older.wait()
    for node in older.nodes():
        node.ask("GET", "kv/data/kept", token=earlier)

    older.admin("POST", "sys/storage/raft/snapshot", file.read_bytes())
    until(lambda: any(it.leads() and _serves(it, allowed, denied) for it in older.nodes()), 120, "the leader serves")
    before = {node.uid for node in older.nodes()}
    older.stack.kubectl("delete", "pod", "-n", older.namespace, *older.shape.pods(), "--wait=false", *as_user)

    def all_serve() -> bool:
        nodes = [node for node in older.nodes() if node.uid not in before]
        return len(nodes) == 3 and all(node.ready and _serves(node, allowed, denied) for node in nodes)

    until(all_serve, 120, "every server serves the restored data and policies", every=0.5)


def restored(ctx: Context) -> Entry:
    """After an irreversible upgrade, the printed steps lead to the old data on every server."""
    cluster, _ = built(ctx, FROM, TO)
    cluster.admin("POST", "kv/data/kept", {"data": _SECRET})
    allowed, denied = cluster.token(), _reader(cluster, "deny")
    cluster.wait()
    file = ctx.workdir / "before.snap"
    with watched(ctx, cluster, TO) as beside:
        run = upgrade(ctx, TO, "--snapshot", file).finish()
    back = Baoctl(ctx, "upgrade", "rollback", *ON, "--yes").finish(expect=3)
    save, restore = [step["command"]["args"] for step in back.result["error"]["nextSteps"] if "command" in step]
    check(restore == ["operator", "raft", "snapshot", "restore", "FILE"], f"the restore is {restore}")
    now = ctx.workdir / "now.snap"
    saved = Baoctl(ctx, *(now if word == now.name else word for word in save)).finish()
    check(not (wrong := whole(now, saved.result["snapshot"])), f"the snapshot of step 1: {wrong}")

    older = build(ctx.stack, name="older", namespace="vault-older", version=FROM, seal=cluster)
    try:
        _restore(older, file, allowed, denied)
    finally:
        older.delete()
    return entry(FROM, TO, [run, back, saved], beside)


def beside_operator(ctx: Context) -> Entry:
    """The real operator accepts a repair of its first pod, and the new cluster of the printed steps."""
    cluster, _ = built(ctx, FROM, make=build_operated, namespace="vault-restored")
    if cluster.leader_ordinal() == 0:
        cluster.step_down()
    cluster.admin("POST", "kv/data/kept", {"data": _SECRET})
    allowed, denied = cluster.token(), _reader(cluster, "deny")
    file, on_cluster = ctx.workdir / "before.snap", (cluster.name, "-n", cluster.namespace)
    commands = (
        ("snapshot", "save", *on_cluster, file),
        ("repair", "member", *on_cluster, "prod-0", "--as-operator", "--yes"),
        ("restore", *on_cluster, file, "--as-operator", "--yes"),
    )
    runs = [Baoctl(ctx, *words, environment=token(cluster), output="json").finish() for words in commands]
    cluster.wait(seconds=10)
    check(all(_serves(node, allowed, denied) for node in cluster.nodes()), "a server lacks the data")
    until(lambda: cluster.status()["phase"] == "Running", 90, "the operator reports a running cluster")

    older = build_operated(ctx.stack, "older", "vault-older", FROM, seal=cluster)
    try:
        _restore(older, file, allowed, denied, ("--as", names.OPERATOR_USER))
    finally:
        older.delete()
    return entry(FROM, FROM, runs)


def saved(ctx: Context) -> Entry:
    """A chart cluster's snapshot is saved and verified, but not without consent to HTTP or during a run."""
    cluster = pending(ctx)
    cluster.place_leader(1)
    file = ctx.workdir / "prod.snap"
    name, *namespace = ON

    def save(*flags: str) -> Baoctl:
        return Baoctl(ctx, "snapshot", "save", name, file, *namespace, *flags, environment=token(cluster))

    save().finish(expect=2)
    check(not file.exists(), "a refused command left a file")
    first = save("--allow-plain-http").finish()
    check(not (wrong := whole(file, first.result["snapshot"])), f"the snapshot: {wrong}")
    verified = Baoctl(ctx, "snapshot", "verify", file).finish().result["snapshot"]
    check(not (wrong := whole(file, verified)), f"the verification: {wrong}")
    cluster.admin("POST", "kv/data/later", {"data": _SECRET})
    second = save("--allow-plain-http", "--force").finish()
    check(second.result["snapshot"]["index"] > verified["index"], "the file was not replaced")

    run = run_on(ctx, cluster, "upgrade", "rolling", "--yes")
    run.until(on("podDone"))
    save("--allow-plain-http", "--force").finish(expect=9)
    check(not whole(file, second.result["snapshot"]), "a refused command changed the file")
    run.finish()
    return entry(cluster.shape.version, FROM, [first, second, run])


SCENARIOS = [
    Scenario("restored", Stage.UNHEALTHY, "the printed restore steps, after an irreversible upgrade", restored),
    Scenario(
        "operator-restore",
        Stage.OPERATOR,
        "repairs and those steps beside the operator",
        beside_operator,
        operator=Operator.RELEASE,
    ),
    Scenario("snapshot-save", Stage.UNHEALTHY, "snapshot save and verify on a chart cluster", saved),
]
