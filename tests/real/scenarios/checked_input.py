"""Only a change that was checked reaches a server. Each refusal has default flags and the printed Role."""

import time
from dataclasses import replace
from typing import Any

from fixture.waiting import until
from stack.scenarios_run import Context

from .base import NAMESPACE, ON, Baoctl, Scenario, Stage, check, entry, image_of
from .chart import served
from .chart_case import FROM, TO, Entry
from .events import done, on
from .everyday import Pipeline, check_applied, new_pipeline
from .operator_case import MISSING
from .outage_case import BAD_AUDIT_DEVICE
from .rest import pod_uids
from .trial_case import DOWNTIME, NEW, POD, REFUSED, audit_file, quota

_HALTED = 5
_UNTESTED = ("--ignore-check", "config.untested")
_DEBUG = 'log_level = "debug"\n'


def _container(**fields: Any) -> tuple[dict[str, Any]]:
    return ({"name": "helper", "image": image_of(FROM), "command": ["true"], **fields},)


def _liveness(*command: str) -> dict[str, Any]:
    return {"livenessProbe": {"enabled": True, "execCommand": command}}


def refusal(pipeline: Pipeline, *flags: str) -> str:
    pods = pod_uids(pipeline.cluster)
    error = str(pipeline.upgrade(*flags).finish(REFUSED).result["error"])
    check(pod_uids(pipeline.cluster) == pods, f"a server was replaced: {error}")
    return error


def _exec(ctx: Context, pod: str, script: str, **how: Any) -> Any:
    return ctx.stack.kubectl("exec", "-i", "-n", NAMESPACE, pod, "-c", "openbao", "--", "sh", "-c", script, **how)


def whole_pod(ctx: Context) -> Entry:
    """The trial finds a fault in any container or probe of the only server, and hides from its scripts."""
    pipeline = new_pipeline(ctx, replicas=1, labels=(("unseal", "auto"),))
    cluster = pipeline.cluster
    good = cluster.values
    mistakes: tuple[tuple[dict[str, Any], str], ...] = (
        ({"init_containers": _container(envFrom=[{"secretRef": {"name": "absent"}}])}, "helper cannot be created"),
        ({"init_containers": _container(image=image_of(MISSING))}, "helper cannot be pulled"),
        ({"extra_containers": _container(image=image_of(MISSING))}, "helper cannot be pulled"),
        ({"init_containers": _container(resources={"limits": {"memory": "64m"}})}, "helper cannot be created"),
        ({"server": _liveness("/bin/sh", "-c", "curl localhost:8200")}, "exits with code 127"),
        ({"server": _liveness("sleep", "5")}, "its timeoutSeconds is 3"),
        ({"resources": {"limits": {"memory": "32Mi"}}}, "already uses"),
        ({"server": {"statefulSet": {"securityContext": {"pod": {"runAsUser": 1001}}}}}, "without an fsGroup"),
        ({"server": {"postStart": ["/bin/false"]}}, "--ignore-check config.untested"),
    )
    for values, cause in mistakes:
        cluster.helm_upgrade(**values)
        # Without this, the doubt about a new program precedes the trial.
        flags = _UNTESTED if values.keys() & {"init_containers", "extra_containers"} else ()
        check(cause in (error := refusal(pipeline, DOWNTIME, *flags)), error)
        cluster.helm_upgrade(**{name: getattr(good, name) for name in values})
    answer = pipeline.gate(replace(good, **mistakes[1][0]), *_UNTESTED, expect=REFUSED)
    check("helper cannot be pulled" in answer, answer)

    alive = _liveness("/bin/sh", "-c", "bao status -tls-skip-verify")
    cluster.helm_upgrade(server=alive)
    run, ports = pipeline.upgrade(DOWNTIME), set()
    while run.running and not run.saw(done("begin")):
        tables = _exec(ctx, POD, "cat /proc/net/tcp /proc/net/tcp6", check=False).stdout.splitlines()
        listening = {int(it.split()[1].rpartition(":")[2], 16) for it in tables if it.split()[3] == "0A"}
        # Before that, the server only opens its real ports, and exits without a response.
        ports |= listening if 28200 in listening else set()
        time.sleep(0.3)
    run.finish()
    check(28200 in ports and 8200 not in ports, f"the trial's server has listened on {ports}")
    check_applied(cluster)
    return entry(FROM, FROM, [run], replicas=1)


