"""What the operator has added since 0.6: a guarded rollout, deleted claims, a change of strategy and a new group."""

from functools import partial

from fixture import names, resource, schema
from fixture.api import Access, Api
from fixture.operated import OperatedCluster
from fixture.shape import Shape
from fixture.waiting import until
from stack.operator import Operator
from stack.scenarios_run import Context

from .base import PLAIN_ADMIN, Audit, Baoctl, Scenario, Stage, check, consent, entry
from .locked import marks
from .operator_case import Entry, User, beside_other, check_version, operated_cluster, under_load
from .operator_role import FROM, TO, check_one_login, without_step_down
from .rest import pod_uids

_OVERRIDE = "--maintenance-override"
_PAUSED = 7
_OWNED = ("statefulsets", "configmaps", "services", "serviceaccounts", "jobs")


def rollback(ctx: Context) -> Entry:
    """Admission denies a lower spec.version while the status records progress."""
    with under_load(ctx, FROM, TO) as (cluster, beside):
        user, flags = User(ctx, cluster, "--as-operator"), ("--as-operator", "--yes")
        stop = ("--until-point-of-no-return", *consent(TO))
        first = user.run("upgrade rolling", "--to", TO, *stop, *flags, expect=_PAUSED)
        versions = sorted(cluster.versions().values())
        check(versions == [FROM, TO, TO], f"the run stopped with the versions {versions}")
        last = user.run("upgrade rollback", *flags)
        check_version(cluster, FROM)
    _check_migratable(cluster)
    return entry(FROM, FROM, [first, last], beside)


def failed_upgrade(ctx: Context) -> Entry:
    """The operator's upgrade fails because the last old server may not step down. Only that pod is replaced."""
    with under_load(ctx, FROM, TO) as (cluster, beside):
        cluster.place_leader(0)
        with without_step_down(cluster):
            cluster.declare(TO)
            until(lambda: cluster.status()["upgrade"]["failure"], 360, "the operator's upgrade fails", every=1)
        before = pod_uids(cluster)
        run = User(ctx, cluster, "--as-operator").run("resume", "--take-over", *consent(TO), "--as-operator", "--yes")
        check_version(cluster, TO)
    replaced = [pod for pod, uid in pod_uids(cluster).items() if before[pod] != uid]
    check(replaced == cluster.shape.pods()[:1], f"the take-over replaced {replaced}")
    return entry(FROM, TO, [run], beside, leader_ordinal=0)


def blue_green(ctx: Context, flag: str) -> Entry:
    """Green is created under the lock, and blue's claims survive the retention policy whenScaled: Delete."""
    with under_load(ctx, FROM, TO, blue_green=True) as (cluster, beside):
        user, blue = User(ctx, cluster, "--for", "bluegreen", flag), _claims(cluster)
        run = user.run("upgrade bluegreen", "--to", TO, *consent(TO), "--soak", "1s", flag, "--yes")
        check_version(cluster, TO)
    check(blue < _claims(cluster), "a claim of blue was deleted")
    check(not (left := marks(cluster)), f"annotations are left: {left}")
    check_one_login(cluster)
    if flag != _OVERRIDE:
        _check_migratable(cluster)
    return entry(FROM, TO, [run], beside)


def after_switch(ctx: Context) -> Entry:
    """After a switch from rolling upgrades, blue has no revision. An abort returns to it, and a second run ends it."""
    cluster = operated_cluster(ctx, FROM, TO)
    policy = Baoctl(ctx, "rbac", "--for", "bluegreen", "--openbao-policy", output="human").finish().stdout
    cluster.admin("PUT", f"sys/policies/acl/{names.UPGRADE_ROLE}", {"policy": policy})
    cluster.change({"upgrade": {"strategy": "BlueGreen"}})
    until(lambda: cluster.status()["blueGreen"]["blueControllerRevision"], 90, "the operator accepts the strategy")
    cluster.shape.blue_green = True
    idle, blue = cluster.status()["blueGreen"], pod_uids(cluster)
    user, flags = User(ctx, cluster, "--for", "bluegreen", "--as-operator"), ("--as-operator", "--yes")
    upgrade = partial(user.run, "upgrade bluegreen", "--to", TO, *consent(TO), *flags)
    runs = [upgrade("--until", "ready", expect=_PAUSED)]
    served = cluster.endpoints(f"{cluster.name}-public")
    check(served == set(blue), f"before the cutover, the Service has {served}")
    runs.append(user.run("upgrade abort", *flags))
    status = cluster.status()["blueGreen"]
    check(idle.items() <= status.items() and "blueRevision" not in status, f"the abort left {status}")
    until(lambda: pod_uids(cluster) == blue, 60, "only blue's pods are left")
    runs.append(upgrade("--soak", "1s"))
    check_version(cluster, TO)
    return entry(FROM, TO, runs)


