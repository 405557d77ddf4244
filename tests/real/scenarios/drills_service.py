"""Drills in which clients lose service, or soon will, although the data is intact."""

import json

from fixture import Writer, names
from fixture.chart import ChartCluster
from fixture.chart_values import PROBE_PATH
from fixture.key_holder import KeyHolder
from fixture.outages import delete_all_pods
from fixture.waiting import until
from stack.scenarios_run import Context

from .base import Scenario, Stage, check
from .chart_case import Entry
from .drill_case import Document, Incident, diagnosed, healthy, problems, read_status, remedies
from .events import done
from .repair_case import HALTED, advice
from .rest import pod_uids
from .restarted import renewed
from .service_case import (
    check_exit,
    check_mentions,
    check_services,
    commands,
    first_command,
    reported,
    restart,
    serves_every_request,
    serving,
)
from .trial_case import audit_file

# On an emptyDir, so the fault ends with the pod.
_AUDIT_LOG = "/home/openbao/audit.log"
_MISTYPED_PATH = "/v1/sys/healthz"
_MISSING_SERVICE = ("Service", "prod-internal", "Helm release")


def _restarts(cluster: ChartCluster) -> int:
    """Return the highest restart count of a server."""
    pods = cluster.api.get(cluster.shape.path("pods"))["items"]
    return int(max(it["restartCount"] for pod in pods for it in pod["status"]["containerStatuses"]))


def _patch(cluster: ChartCluster, resource: str, **operation: object) -> None:
    """Apply one JSON Patch operation."""
    cluster.stack.kubectl("-n", cluster.namespace, "patch", resource, "--type=json", "-p", json.dumps([operation]))


def requests_hang(ctx: Context) -> Entry:
    """The leader's audit log is a pipe that is never read, which blocks like a hung NFS mount."""
    case, cluster = serving(ctx, extra_config=audit_file("log", _AUDIT_LOG), leader=0)
    case.shell(0, f"rm {_AUDIT_LOG}; busybox mkfifo {_AUDIT_LOG}; sleep 3600 <>{_AUDIT_LOG} >/dev/null 2>&1 &")
    case.shell(0, "kill -HUP $(pidof bao)")
    until(lambda: not serves_every_request(cluster, "prod-active"), 60, "the pipe is full")
    problem = reported(case, "requests-hang")
    check((problem["severity"], problem["pods"]) == ("critical", ["prod-0"]), f"status reports {problem}")
    check_exit(case, 6)
    Incident(case).run(first_command(problem))
    check_services(cluster)
    diagnosed(case)
    return healthy(case)


def liveness_kills(ctx: Context) -> Entry:
    """Every pod gets a liveness probe with a mistyped path."""
    case, cluster = serving(ctx)
    case.token = cluster.token()
    # The delay leaves time for an election between two kills.
    cluster.helm_upgrade(liveness_probe=True, liveness_path=_MISTYPED_PATH, liveness_delay=25)
    delete_all_pods(cluster)
    until(lambda: _restarts(cluster) >= 2, 180, "a server restarts twice", every=1)
    problem = reported(case, "restarting", seconds=90)
    check_mentions(problem["message"], "liveness probe")
    check_mentions(problem["evidence"], "Liveness probe failed")
    check_mentions(problem["nextSteps"], "values")
    check_exit(case, *HALTED)
    before, incident = pod_uids(cluster), Incident(case, limit=6)
    cluster.helm_upgrade(liveness_path=PROBE_PATH, liveness_delay=60)

    def is_corrected() -> bool:
        # The probe keeps killing the old pods, so the next step depends on which of them are up.
        status = read_status(case)
        if remedies(status):
            incident.run(incident.chosen(status))
        return not problems(status) and not status["run"] and not status["template"]["behind"]

    until(is_corrected, 300, "every pod has the corrected probe", every=3)
    renewed(before, cluster)
    diagnosed(case)
    return healthy(case)


