"""Upgrades beside the stand-in for operator 0.6 and 0.7, under its admission policies."""

import time
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import Any

from fixture import OpenBaoCluster, config, failed_upgrade, manifests, names, policies, policy_table, resource
from fixture.shape import Shape, digest
from fixture.waiting import until
from stack.scenarios_run import Context

from . import allowed, blue_green
from .base import (
    ON,
    PLAIN_ADMIN,
    Audit,
    Baoctl,
    Before,
    Beside,
    Scenario,
    Stage,
    built,
    check,
    consent,
    entry,
    resume,
    upgrade,
    watched,
)
from .events import on
from .locked import marks
from .printed_role import USER, printed_role
from .rest import pod_uids
from .rights import denied
from .snapshots import whole

FROM, TO = "2.6.2", "2.7.2"
AS_OPERATOR = f"--as-operator={names.OPERATOR_NAMESPACE}/{names.OPERATOR_ACCOUNT}"
OVERRIDE = "--maintenance-override"
# Long enough for several passes of the stand-in, and for Kubernetes to act on them.
_QUIET_SECONDS = 3
# Kubernetes deletes claims asynchronously, after their pods.
_GARBAGE_COLLECTION_SECONDS = 15
_OWNED = ("statefulsets", "configmaps", "services", "serviceaccounts", "jobs")


def rolling(ctx: Context, operator: str) -> dict[str, Any]:
    """The operator renders a new configuration for 2.7, but has nothing to roll out after exit 0."""
    cluster, _ = built(ctx, FROM, TO, shape=operator)
    with restricted(ctx, cluster, AS_OPERATOR) as kubeconfig, watched(ctx, cluster, TO) as beside:
        beside.audit = Audit(ctx.stack, USER)
        file = ctx.workdir / "prod.snap"
        run = upgrade(ctx, TO, "--snapshot", file, AS_OPERATOR, kubeconfig=kubeconfig).finish()
        _check_nothing_pending(cluster, beside, cluster.shape.of(TO))
    check(not (wrong := whole(file, run.saw(on("snapshotVerified")).body["snapshot"])), f"the snapshot: {wrong}")
    check_one_login(cluster)
    _check_migratable(cluster)
    return entry(FROM, TO, [run], beside, denied=denied(beside.audit))


def rolling_before_0_6(ctx: Context) -> dict[str, Any]:
    """Operators 0.4 and 0.5 already require permissions on what the spec names, and mark their objects."""
    cluster, _ = built(ctx, FROM, TO, shape="since0.4", read_replicas=0)
    with restricted(ctx, cluster, AS_OPERATOR) as kubeconfig, watched(ctx, cluster, TO) as beside:
        beside.audit = Audit(ctx.stack, USER)
        run = upgrade(ctx, TO, AS_OPERATOR, kubeconfig=kubeconfig).finish()
    _check_migratable(cluster)
    return entry(FROM, TO, [run], beside, denied=denied(beside.audit))


def rollback(ctx: Context) -> dict[str, Any]:
    """Admission denies a lower spec.version while the status records progress. Only the new group is served."""
    cluster, _ = built(ctx, FROM, TO, shape="0.7", old_group=False)
    with restricted(ctx, cluster, AS_OPERATOR) as kubeconfig, watched(ctx, cluster, FROM) as beside:
        beside.audit = Audit(ctx.stack, USER)
        first = upgrade(ctx, TO, "--until-point-of-no-return", AS_OPERATOR, kubeconfig=kubeconfig).finish(expect=7)
        versions = sorted(cluster.versions().values())
        check(versions == [FROM, TO, TO], f"the run stopped with the versions {versions}")
        last = Baoctl(ctx, "upgrade", "rollback", *ON, "--yes", AS_OPERATOR, kubeconfig=kubeconfig).finish()
        _check_nothing_pending(cluster, beside, cluster.shape)
    return entry(FROM, FROM, [first, last], beside, denied=denied(beside.audit))


