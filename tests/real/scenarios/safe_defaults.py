"""With default flags and the printed Role, a harmful change is refused, and a similar good one is applied."""

import re
from dataclasses import replace
from typing import Any

from fixture.slow_link import slow_link
from fixture.waiting import until
from stack.scenarios_run import Context

from .base import NAMESPACE, ON, Baoctl, Scenario, Stage, check, entry, image_of
from .chart_case import FROM, TO, Entry
from .checked_input import refusal
from .events import on
from .everyday import check_applied, new_pipeline
from .outage_case import BAD_AUDIT_DEVICE
from .rest import pod_uids
from .trial_case import DOWNTIME, NEW, REFUSED, audit_file

_DEBUG = 'log_level = "debug"\n'


def later_commit(ctx: Context) -> Entry:
    """The --no-trial of a killed patch upgrade does not cover the irreversible upgrade that follows it."""
    pipeline = new_pipeline(ctx)
    cluster, good = pipeline.cluster, pipeline.cluster.values.extra_config
    ctx.stack.ensure_images(image_of(TO), image_of(NEW))
    cluster.helm_upgrade(image_of(TO))
    pipeline.upgrade("--no-trial", kill_at=on("podReady")).finish(-9)
    cluster.helm_upgrade(image_of(NEW), extra_config=good + BAD_AUDIT_DEVICE)
    check("trial." in (error := refusal(pipeline, "--accept-one-way")), error)
    cluster.helm_upgrade(extra_config=good)
    run = pipeline.upgrade("--accept-one-way").finish()
    check_applied(cluster)
    return entry(FROM, NEW, [run])


def restarted_first_pod(ctx: Context) -> Entry:
    """The trial blames a fatal configuration although the first pod has restarted with it."""
    pipeline = new_pipeline(ctx)
    cluster, good = pipeline.cluster, pipeline.cluster.values.extra_config
    while cluster.leader_ordinal() == 0:
        cluster.step_down()
    cluster.helm_upgrade(extra_config=good + BAD_AUDIT_DEVICE)
    old = cluster.delete_pod(0)
    until(lambda: pod_uids(cluster).get("prod-0", old) != old, 60, "the pod is replaced")
    cluster.wait()
    check("trial.server" in (error := refusal(pipeline)) and "not the cause" not in error, error)
    cluster.helm_upgrade(extra_config=good)
    run = pipeline.upgrade().finish()
    check_applied(cluster)
    return entry(FROM, FROM, [run])


def only_server(ctx: Context) -> Entry:
    """An untried program and a half-enabled TLS are refused. A new image and a file of the node are not."""
    helper = {"name": "helper", "image": image_of(FROM), "command": ["true"]}
    sidecar = {**helper, "name": "shipper", "command": ["sh", "-c", "trap exit TERM; while sleep 1; do :; done"]}
    sidecar["volumeMounts"] = [{"name": "hosts", "mountPath": "/etc/shells", "readOnly": True}]
    pipeline = new_pipeline(ctx, replicas=1, tls=False, http_readiness=False)
    cluster = pipeline.cluster
    ctx.stack.ensure_images(image_of(TO))

    cluster.helm_upgrade(init_containers=({**helper, "command": ["false"]},))
    check("--ignore-check config.untested" in (error := refusal(pipeline, DOWNTIME)), error)
    cluster.helm_upgrade(init_containers=())
    plain = cluster.values.for_helm()["server"]
    cluster.helm_upgrade(tls=True, server={it: plain[it] for it in ("ha", "volumes", "volumeMounts")})
    check("readiness" in (error := refusal(pipeline, DOWNTIME)).lower(), error)

    volumes = [*plain["volumes"], {"name": "hosts", "hostPath": {"path": "/etc/passwd"}}]
    cluster.helm_upgrade(tls=False, server={"volumes": volumes}, init_containers=(helper,), extra_containers=(sidecar,))
    pipeline.upgrade(DOWNTIME, "--ignore-check", "config.untested").finish()
    cluster.helm_upgrade(server={"volumes": [*plain["volumes"], {"name": "hosts", "emptyDir": {}}]})
    check("--ignore-check config.untested" in (error := refusal(pipeline, DOWNTIME)), error)
    cluster.helm_upgrade(server={"volumes": volumes})
    cluster.helm_upgrade(image_of(TO), init_containers=({**helper, "image": image_of(TO)},))
    run = pipeline.upgrade(DOWNTIME).finish()
    check_applied(cluster)
    return entry(FROM, TO, [run], replicas=1)


