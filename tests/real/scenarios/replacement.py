"""A server is stopped only if Kubernetes can create and schedule its new pod."""

import contextlib
import json
import time
from collections.abc import Iterator

from fixture.chart import ChartCluster
from fixture.chart_values import PROBE_PATH
from stack.scenarios_run import Context

from .base import Scenario, Stage, check, entry, image_of
from .chart import served
from .chart_case import Entry, check_secret
from .events import done
from .printed_role import printed_role
from .repair_case import advice
from .rest import pod_uids
from .restarted import renewed
from .service_case import first_command
from .trial_case import (
    DOWNTIME,
    IRREVERSIBLE,
    NEW,
    OLD,
    REFUSED,
    REPLACEMENT,
    Tried,
    enforce_pod_security,
    expect,
    quota,
    untouched,
)

_TAINT = "karpenter.sh/disrupted"
# Long enough for a run that ignores a cordon to move the leadership.
_CORDON_SECONDS = 20


def _cpu(request: str) -> dict[str, dict[str, str]]:
    return {"requests": {"cpu": request}}


def _node_of(cluster: ChartCluster, pod: str) -> str:
    return str(cluster.object("pods", pod)["spec"]["nodeName"])


@contextlib.contextmanager
def _node_spec(ctx: Context, node: str, **fields: object) -> Iterator[None]:
    """Set fields of a node's spec during the block."""
    ctx.stack.api("PATCH", f"/api/v1/nodes/{node}", {"spec": fields})
    try:
        yield
    finally:
        ctx.stack.api("PATCH", f"/api/v1/nodes/{node}", {"spec": dict.fromkeys(fields)})


@contextlib.contextmanager
def _in_zone_of(ctx: Context, node: str, neighbor: str) -> Iterator[None]:
    """Put a node into the zone of another one during the block."""
    key = "topology.kubernetes.io/zone"
    own, other = (ctx.stack.api("GET", f"/api/v1/nodes/{it}")["metadata"]["labels"][key] for it in (node, neighbor))
    ctx.stack.kubectl("label", "--overwrite", "node", node, f"{key}={other}")
    try:
        yield
    finally:
        ctx.stack.kubectl("label", "--overwrite", "node", node, f"{key}={own}")


def _refused_until_uncordoned(user: Tried, node: str, *flags: str) -> None:
    """Check that a cordon refuses the upgrade, and that the printed command ends the cordon."""
    stack = user.ctx.stack
    with _node_spec(user.ctx, node, unschedulable=True):
        result = user.refused(REPLACEMENT, node, *flags)
        steps = [step for it in result["findings"] for step in it.get("nextSteps", ())]
        stack.kubectl(*first_command({"nextSteps": advice(result) + steps}, "uncordon")[1:])
        check(not stack.api("GET", f"/api/v1/nodes/{node}")["spec"].get("unschedulable"), f"{node} is still cordoned")


def one_server(ctx: Context) -> Entry:
    """Bad requests, probes and references are refused. A quota that the old pod fills exactly is accepted."""
    user = Tried(ctx, to=OLD, replicas=1, resources=_cpu("100m"))
    cluster, before = user.cluster, pod_uids(user.cluster)
    with untouched(cluster):
        cluster.helm_upgrade(resources=_cpu("1000"))
        user.refused(REPLACEMENT, "cpu", DOWNTIME)
        cluster.helm_upgrade(resources=_cpu("300m"))
        with quota(ctx, {"requests.cpu": "200m"}):
            user.refused(REPLACEMENT, "quota", DOWNTIME)

        cluster.helm_upgrade(resources=_cpu("100m"), readiness_path="/v1/sys/healthz")
        user.refused(REPLACEMENT, "readiness", DOWNTIME)
        cluster.helm_upgrade(readiness_path=PROBE_PATH, liveness_probe=True, liveness_path="/v1/sys/healthz")
        user.refused(REPLACEMENT, "liveness", DOWNTIME)

        # The volume can move, and an autoscaler could add a matching node, so the user may accept the risk.
        cluster.helm_upgrade(liveness_path=PROBE_PATH, node_selector={"pool": "absent"})
        user.refused(REPLACEMENT, "unless a node is added", DOWNTIME)
        # The trial's pod then shows that no such node arrives.
        user.refused("trial.server", "no node matches", DOWNTIME, "--ignore-check", REPLACEMENT)
        cluster.helm_upgrade(node_selector={"kubernetes.io/hostname": "absent"})
        user.refused(REPLACEMENT, "by name", DOWNTIME)
        cluster.helm_upgrade(node_selector=None)

        limits = {"limits": [{"type": "Container", "default": {"cpu": "50m"}}]}
        ranges = "/api/v1/namespaces/vault/limitranges"
        ctx.stack.api("POST", ranges, {"metadata": {"name": "small"}, "spec": limits})
        user.refused(REPLACEMENT, "cpu limit", DOWNTIME)
        ctx.stack.api("DELETE", f"{ranges}/small")

        for field, original in (("serviceAccountName", "prod"), ("priorityClassName", None)):
            cluster.patch("statefulsets", "prod", {"spec": {"template": {"spec": {field: "absent"}}}})
            user.refused(REPLACEMENT, "absent", DOWNTIME)
            cluster.patch("statefulsets", "prod", {"spec": {"template": {"spec": {field: original}}}})

        enforce_pod_security(ctx, "restricted")
        user.refused(REPLACEMENT, "restricted", DOWNTIME)
        enforce_pod_security(ctx, "baseline")
    with quota(ctx, {"requests.cpu": "100m", "pods": "1"}):
        # The quota has room for the replacement, but not for the trial's pod.
        stopped = user.upgrade(DOWNTIME, expect=REFUSED)
        expect(stopped, "unknown", "exceeded quota")
        check("pass --no-trial" in stopped["error"]["hint"], f"the refusal names no flag: {stopped['error']}")
        expect(user.run("preflight", DOWNTIME, "--no-trial"), "pass", "", REPLACEMENT)
        user.upgrade(DOWNTIME, "--no-trial")
    renewed(before, cluster)
    check_secret(cluster)
    return entry(OLD, OLD, replicas=1, exit_code=0)