def _enter_keys(cluster: ChartCluster, command: list[str]) -> None:
    """Run a printed unseal command once for each key."""
    separator = command.index("--")
    kubectl = ["-i" if it == "-it" else it for it in command[1:separator]]
    in_pod = command[separator + 1 :]
    if in_pod[:2] == ["sh", "-c"] and len(in_pod) == 3:
        in_pod = ["sh", "-c", f'{in_pod[2]} "$1"', "sh"]
    for key in cluster.keys:
        # `bao` prompts only on a terminal, and an argument of kubectl would reach the API server's audit log.
        # After a migration's last key, the command can fail although the server is unsealed.
        script = ("sh", "-c", '"$@" "$(cat)"', "sh", *in_pod)
        cluster.stack.kubectl(*kubectl, "--", *script, input=key, check=False)


def liveness_seals(ctx: Context) -> Entry:
    """That probe kills a server with a Shamir seal, so unsealing alone would not last."""
    case, cluster = serving(ctx, replicas=1, retry_join=(), shamir=True)
    cluster.helm_upgrade(liveness_probe=True, liveness_path=_MISTYPED_PATH, liveness_delay=20)
    delete_all_pods(cluster)
    with KeyHolder(cluster):
        cluster.wait(60)
    until(lambda: _restarts(cluster), 90, "the probe kills the server", every=1)
    reported(case, "sealed")
    check_mentions(problems(case.runs[-1].result), "liveness probe")
    cluster.helm_upgrade(liveness_probe=False)
    delete_all_pods(cluster)
    _enter_keys(cluster, first_command(reported(case, "sealed"), "operator unseal"))
    diagnosed(case)
    return healthy(case)


def service_deleted(ctx: Context) -> Entry:
    """The headless Service is deleted. Open Raft connections hide that until a server restarts."""
    case, cluster = serving(ctx)
    cluster.api.delete(cluster.shape.path("services", "prod-internal"))
    check_mentions(reported(case, "service-missing", seconds=0), *_MISSING_SERVICE)
    check_exit(case, *HALTED)
    before = pod_uids(cluster)
    check_mentions(restart(case).finish(expect=3, seconds=60).result, "prod-internal")
    check(pod_uids(cluster) == before, "the refused run replaced a pod")
    cluster.helm_upgrade()
    diagnosed(case)
    return healthy(case)


def wrong_port(ctx: Context) -> Entry:
    """A Service has endpoints, but no server listens on its target port."""
    case, cluster = serving(ctx)
    _patch(cluster, "service/prod-active", op="replace", path="/spec/ports/0/targetPort", value=8300)
    until(lambda: not serves_every_request(cluster, "prod-active"), 30, "clients fail")
    check_mentions(reported(case, "no-endpoint"), "prod-active", "port 8200")
    check_exit(case, 5)
    _patch(cluster, "service/prod-active", op="replace", path="/spec/ports/0/targetPort", value=8200)
    check_services(cluster)
    diagnosed(case)
    return healthy(case)


def unregistered(ctx: Context) -> Entry:
    """The servers may not label their pods, so the active Service selects none."""
    case, cluster = serving(ctx, replicas=1, retry_join=())
    cluster.api.delete(cluster.shape.path("rolebindings", "prod-discovery-rolebinding"))
    delete_all_pods(cluster)
    check_mentions(reported(case, "no-endpoint", seconds=90), "prod-active", "service account")
    cluster.helm_upgrade()
    diagnosed(case)
    return healthy(case)


def frozen_standby(ctx: Context) -> Entry:
    """A standby's process stops running, but its socket still accepts clients."""
    case, cluster = serving(ctx, leader=0)
    case.shell(2, "sleep 10; kill -STOP $(pidof bao)")
    incident = Incident(case)
    incident.run(first_command(reported(case, "dead-endpoint", seconds=90)))
    check_services(cluster)
    incident.run(first_command(reported(case, "unavailable"), "delete pod"))
    diagnosed(case)
    return healthy(case)


def liveness_one_pod(ctx: Context) -> Entry:
    """Only one pod has the mistyped probe so far, and a run would give it to the others."""
    case, cluster = serving(ctx, leader=0)
    cluster.helm_upgrade(liveness_probe=True, liveness_path=_MISTYPED_PATH, liveness_delay=25)
    cluster.delete_pod(2)
    reported(case, "restarting", seconds=180)
    check(not (printed := remedies(case.runs[-1].result)), f"status prints {printed}")
    until(lambda: cluster.node(2).ready, 90, "the pod looks healthy")
    case.token = cluster.token()
    run = case.start(*case.words("upgrade rolling"))
    check_mentions(run.finish(expect=3, seconds=60).result, "keeps restarting")
    cluster.helm_upgrade(liveness_probe=False)
    command = until(lambda: first_command(reported(case, "restarting"), "delete pod"), 60, "status has the remedy")
    Incident(case).run(command)
    diagnosed(case)
    return healthy(case)


