"""Chart upgrades that would lose data or cause an outage, and that baoctl must refuse or halt."""

import contextlib
import http.client
import subprocess

from fixture import names, node
from fixture.chart import ChartCluster
from fixture.waiting import until
from stack.scenarios_run import Context

from .base import Scenario, Stage, check, entry, image_of
from .chart import run_on
from .chart_case import FROM, TO, Entry, check_secret, installed, refused
from .chart_disturbed import roll, stopped
from .rest import pod_uids


def path_moved(ctx: Context) -> Entry:
    """The ConfigMap now names the claim, and only the running container knows where the data is."""
    cluster = installed(ctx, replicas=1, budget=False, raft_path="/home/openbao")
    cluster.helm_upgrade(image_of(TO), raft_path="/openbao/data")
    run = refused(ctx, cluster, "--allow-downtime", failing="workload.storage")
    check("/home/openbao" in str(run.result["error"]), f"the running path is not named: {run.result['error']}")
    return entry(FROM, FROM, [run], replicas=1)


def node_id_verified(ctx: Context) -> Entry:
    """If the preflight check is ignored, the first new server's own ID halts the run, which can then finish."""
    cluster = installed(ctx)
    before = pod_uids(cluster)
    cluster.helm_upgrade(image_of(TO), set_node_id=True)
    runs = [roll(ctx, cluster, "--ignore-check", "raft.node-id")]
    stopped(runs[0], "NodeIdChanged")
    runs.append(run_on(ctx, cluster, "resume", "--yes", "--no-token"))
    stopped(runs[1], "NodeIdChanged")
    (replaced,) = (pod for pod, uid in pod_uids(cluster).items() if uid != before[pod])

    cluster.helm_upgrade(set_node_id=False)
    cluster.delete_pod(int(replaced.rsplit("-", 1)[1]))
    cluster.wait()
    runs.append(run_on(ctx, cluster, "resume", "--yes").finish())
    check(set(cluster.versions().values()) == {TO}, f"the servers run {cluster.versions()}")
    check_secret(cluster)
    return entry(FROM, TO, runs)


def registration_dropped(ctx: Context) -> Entry:
    """New pods would lack the label that the -active Service selects."""
    cluster = installed(ctx)
    before = pod_uids(cluster)
    _wait_for_active_service(cluster)
    cluster.helm_upgrade(image_of(TO), service_registration=False)
    run = roll(ctx, cluster)
    stopped(run, "ServiceMismatch")
    cluster.wait()
    replaced = [pod for pod, uid in pod_uids(cluster).items() if uid != before[pod]]
    check(len(replaced) == 1, f"expected one replaced pod, found {replaced}")
    _wait_for_active_service(cluster)
    check_secret(cluster)
    return entry(FROM, TO, [run])


def least_privilege_token(ctx: Context, cluster: ChartCluster) -> str:
    """Return a token that has only the policy that baoctl prints."""
    command = [ctx.baoctl, "rbac", "--openbao-policy"]
    policy = subprocess.run(command, capture_output=True, text=True, timeout=30, check=True).stdout
    cluster.admin("PUT", "sys/policies/acl/upgrade", {"policy": policy})
    return cluster.admin("POST", "auth/token/create", {"policies": ["upgrade"]}).body["auth"]["client_token"]


def _wait_for_active_service(cluster: ChartCluster) -> None:
    service = f"{cluster.name}-active"
    address = cluster.object("services", service)["spec"]["clusterIP"]

    def reaches_leader() -> bool:
        with contextlib.closing(http.client.HTTPConnection(address, names.API_PORT, timeout=2)) as connection:
            return bool(node.exchange(connection, "GET", "sys/leader").body.get("is_self"))

    until(reaches_leader, 15, f"Service {service} reaches the leader", every=0.5)


SCENARIOS = [
    Scenario("chart-path-moved", Stage.CHART, "the Raft path changes in the ConfigMap: refused", path_moved),
    Scenario(
        "chart-node-id-verified", Stage.CHART, "a changed node ID halts the run at its first pod", node_id_verified
    ),
    Scenario(
        "chart-registration-dropped",
        Stage.CHART,
        "service registration removed: halts after one pod",
        registration_dropped,
    ),
]