def take_over(ctx: Context, operator: str = "0.7") -> dict[str, Any]:
    """The operator has already rendered the new template, so only the last pod is replaced."""
    cluster, _ = built(ctx, FROM, TO, shape=operator)
    before = Before(cluster)
    allowed.owner(before, failed_upgrade.EDITOR)
    failed_upgrade.make(cluster, TO)
    stood = pod_uids(cluster)
    with restricted(ctx, cluster, AS_OPERATOR) as kubeconfig, watched(ctx, cluster, TO) as beside:
        beside.audit = Audit(ctx.stack, USER)
        # The ServiceAccount and its Role are newer than `before`.
        allowed.found_later(before, cluster)
        beside.before = before
        until(lambda: cluster.resource()["status"]["phase"] == "Failed", 20, "the operator reports the failure")
        run = resume(ctx, "--take-over", *consent(TO), AS_OPERATOR, kubeconfig=kubeconfig).finish()
        _check_nothing_pending(cluster, beside, cluster.shape.of(TO))
    replaced = [pod for pod, uid in pod_uids(cluster).items() if stood[pod] != uid]
    check(replaced == cluster.shape.pods()[:1], f"the take-over replaced {replaced}")
    return entry(FROM, TO, [run], beside, leader_ordinal=0, denied=denied(beside.audit))


def blue_and_green(ctx: Context, flag: str, operator: str = "0.7") -> dict[str, Any]:
    """Green is created under the lock, and blue's claims survive the retention policy whenScaled: Delete."""
    colours, _ = blue_green.two(ctx, (FROM, TO), shape=operator)
    cluster, claims = colours.cluster, colours.claims(colours.blue)
    role = ("--for", "bluegreen", flag)
    with restricted(ctx, cluster, *role) as kubeconfig, blue_green.watched(ctx, colours, colours.green, 1) as beside:
        beside.audit = Audit(ctx.stack, USER)
        run = blue_green.upgrade(ctx, TO, "--soak", "1s", flag, kubeconfig=kubeconfig).finish()
        cluster.shape = colours.green
        _check_nothing_pending(cluster, beside, colours.green)
        time.sleep(_GARBAGE_COLLECTION_SECONDS - _QUIET_SECONDS)
    for name, uid in claims.items():
        metadata = (cluster.object("persistentvolumeclaims", name) or {}).get("metadata", {})
        check(metadata.get("uid") == uid and "deletionTimestamp" not in metadata, f"blue's claim {name} was deleted")
    check_one_login(cluster)
    if flag != OVERRIDE:
        _check_migratable(cluster)
    return blue_green.told(colours, (FROM, TO), [run], beside, denied=denied(beside.audit))


def after_switch(ctx: Context) -> dict[str, Any]:
    """After a switch from rolling upgrades, blue has no revision. An abort returns to it, and a second run ends it."""
    colours, _ = blue_green.two(ctx, (FROM, TO), shape="0.7", controller_revision="")
    cluster, blue = colours.cluster, colours.blue
    blue.controller_revision = cluster.object("statefulsets", blue.name)["status"]["currentRevision"]
    idle = {"phase": "Idle", "blueControllerRevision": blue.controller_revision, "blueImage": blue.image}
    resource.apply_status(cluster.api, blue, names.ADMINOPS, {**resource.adminops_part(blue), "blueGreen": idle})
    operator = cluster.api.acting_as(names.OPERATOR_USER, names.OPERATOR_GROUPS)
    for plural, body in manifests.services(blue):
        operator.apply(blue.path(plural, body["metadata"]["name"]), body, names.OBJECTS)
    pods, runs = pod_uids(cluster), []
    with blue_green.watched(ctx, colours, colours.green, 1) as beside:
        runs.append(blue_green.upgrade(ctx, TO, "--until", "ready", AS_OPERATOR).finish(expect=7))
        check(colours.endpoints() == blue.pods(), f"before the cutover, the Service has {colours.endpoints()}")
        runs.append(Baoctl(ctx, "upgrade", "abort", *ON, "--yes", AS_OPERATOR).finish())
        status = cluster.resource()["status"]["blueGreen"]
        check(idle.items() <= status.items() and "blueRevision" not in status, f"the abort left {status}")
        check(pod_uids(cluster) == pods, f"the abort left the pods {pod_uids(cluster)}")
        runs.append(blue_green.upgrade(ctx, TO, "--soak", "1s", AS_OPERATOR).finish())
        cluster.shape = colours.green
        _check_nothing_pending(cluster, beside, colours.green)
    return blue_green.told(colours, (FROM, TO), runs, beside)