def sidecar_exits(ctx: Context) -> Entry:
    """A standby's sidecar keeps failing. Its server works, and its pod is Ready between two exits."""
    case, cluster = serving(ctx, leader=0)
    containers = "/spec/template/spec/containers"
    sidecar = {"name": "shipper", "image": cluster.values.image, "command": ["sh", "-c", "sleep 5; exit 1"]}
    _patch(cluster, "statefulset/prod", op="add", path=f"{containers}/-", value=sidecar)
    cluster.delete_pod(2)
    check_mentions(reported(case, "restarting", seconds=120)["message"], "shipper", "code 1")
    _patch(cluster, "statefulset/prod", op="remove", path=f"{containers}/1")
    command = until(lambda: first_command(reported(case, "restarting"), "delete pod"), 60, "status has the remedy")
    Incident(case).run(command)
    diagnosed(case)
    return healthy(case)


def service_deleted_in_run(ctx: Context) -> Entry:
    """The headless Service is deleted during a run, so the leader cannot find the first new pod."""
    case, cluster = serving(ctx)
    before = pod_uids(cluster)
    run = restart(case, "--timeout", "60s")
    eviction = run.until(done("release"))
    cluster.api.delete(cluster.shape.path("services", "prod-internal"))
    run.finish(expect=124, seconds=180)
    # The explanation must come while the run still waits, not only as part of its ending.
    waiting = [it.body for it in run.events[eviction.seq :] if it.emitted < run.events[-1].emitted - 1]
    check_mentions(waiting, *_MISSING_SERVICE)
    check_mentions({**run.result, "findings": None}, *_MISSING_SERVICE)
    cluster.helm_upgrade()
    resume = first_command({"nextSteps": advice(run.result)}, "resume")
    # The printed command repeats the timeout, which is too short for the remaining pods.
    if "--timeout" in resume:
        resume[resume.index("--timeout") + 1] = "5m"
    case.start(*resume[1:], "--yes").finish()
    renewed(before, cluster)
    return healthy(case)


def seal_added(ctx: Context) -> Entry:
    """A Shamir cluster gets a seal stanza, and all pods restart. The first one then does not stay Ready."""
    case, cluster = serving(ctx, shamir=True, policy="OrderedReady")
    cluster.helm_upgrade(shamir=False)
    reported(case, "seal-change")
    check_exit(case, *HALTED)
    delete_all_pods(cluster)
    _enter_keys(cluster, first_command(reported(case, "seal-migration"), "unseal -migrate"))
    reported(case, "withheld")
    start = case.start(*first_command(reported(case, "no-leader"), "repair start")[1:], "--yes")

    def migrated() -> bool:
        found: list[Document] = problems(read_status(case))
        for command in {tuple(it) for problem in found for it in commands(problem, "unseal -migrate")}:
            _enter_keys(cluster, list(command))
        check(not found, f"status reports {found}")
        return True

    until(migrated, 120, "the seal is migrated", every=2)
    start.finish(seconds=60)
    seal = cluster.admin("GET", "sys/seal-status").body
    check((seal["type"], seal["migration"]) == ("static", False), f"the leader reports {seal}")
    return healthy(case)


def pod_addresses(ctx: Context) -> Entry:
    """Raft lists pod IPs under random node IDs, and then every pod gets another IP."""
    case, cluster = serving(ctx, cluster_addr="https://$(POD_IP):8201")
    check_mentions(case.start("status", *case.on, *case.flags, output="human").finish().stdout, "3 of 3 voters")
    delete_all_pods(cluster)
    until(lambda: not any(cluster.node(it).health()["sealed"] for it in range(3)), 60, "the servers start", every=1)
    problem = reported(case, "stale-address")
    check_exit(case, 6)
    cluster.helm_upgrade(cluster_addr="")
    check_mentions(problem, "--accept-data-loss")
    incident = Incident(case)
    incident.run(first_command(problem, "delete pod"))
    until(lambda: not any(cluster.node(it).health()["sealed"] for it in range(3)), 60, "the servers start", every=1)
    incident.run(first_command(problem, "repair quorum"))
    check(incident.run([*incident.chosen(incident.result), "--accept-data-loss"]), f"it fails: {incident.result}")
    delete_all_pods(cluster)
    diagnosed(case)
    return healthy(case)