def survives_restart(ctx: Context) -> Entry:
    """A refused template stays refused while its server crashes, and no restart breaks a login."""
    pipeline = new_pipeline(ctx, "--unattended", replicas=1)
    cluster, pods = pipeline.cluster, pod_uids(pipeline.cluster)
    cluster.helm_upgrade(resources={"requests": {"cpu": "100"}})
    check("Insufficient cpu" in (error := refusal(pipeline, DOWNTIME)), error)

    def is_backing_off() -> bool:
        _exec(ctx, "prod-0", "kill -9 $(pidof bao)", check=False)
        (status,) = cluster.object("pods", "prod-0")["status"]["containerStatuses"]
        return bool(status["restartCount"] >= 3 and "running" not in status["state"])

    until(is_backing_off, 240, "the server waits for its next start", every=2)
    check("Insufficient cpu" in (error := refusal(pipeline, DOWNTIME)), error)
    cluster.helm_upgrade(resources={"requests": {"cpu": "50m"}})
    cure = pipeline.upgrade(DOWNTIME).finish()
    check("did not serve" in str(cure.result["warnings"]) and pod_uids(cluster) != pods, cure.stdout[-2000:])
    check_applied(cluster)

    account = "/var/run/secrets/kubernetes.io/serviceaccount"
    settings = {
        "kubernetes_host": "https://" + _exec(ctx, "prod-0", "printf %s $KUBERNETES_SERVICE_HOST").stdout,
        "kubernetes_ca_cert": _exec(ctx, "prod-0", f"cat {account}/ca.crt").stdout,
        "token_reviewer_jwt": _exec(ctx, "prod-0", f"cat {account}/token").stdout,
    }
    role = {"bound_service_account_names": ["default"], "bound_service_account_namespaces": [NAMESPACE]}
    cluster.admin("POST", "sys/auth/kubernetes", {"type": "kubernetes"})
    cluster.admin("POST", "auth/kubernetes/config", settings)
    cluster.admin("POST", "auth/kubernetes/role/app", role)
    cluster.helm_upgrade(extra_config=cluster.values.extra_config + _DEBUG)
    steps = pipeline.upgrade(DOWNTIME).finish(REFUSED).result["error"]["nextSteps"]
    (words,) = (it["command"]["args"] for it in steps if (it.get("command") or {}).get("program") == "bao")
    _exec(ctx, "prod-0", f"BAO_TOKEN=$(cat) BAO_SKIP_VERIFY=1 bao {' '.join(words)}", input=cluster.token())
    # Both runs choose the same name for their snapshots.
    time.sleep(1 - time.time() % 1)
    twins = [pipeline.upgrade(DOWNTIME) for _ in range(2)]
    codes = sorted(it.finish((0, 9)).exit_code for it in twins)
    check(codes[0] == 0, f"the runs exit with {codes}")
    check_applied(cluster)
    jwt = ctx.stack.kubectl("-n", NAMESPACE, "create", "token", "default").stdout.strip()
    check(cluster.admin("POST", "auth/kubernetes/login", {"role": "app", "jwt": jwt}).body["auth"], "no login works")
    return entry(FROM, FROM, [cure], replicas=1, twins=codes)