def beside_crashing_sidecar(ctx: Context) -> Entry:
    """A server that serves in a broken pod is not given up for an untried program, but is for a revert."""
    pipeline = new_pipeline(ctx, replicas=1)
    cluster, failing = pipeline.cluster, ({"name": "helper", "image": image_of(FROM), "command": ["false"]},)
    cluster.helm_upgrade(extra_containers=failing)
    pipeline.upgrade(DOWNTIME, "--ignore-check", "config.untested").finish((5, 6))
    cluster.helm_upgrade(extra_containers=(), init_containers=failing)
    check("config.untested" in (error := refusal(pipeline, DOWNTIME)), error)
    cluster.helm_upgrade(init_containers=())
    run = pipeline.upgrade(DOWNTIME).finish()
    check_applied(cluster)
    return entry(FROM, FROM, [run], replicas=1)


def new_claim(ctx: Context) -> Entry:
    """The steps that preflight prints for audit storage give every server its claim, also after a mistake."""
    pipeline = new_pipeline(ctx)
    cluster = pipeline.cluster
    server = {"auditStorage": {"enabled": True, "size": "1Gi"}}
    mistake = {"auditStorage": {**server["auditStorage"], "storageClass": "absent"}}
    answer = pipeline.gate(replace(cluster.values, server=mistake), expect=REFUSED)
    check("another StorageClass" in answer and "--cascade" not in answer, answer)

    def recreate(values: dict[str, Any], *flags: str) -> None:
        answer = pipeline.gate(replace(cluster.values, server=values), *flags, expect=REFUSED)
        (deletion,) = set(re.findall(r"kubectl (-n \S+ delete statefulset \S+ --cascade=orphan)", answer))
        ctx.stack.kubectl(*deletion.split())
        cluster.helm_upgrade(server=values)

    device = cluster.values.extra_config + audit_file("log", "/openbao/audit/audit.log")
    answer = pipeline.gate(replace(cluster.values, server=server, extra_config=device), expect=REFUSED)
    check("config.audit" in answer and "--cascade" not in answer, answer)
    recreate(mistake, "--ignore-check", "workload.replacement")
    until(lambda: "audit-" in ctx.stack.kubectl("-n", NAMESPACE, "get", "pvc").stdout, 60, "a claim is created")
    removal = re.findall(r"kubectl (-n \S+ delete pvc[\w -]+)", refusal(pipeline))[0]
    cluster.delete_pod(2)
    cluster.until_gone(["prod-2"])
    status = Baoctl(ctx, "status", *ON, *pipeline.trust, output="human", **pipeline.reader).finish().stdout
    ctx.stack.kubectl(*re.findall(r"kubectl (.* --cascade=orphan)", status)[0].split())
    cluster.helm_upgrade(server=None)
    cluster.wait()
    ctx.stack.kubectl(*removal.split())
    recreate(server)
    run = pipeline.upgrade().finish()
    check_applied(cluster)
    for pod in cluster.shape.pods():
        check(f"audit-{pod}" in str(cluster.object("pods", pod)["spec"]["volumes"]), f"{pod} lacks its claim")
    return entry(FROM, FROM, [run])


