"""Saving a snapshot, and restoring one by the manual's steps."""

import subprocess
from pathlib import Path

from fixture.cluster import OpenBaoCluster
from fixture.node import Node
from fixture.operated import OperatedCluster, build_operated
from stack import images
from stack.operator import Operator
from stack.scenarios_run import Context

from .base import ON, Baoctl, Scenario, Stage, check, entry
from .chart import run_on, token
from .chart_case import Entry, pending
from .dialogue import commands
from .events import on
from .operator_case import check_version, operated_cluster, writing
from .page_reader import blocks, reading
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


def way_back(ctx: Context) -> Entry:
    """After an irreversible upgrade, the manual's steps lead to the old data and to an operator that works."""
    (restore,) = blocks("snapshots", "Restore a snapshot into a new cluster")
    cluster = operated_cluster(ctx, FROM, TO)
    cluster.admin("POST", "kv/data/kept", {"data": _SECRET})
    allowed, denied = cluster.token(), _reader(cluster, "deny")
    with reading(ctx, cluster) as reader:
        reader.administer(blocks("rolling", "With the operator")[0])
        with writing(ctx, cluster) as beside:
            reader.run(f"baoctl upgrade rolling -n vault --to {TO} --accept-one-way --snapshot prod.snap --yes")
            check_version(cluster, TO)
        cluster.admin("POST", "kv/data/kept", {"data": {"text": "written after the upgrade"}})
        refusal = reader.run("baoctl upgrade rollback -n vault", expect=3)
        check("baoctl restore NEW" in refusal, f"the refusal does not print the way back: {refusal}")
        reader.run("baoctl snapshot save now.snap -n vault")

        restored = build_operated(ctx.stack, "restored", cluster.namespace, FROM, seal=cluster)
        # The standbys cache this policy, which the snapshot replaces with one that denies the read.
        earlier = _reader(restored, "read")
        for node in restored.wait().nodes():
            node.ask("GET", "kv/data/kept", token=earlier)
        role = "baoctl rbac restored -n vault --for repair --subject group:openbao-upgraders"
        reader.administer(f"{role} | kubectl apply -f -")
        printed = reader.start(restore).finish()
        restored.use_token(allowed)
        _paste_bao_commands(restored, printed, reader.folder)
    check(all(_serves(node, allowed, denied) for node in restored.nodes()), "a server lacks the data or the policy")
    check_version(restored, FROM)
    return entry(FROM, FROM, [], beside, exit_code=0)


def _paste_bao_commands(cluster: OperatedCluster, printed: str, folder: Path) -> None:
    images.extract_bao(FROM, folder / "bao")
    leader = cluster.node(cluster.leader_ordinal())
    environment = {
        "BAO_ADDR": f"https://{leader.address}:{leader.port}",
        "BAO_TLS_SERVER_NAME": leader.host,
        "BAO_CACERT_BYTES": cluster.ca,
        "BAO_TOKEN": cluster.token(),
        "HOME": str(folder),
    }
    writes = [it for it in commands(printed, "bao") if it[1] == "write"]
    check(writes, f"the restore has printed no bao write: {printed}")
    for _, *arguments in writes:
        subprocess.run([folder / "bao", *arguments], env=environment, check=True, timeout=60)


def beside_operator(ctx: Context) -> Entry:
    """The real operator accepts a repair of its first pod, and a restore in place."""
    cluster = operated_cluster(ctx, FROM)
    if cluster.leader_ordinal() == 0:
        cluster.step_down()
    cluster.admin("POST", "kv/data/kept", {"data": _SECRET})
    allowed, denied = cluster.token(), _reader(cluster, "deny")
    file, on_cluster = ctx.workdir / "before.snap", (cluster.name, "-n", cluster.namespace)
    lines = (
        ("snapshot", "save", *on_cluster, file),
        ("repair", "member", *on_cluster, "prod-0", "--yes"),
        ("restore", *on_cluster, file, "--yes"),
    )
    runs = [Baoctl(ctx, *words, environment=token(cluster), output="json").finish() for words in lines]
    cluster.wait(seconds=10)
    check(all(_serves(node, allowed, denied) for node in cluster.nodes()), "a server lacks the data")
    return entry(FROM, FROM, runs)


def saved(ctx: Context) -> Entry:
    """A chart cluster's snapshot is saved and verified, but not directly over HTTP or during a run."""
    cluster = pending(ctx)
    cluster.place_leader(1)
    file = ctx.workdir / "prod.snap"
    name, *namespace = ON

    def save(*flags: str) -> Baoctl:
        return Baoctl(ctx, "snapshot", "save", name, file, *namespace, *flags, environment=token(cluster))

    save("--connect", "direct").finish(expect=2)
    check(not file.exists(), "a refused command left a file")
    first = save().finish()
    check(not (wrong := whole(file, first.result["snapshot"])), f"the snapshot: {wrong}")
    verified = Baoctl(ctx, "snapshot", "verify", file).finish().result["snapshot"]
    check(not (wrong := whole(file, verified)), f"the verification: {wrong}")
    cluster.admin("POST", "kv/data/later", {"data": _SECRET})
    second = save("--force").finish()
    check(second.result["snapshot"]["index"] > verified["index"], "the file was not replaced")

    run = run_on(ctx, cluster, "upgrade", "rolling", "--yes")
    run.until(on("podDone"))
    save("--force").finish(expect=9)
    check(not whole(file, second.result["snapshot"]), "a refused command changed the file")
    run.finish()
    return entry(cluster.shape.version, FROM, [first, second, run])


SCENARIOS = [
    Scenario(
        "operator-way-back", Stage.OPERATOR, "the manual's way back from 2.7", way_back, operator=Operator.RELEASE
    ),
    Scenario(
        "operator-restore",
        Stage.OPERATOR,
        "a repair, and a restore in place",
        beside_operator,
        operator=Operator.RELEASE,
    ),
    Scenario("snapshot-save", Stage.UNHEALTHY, "snapshot save and verify on a chart cluster", saved),
]