def _rename(cluster: ChartCluster, name: str) -> None:
    old = cluster.values.name
    cluster.helm_upgrade(name=name)
    # Unlike Helm, the imitation deletes nothing.
    cluster.api.delete(names.path("clusterrolebindings", name=f"{old}-server-binding"))
    cluster.api.delete(cluster.shape.path("statefulsets", old))
    until(lambda: not cluster.object("pods", f"{old}-0"), 60, "the old pod is deleted", every=0.5)


def release_renamed(ctx: Context) -> Entry:
    """`fullnameOverride` changes, so an empty server starts beside the intact claim."""
    case, cluster = serving(ctx, replicas=1, retry_join=(), shamir=True)
    _rename(cluster, "renamed")
    status = case.start("status", "renamed", "-n", cluster.namespace, *case.flags).finish().result
    _rename(cluster, "prod")
    check_mentions([it for it in problems(status) if it["id"] == "unused-claims"], "data-prod-0")
    _enter_keys(cluster, first_command(reported(case, "sealed"), "operator unseal"))
    cluster.wait(60)
    return healthy(case)


def unschedulable(ctx: Context) -> Entry:
    """The only pod has no node, which is a known outage although no server responds."""
    case, cluster = serving(ctx, replicas=1, retry_join=())
    cluster.cordon(True)
    try:
        old = cluster.delete_pod(0)
        until(lambda: cluster.node(0).uid != old, 60, "the pod is recreated", every=0.5)
        reported(case, "no-leader")
        check_exit(case, 6)
    finally:
        cluster.cordon(False)
    diagnosed(case)
    return healthy(case)


def no_false_alarm(ctx: Context) -> Entry:
    """Neither write load nor one earlier restart is a problem."""
    case, cluster = serving(ctx, liveness_probe=True)
    case.shell(2, "kill $(pidof bao)")
    until(lambda: _restarts(cluster), 60, "the container restarts", every=0.5)
    cluster.wait()
    diagnosed(case)
    with Writer(cluster, period=0.005) as writer:
        for _ in range(10):
            check_exit(case, 0)
            check(not (found := problems(case.runs[-1].result)), f"status reports {found}")
    return {**healthy(case), "lost": writer.report["lost"]}


SCENARIOS = [
    Scenario(
        "drill-liveness-kills", Stage.NODES, "a mistyped liveness probe keeps killing the servers", liveness_kills
    ),
    Scenario("drill-liveness-seals", Stage.NODES, "a liveness probe kills a server with a Shamir seal", liveness_seals),
    Scenario("drill-requests-hang", Stage.NODES, "the leader's audit log blocks every request", requests_hang),
    Scenario("drill-service-deleted", Stage.NODES, "the headless Service is deleted", service_deleted),
    Scenario(
        "drill-service-deleted-in-run", Stage.NODES, "that Service is deleted during a run", service_deleted_in_run
    ),
    Scenario("drill-wrong-port", Stage.NODES, "a Service targets a port without a listener", wrong_port),
    Scenario("drill-sidecar-exits", Stage.NODES, "a standby's sidecar keeps failing", sidecar_exits),
    Scenario("drill-unregistered", Stage.NODES, "no pod gets the active label", unregistered),
    Scenario("drill-frozen-standby", Stage.NODES, "a standby's process is frozen", frozen_standby),
    Scenario("drill-liveness-one-pod", Stage.NODES, "one pod has a mistyped liveness probe", liveness_one_pod),
    Scenario("drill-seal-added", Stage.NODES, "a Shamir cluster restarts with a seal stanza", seal_added),
    Scenario("drill-pod-addresses", Stage.NODES, "Raft lists pod IPs, and all pods restart", pod_addresses),
    Scenario("drill-release-renamed", Stage.NODES, "a new fullnameOverride leaves the data behind", release_renamed),
    Scenario("drill-unschedulable", Stage.NODES, "the only pod is unschedulable", unschedulable),
    Scenario("drill-no-false-alarm", Stage.NODES, "write load and one earlier restart", no_false_alarm),
]