def pinned(ctx: Context) -> Entry:
    """The node with the only server's volume rejects the new pod, while a trial could run on another node."""
    user = Tried(ctx, to=OLD, replicas=1, storage_class="node-local")
    cluster, before = user.cluster, pod_uids(user.cluster)
    node = _node_of(cluster, "prod-0")
    other = next(it for it in ctx.stack.workers if it != node)
    with untouched(cluster):
        cluster.helm_upgrade(node_selector={"kubernetes.io/hostname": other})
        user.refused(REPLACEMENT, node, DOWNTIME)
        cluster.helm_upgrade(node_selector={"kubernetes.io/hostname": node}, resources=_cpu("1000"))
        user.refused(REPLACEMENT, "cpu", DOWNTIME)
        cluster.helm_upgrade(node_selector=None, resources=_cpu("100m"))
        with _node_spec(ctx, node, taints=[{"key": _TAINT, "effect": "NoSchedule"}]):
            user.refused(REPLACEMENT, _TAINT, DOWNTIME)
        _refused_until_uncordoned(user, node, DOWNTIME)
    cluster.helm_upgrade(node_selector={"kubernetes.io/hostname": node})
    with _node_spec(ctx, other, unschedulable=True):
        expect(user.run("preflight", DOWNTIME), "pass", "", REPLACEMENT)
        user.upgrade(DOWNTIME)
    renewed(before, cluster)
    check_secret(cluster)
    return entry(OLD, OLD, replicas=1, exit_code=0)


def pinned_with_role(ctx: Context) -> Entry:
    """The printed Role cannot read nodes, so only the scheduler knows whether the only server can return."""
    user = Tried(ctx, to=OLD, replicas=1, storage_class="zonal")
    cluster, before = user.cluster, pod_uids(user.cluster)
    node = _node_of(cluster, "prod-0")
    other = next(it for it in ctx.stack.workers if it != node)
    refusal = ("trial.server", "no node accepts the replacement of prod-0", DOWNTIME)
    with printed_role(ctx, "--for", "rolling") as user.kubeconfig:
        with untouched(cluster):
            cluster.helm_upgrade(node_selector={"kubernetes.io/hostname": other})
            user.refused(*refusal)
            cluster.helm_upgrade(node_selector={"kubernetes.io/os": "linux"})
            with _node_spec(ctx, node, unschedulable=True):
                user.refused(*refusal)
        with _node_spec(ctx, node, unschedulable=True), _in_zone_of(ctx, other, node):
            user.upgrade(DOWNTIME)
        check(_node_of(cluster, "prod-0") == other, "the server did not move within its zone")
        # The uncordon plays the autoscaler, which adds a node only once the server is Pending.
        with _node_spec(ctx, node, unschedulable=True), _node_spec(ctx, other, unschedulable=True):
            run = user.start("upgrade rolling", "--yes", "--restart", "--no-trial", DOWNTIME)
            run.until(done("release"))
        run.finish()
    renewed(before, cluster)
    check_secret(cluster)
    return entry(OLD, OLD, replicas=1, exit_code=0)


def cordon(ctx: Context) -> Entry:
    """The leader's node holds its volume, and is cordoned before a run and again during one."""
    user = Tried(ctx, storage_class="node-local")
    cluster, before = user.cluster, pod_uids(user.cluster)
    leader = cluster.leader()
    node = _node_of(cluster, leader)
    cluster.helm_upgrade(image_of(NEW))
    with untouched(cluster):
        _refused_until_uncordoned(user, node, *IRREVERSIBLE)
    with served(ctx, cluster, NEW) as beside:
        run = user.start("upgrade rolling", "--yes", *IRREVERSIBLE)
        run.until(done("release"))
        with _node_spec(ctx, node, unschedulable=True):
            run.until(lambda it: it.type in ("waiting", "heartbeat", "warning") and node in json.dumps(it.body))
            time.sleep(_CORDON_SECONDS)
            check(run.running, f"the run did not wait: {run.account()}")
            check(pod_uids(cluster)[leader] == before[leader], f"{leader} was stopped on a cordoned node")
            check(cluster.versions().get(cluster.leader()) == OLD, "the run passed the point of no return")
        run.finish()
    check_secret(cluster)
    return entry(OLD, NEW, [run], beside)


SCENARIOS = [
    Scenario("replacement-one-server", Stage.REPLACEMENT, "the only server's new pod could not run", one_server),
    Scenario("replacement-pinned", Stage.REPLACEMENT, "the node with the volume rejects the new pod", pinned, nodes=3),
    Scenario("replacement-role", Stage.REPLACEMENT, "the same, with the printed Role", pinned_with_role, nodes=3),
    Scenario("replacement-cordon", Stage.REPLACEMENT, "the node with the leader's volume is cordoned", cordon, nodes=3),
]