def migration(ctx: Context) -> dict[str, Any]:
    """Between `migrate` and `commit`, a change to the old object stops the migration."""
    cluster, _ = built(ctx, FROM, shape="0.7", replicas=1, performance_multiplier=1)
    with restricted(ctx, cluster, "--for", "pause") as kubeconfig:
        old = {**resource.cluster(cluster.shape), "apiVersion": f"{names.OLD_GROUP}/v1alpha1"}
        source = cluster.api.create(names.path("openbaoclusters", cluster.namespace), old)["metadata"]["uid"]
        annotations = {f"migration.{names.NEW_GROUP}/source-uid": source}
        cluster.patch("openbaoclusters", cluster.name, {"metadata": {"annotations": annotations}})
        admin = ctx.stack.kubeconfig_for(PLAIN_ADMIN)
        runs = []
        for user, identity, flags in (
            (PLAIN_ADMIN, admin, ()),
            (PLAIN_ADMIN, admin, ("--api-group", names.OLD_GROUP)),
            (USER, kubeconfig, ()),
        ):
            audit = Audit(ctx.stack, user)
            run = Baoctl(ctx, "pause", *ON, *flags, kubeconfig=identity, output="json").finish(tuple(range(256)))
            what = " ".join(["pause", *flags, "as", user])
            check(not (changes := audit.changes()), f"{what} wrote: {changes}")
            check(run.exit_code != 0, f"{what} reported success")
            check("migrat" in run.stdout.lower(), f"{what} does not mention the migration: {run.stdout}{run.stderr}")
            runs.append(run)
    return entry(FROM, FROM, runs, replicas=1)


def admission(ctx: Context, operator: str) -> dict[str, Any]:
    """Check the fixture itself: each admission rule denies and admits what it should."""
    cluster, _ = built(ctx, FROM, shape=operator, replicas=1, performance_multiplier=1)
    with policies.enforced(cluster):
        rows, wrong = policy_table.verify(cluster)
    check(not wrong, "; ".join(wrong))
    return entry(FROM, FROM, replicas=1, rows=rows)


@contextmanager
def restricted(ctx: Context, cluster: OpenBaoCluster, *rbac_flags: str) -> Iterator[Path]:
    """Enforce the admission policies, and yield a kubeconfig with the printed Role."""
    with policies.enforced(cluster), printed_role(ctx, *rbac_flags) as kubeconfig:
        yield kubeconfig
    check(not (left := marks(cluster)), f"annotations were left behind: {left}")


def check_one_login(cluster: OpenBaoCluster) -> None:
    """The role's tokens cannot revoke themselves, so each login of baoctl is still listed."""
    policies_of_tokens = []
    for accessor in cluster.admin("GET", "auth/token/accessors?list=true").data["keys"]:
        leader = cluster.node(cluster.leader_ordinal())
        # A wrapping token may have expired since the list was read.
        answer = leader.ask("POST", "auth/token/lookup-accessor", {"accessor": accessor}, cluster.token())
        if answer.status == 200 and names.UPGRADE_ROLE in answer.data["policies"]:
            policies_of_tokens.append(answer.data["policies"])
    check(policies_of_tokens == [[names.UPGRADE_ROLE]], f"the role's tokens have the policies {policies_of_tokens}")