def lasting_reviewer_token(ctx: Context) -> Entry:
    """The token of another account passes if the servers may not review tokens. Otherwise, it is accepted once."""
    pipeline = new_pipeline(ctx, replicas=1, server={"authDelegator": {"enabled": False}})
    cluster, kubectl = pipeline.cluster, ctx.stack.kubectl
    binding, account = f"{ctx.name}-reviewer", f"--serviceaccount={NAMESPACE}:reviewer"
    kubectl("-n", NAMESPACE, "create", "serviceaccount", "reviewer")
    kubectl("create", "clusterrolebinding", binding, "--clusterrole=system:auth-delegator", account)

    def token(name: str) -> str:
        return str(kubectl("-n", NAMESPACE, "create", "token", name).stdout.strip())

    def logs_in() -> Any:
        return cluster.admin("POST", "auth/kubernetes/login", {"role": "app", "jwt": token("default")}).body["auth"]

    host = kubectl("-n", NAMESPACE, "exec", "prod-0", "--", "sh", "-c", "printf %s $KUBERNETES_SERVICE_HOST").stdout
    settings = {"kubernetes_host": f"https://{host}", "token_reviewer_jwt": token("reviewer")}
    role = {"bound_service_account_names": ["default"], "bound_service_account_namespaces": [NAMESPACE]}
    cluster.admin("POST", "sys/auth/kubernetes", {"type": "kubernetes"})
    cluster.admin("POST", "auth/kubernetes/config", settings)
    cluster.admin("POST", "auth/kubernetes/role/app", role)
    try:
        cluster.helm_upgrade(log_format="json")
        pipeline.upgrade(DOWNTIME).finish()
        until(logs_in, 20, "an application logs in")
        cluster.helm_upgrade(server=None, log_format="")
        check("--ignore-check bao.reviewer-token" in (error := refusal(pipeline, DOWNTIME)), error)
        pipeline.upgrade(DOWNTIME, "--ignore-check", "bao.reviewer-token").finish()
        cluster.helm_upgrade(log_format="json")
        run = pipeline.upgrade(DOWNTIME).finish()
        until(logs_in, 20, "an application logs in")
    finally:
        kubectl("delete", "clusterrolebinding", binding)
    return entry(FROM, FROM, [run], replicas=1)


def slow_streams(ctx: Context) -> Entry:
    """If a stream takes 3 s to open, the checks pass or ask for a retry. They never blame the cluster."""
    pipeline = new_pipeline(ctx)
    cluster = pipeline.cluster
    cluster.helm_upgrade(extra_config=cluster.values.extra_config + _DEBUG)
    # A stream needs one round trip each for TCP, TLS and its upgrade request.
    with slow_link(ctx.stack, pipeline.writer["kubeconfig"], 1000) as (_, pipeline.writer["kubeconfig"]):
        run = pipeline.upgrade("--dry-run").finish((0, 10), seconds=600)
    check("8201" not in str(run.result.get("error")), f"the cluster is blamed: {run.result}")
    return entry(FROM, FROM, [run], exit_code=run.exit_code)


SCENARIOS = [
    Scenario("defaults-later-commit", Stage.TRIAL, "a waiver ends with its change", later_commit),
    Scenario("defaults-restarted-pod", Stage.TRIAL, "a pod already has a fatal change", restarted_first_pod),
    Scenario("defaults-only-server", Stage.TRIAL, "a successor must become Ready", only_server, needs_chart=True),
    Scenario("defaults-crashing-sidecar", Stage.TRIAL, "a broken pod still serves", beside_crashing_sidecar),
    Scenario("defaults-new-claim", Stage.TRIAL, "audit storage is enabled later", new_claim, needs_chart=True),
    Scenario(
        "defaults-reviewer-token", Stage.TRIAL, "a long-lived reviewer token", lasting_reviewer_token, needs_chart=True
    ),
    Scenario("defaults-slow-streams", Stage.TRIAL, "a slow answer is no fault of the cluster", slow_streams),
]