def migration(ctx: Context) -> Entry:
    """Between `migrate` and `commit`, a change to the old object stops the migration."""
    api, old = Api(Access.of(ctx.stack)), Shape(namespace=ctx.name, generation="since0.4")
    schema.use(ctx.stack, api, old.generation)
    try:
        api.create(names.path("namespaces"), {"metadata": {"name": old.namespace}})
        source = api.create(old.path("openbaoclusters"), resource.cluster(old))["metadata"]["uid"]
        cluster = operated_cluster(ctx, FROM, replicas=1, annotations={"migration.kubebao.org/source-uid": source})
        user, admin = User(ctx, cluster, "--for", "pause"), ctx.stack.kubeconfig_for(PLAIN_ADMIN)
        runs = []
        for name, kubeconfig, flags in (
            (PLAIN_ADMIN, admin, ()),
            (PLAIN_ADMIN, admin, ("--api-group", old.group)),
            (user.name, user.kubeconfig, ()),
        ):
            audit, what = Audit(ctx.stack, name), " ".join(["pause", *flags, "as", name])
            run = Baoctl(ctx, "pause", old.name, "-n", old.namespace, *flags, kubeconfig=kubeconfig, output="json")
            runs.append(run.finish(tuple(range(1, 256))))
            check(not (changes := audit.changes()), f"{what} wrote: {changes}")
            check("migrat" in run.result["error"]["message"], f"{what} does not mention the migration: {run.stdout}")
    finally:
        schema.use(ctx.stack, api, None)
    return entry(FROM, FROM, runs, replicas=1)


def _claims(cluster: OperatedCluster) -> set[str]:
    claims = [it["metadata"] for it in cluster.objects("persistentvolumeclaims")]
    return {it["uid"] for it in claims if "deletionTimestamp" not in it}


def _check_migratable(cluster: OperatedCluster) -> None:
    """An object that the cluster owns blocks the migration to 0.7 unless it has the owner-uid annotation."""
    uid = cluster.resource()["metadata"]["uid"]
    for plural in _OWNED:
        for metadata in (it["metadata"] for it in cluster.objects(plural)):
            if any(owner["uid"] == uid for owner in metadata.get("ownerReferences", ())):
                marked = metadata.get("annotations", {}).get(names.OWNER_UID) == uid
                check(marked, f"{plural}/{metadata['name']} lacks {names.OWNER_UID}")


SCENARIOS = [
    Scenario(f"operator-{name}", Stage.OPERATOR, summary, body, operator=Operator.RELEASE)
    for name, summary, body in (
        ("rollback", "a rollback from the point of no return", rollback),
        ("failed-upgrade", "take over an upgrade that has failed at its last pod", failed_upgrade),
        ("bluegreen-claims", "blue/green to 2.7 keeps blue's claims", partial(blue_green, flag="--as-operator")),
        ("bluegreen-override", f"the same with {_OVERRIDE}", partial(blue_green, flag=_OVERRIDE)),
        ("bluegreen-switched", "blue/green from a blue without a revision", after_switch),
        ("migration", "pause writes nothing while both objects of a migration exist", migration),
    )
]
SCENARIOS += beside_other(Operator.PREVIOUS, SCENARIOS, "operator-rollback")