def _check_nothing_pending(cluster: OpenBaoCluster, beside: Beside, shape: Shape) -> None:
    """Let the operator reconcile after baoctl has exited, and check that it replaces no pod."""
    at_exit = pod_uids(cluster)

    def rendered() -> bool:
        annotations = cluster.object("statefulsets", shape.set_name)["metadata"]["annotations"]
        return annotations[names.GENERATION] == str(cluster.resource()["metadata"]["generation"])

    until(lambda: rendered() or beside.operator.problems, 30, "the operator renders the current generation")
    time.sleep(_QUIET_SECONDS)
    check(not beside.operator.problems, f"the operator failed: {beside.operator.problems[:3]}")
    check(not beside.operator.hazards, f"the operator {beside.operator.hazards[:3]}")
    leaving = [server.name for server in cluster.nodes() if server.leaving]
    check(pod_uids(cluster) == at_exit and not leaving, "a pod was replaced after baoctl exited")
    if shape.blue_green:
        # Green's pods keep the configuration that they joined with, and OnDelete leaves them alone.
        return
    wanted = digest(config.server(shape))
    for pod in shape.pods():
        found = cluster.object("pods", pod)["metadata"]["annotations"][names.CONFIG_HASH]
        check(found == wanted, f"{pod} does not have the operator's current {names.CONFIG_HASH}")


def _check_migratable(cluster: OpenBaoCluster) -> None:
    """An object that the cluster owns blocks the migration to 0.7 unless it has the owner-uid annotation."""
    uid = cluster.shape.uid
    for plural in _OWNED:
        for item in cluster.api.get(cluster.shape.path(plural))["items"]:
            metadata = item["metadata"]
            if any(owner["uid"] == uid for owner in metadata.get("ownerReferences", ())):
                marked = metadata.get("annotations", {}).get(names.OWNER_UID) == uid
                check(marked, f"{plural}/{metadata['name']} lacks {names.OWNER_UID}")


SCENARIOS = [
    Scenario("kubebao-rolling", Stage.KUBEBAO, "operator 0.7: no rollout is left", partial(rolling, operator="0.7")),
    Scenario(
        "kubebao-0.6-rolling",
        Stage.KUBEBAO,
        "operator 0.6: 2.6 to 2.7 leaves no rollout",
        partial(rolling, operator="0.6"),
    ),
    Scenario(
        "kubebao-0.5-rolling", Stage.KUBEBAO, "operator 0.4 and 0.5: the printed Role is enough", rolling_before_0_6
    ),
    Scenario("kubebao-rollback", Stage.KUBEBAO, "operator 0.7: rollback from the point of no return", rollback),
    Scenario("kubebao-take-over", Stage.KUBEBAO, "operator 0.7: take over its failed upgrade", take_over),
    Scenario(
        "kubebao-bg",
        Stage.KUBEBAO,
        "operator 0.7: blue/green with bare --as-operator",
        partial(blue_and_green, flag="--as-operator"),
    ),
    Scenario(
        "kubebao-bg-override",
        Stage.KUBEBAO,
        f"operator 0.7: blue/green with {OVERRIDE}",
        partial(blue_and_green, flag=OVERRIDE),
    ),
    Scenario("kubebao-bg-switched", Stage.KUBEBAO, "operator 0.7: blue/green from an unrevisioned blue", after_switch),
    Scenario(
        "kubebao-migration", Stage.KUBEBAO, "pause writes nothing while both objects of a migration exist", migration
    ),
    Scenario(
        "kubebao-admission",
        Stage.KUBEBAO,
        "operator 0.7: the fixture's admission rules",
        partial(admission, operator="0.7"),
    ),
    Scenario(
        "kubebao-0.6-admission",
        Stage.KUBEBAO,
        "operator 0.6: the fixture's admission rules",
        partial(admission, operator="0.6"),
    ),
]