def second_commit(ctx: Context) -> Entry:
    """A commit in mid-run is checked before it reaches the next server, and its revert leaves no halt."""
    pipeline = new_pipeline(ctx)
    cluster = pipeline.cluster
    good = cluster.values.extra_config
    ctx.stack.ensure_images(image_of(TO), image_of(NEW))

    def overtaken(*flags: str, code: int, **values: Any) -> Baoctl:
        run = pipeline.upgrade(*flags)
        run.until(on("podReplaced"))
        cluster.helm_upgrade(**values)
        return run.finish(code)

    with served(ctx, cluster, TO):
        pods, leader = pod_uids(cluster), cluster.leader()
        cluster.helm_upgrade(image_of(TO))
        error = str(overtaken(code=_HALTED, extra_config=good + BAD_AUDIT_DEVICE).result["error"])
        (replaced,) = (pod for pod, uid in pod_uids(cluster).items() if uid != pods[pod])
        check("cannot become leader" in error and f"apart from replacing {replaced}" in error, error)
        check(cluster.leader() == leader, "the leader has moved")
        cluster.helm_upgrade(extra_config=good)
        pipeline.upgrade().finish()
    check_applied(cluster)

    cluster.helm_upgrade(extra_config=good + _DEBUG)
    run = overtaken(code=0, extra_config=good + audit_file("log", "stdout"))
    check_applied(cluster)

    cluster.helm_upgrade(log_format="json")
    error = str(overtaken("--unattended", code=_HALTED, image=image_of(NEW)).result["error"])
    check("irreversible" in error and "apart from replacing" in error, error)
    cluster.helm_upgrade(image_of(TO))
    pipeline.upgrade("--unattended").finish()
    check_applied(cluster)
    return entry(FROM, TO, [run])


def beyond_standbys(ctx: Context) -> Entry:
    """A spare server excuses no untried audit device, and a failing probe gets at most one pod."""
    pipeline = new_pipeline(ctx)
    cluster = pipeline.cluster
    good, pods = cluster.values, pod_uids(cluster)
    cluster.helm_upgrade(server=_liveness("/bin/sh", "-c", "curl localhost:8200"))
    check("exits with code 127" in (error := refusal(pipeline)), error)
    halt = pipeline.upgrade("--no-trial").finish(_HALTED).result["halt"]
    check(len(pod_uids(cluster).items() - pods.items()) == 1, f"more than one pod has the probe: {halt}")
    cluster.helm_upgrade(server=None)
    pipeline.upgrade().finish()
    check_applied(cluster)

    cluster.helm_upgrade(extra_config=good.extra_config + BAD_AUDIT_DEVICE)
    with quota(ctx, {"pods": "3"}):
        error = refusal(pipeline)
        check("only a leader" in error and "pass --no-trial" in error and "--ignore-check" not in error, error)
    step_downs = 0
    for _ in range(2):
        run = pipeline.upgrade("--no-trial").finish((_HALTED, 6))
        step_downs += sum(map(done("stepDown"), run.events))
        check("audit" in str(run.result["halt"]), f"the halt does not name its cause: {run.result['halt']}")
    check(step_downs == 1, f"the runs have requested {step_downs} step-downs")
    cluster.helm_upgrade(extra_config=good.extra_config + audit_file("log", "stdout"))
    run = pipeline.upgrade().finish()
    check_applied(cluster)
    Baoctl(ctx, "status", *ON, *pipeline.trust, "--check", output="json", **pipeline.reader).finish()
    return entry(FROM, FROM, [run])


SCENARIOS = [
    Scenario(
        "checked-whole-pod", Stage.TRIAL, "the trial covers each container and probe", whole_pod, needs_chart=True
    ),
    Scenario("checked-restart", Stage.TRIAL, "a cure and a restart need their evidence", survives_restart),
    Scenario("checked-second-commit", Stage.TRIAL, "a commit arrives in mid-run", second_commit),
    Scenario(
        "checked-beyond-standbys",
        Stage.TRIAL,
        "faults that a new standby does not show",
        beyond_standbys,
        needs_chart=True,
    ),
]
