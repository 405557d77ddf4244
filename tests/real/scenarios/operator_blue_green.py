"""What the operator would do beside a blue/green upgrade: the servers' Role, its Services, read replicas and Jobs."""

from functools import partial
from typing import Any

from fixture import names
from fixture.operated import OperatedCluster
from fixture.real_operator import Manifest
from fixture.still_managed import server_states
from fixture.waiting import until
from stack.network import NODE_IP
from stack.operator import Operator
from stack.scenarios_run import Context

from .base import Baoctl, Scenario, Stage, check, consent, entry, image_of
from .events import done
from .locked import marks
from .operator_case import FROM, TO, Entry, User, check_version, operated_cluster, under_load

_TO_2_7 = "2.7.2"
_OVERRIDE, _AS_OPERATOR = "--maintenance-override", "--as-operator"
_REFUSED, _HALTED, _PAUSED = 3, 5, 7
_SPEC = {"observability": {"metrics": {"enabled": True}}, "readReplicas": {"replicas": 1}}


def _check_routes(cluster: OperatedCluster, revision: str, *services: str) -> bool:
    """Returns True, so that `until` can repeat it."""
    prefix = f"{cluster.name}-{revision}-"
    for service in services:
        pods = cluster.endpoints(service)
        check(pods and all(it.startswith(prefix) for it in pods), f"Service {service} reaches {pods}, not {prefix}*")
    return True


def _replica(cluster: OperatedCluster) -> tuple[str, int]:
    return server_states(cluster)[f"{cluster.name}-read-0"]


def _copy_public_service(cluster: OperatedCluster, name: str, is_owned: bool) -> None:
    """An owned copy stands for the operator's Service for ACME, which would need an ACME server."""
    public = cluster.object("services", f"{cluster.name}-public")
    metadata: Manifest = {"name": name}
    if is_owned:
        metadata |= {key: public["metadata"][key] for key in ("labels", "ownerReferences")}
        metadata["annotations"] = {"openbao.org/maintenance": "true"}
    spec = {key: public["spec"][key] for key in ("selector", "ports")}
    cluster.api.create(cluster.shape.path("services"), {"metadata": metadata, "spec": spec})
    cluster.patch("services", name, {"metadata": {"annotations": None}}, "kubectl-patch")
    until(lambda: cluster.endpoints(name), 30, f"Service {name} has endpoints")


def _finding(run: Baoctl, check_id: str) -> dict[str, Any]:
    return dict(next(it for it in run.result["findings"] if it["id"] == check_id))


def _remove_role_access(ctx: Context, cluster: OperatedCluster, user: User) -> None:
    """Leave the user with the Role of baoctl 0.9.0."""
    account = user.name.rsplit(":", 1)[1]
    roles = f"/apis/rbac.authorization.k8s.io/v1/namespaces/{cluster.namespace}"
    for binding in cluster.api.get(f"{roles}/rolebindings")["items"]:
        if any(it["name"] == account for it in binding["subjects"]):
            path = f"{roles}/roles/{binding['roleRef']['name']}"
            rules = cluster.api.get(path)["rules"]
            cluster.api.merge(path, {"rules": [it for it in rules if it["resources"] != ["roles"]]})
    ctx.say(f"  {account} may no longer read Roles")


def metrics(ctx: Context) -> Entry:
    """Each Service reaches green, and the read replica restarts once, although 2.7 changes its listener."""
    with under_load(ctx, TO, _TO_2_7, blue_green=True, spec=_SPEC) as (cluster, beside):
        user, earlier = (User(ctx, cluster, "--for", "bluegreen", _OVERRIDE) for _ in range(2))
        upgrade = ("upgrade bluegreen", "--to", _TO_2_7, *consent(_TO_2_7), _OVERRIDE, "--yes")
        _remove_role_access(ctx, cluster, earlier)
        message = _finding(earlier.run(*upgrade, expect=_REFUSED), "service.selectors")["message"]
        check(f"{cluster.name}-metrics" in message and "Role" in message, f"another refusal: {message}")

        _copy_public_service(cluster, "owned", is_owned=True)
        _copy_public_service(cluster, "clients", is_owned=False)
        refusal = _finding(user.run(*upgrade, expect=_REFUSED), "service.selectors")
        check("Service clients" in refusal["message"], f"another refusal: {refusal}")
        (command,) = (it["command"] for it in refusal["nextSteps"] if it.get("command"))
        ctx.stack.kubectl(*_without_connection(command["args"]))

        before = _replica(cluster)
        first = user.run(*upgrade, "--until", "cutover", expect=_PAUSED)
        green, replaced = cluster.status()["blueGreen"]["greenRevision"], _replica(cluster)
        check(all(green in it for it in cluster.voters()), f"the voters are {cluster.voters()}")
        check(replaced != before, "the read replica was not replaced")
        last = user.run("upgrade promote", _OVERRIDE, "--yes")
        _check_routes(cluster, green, f"{cluster.name}-metrics", "owned")
        check_version(cluster, _TO_2_7)
        check(_replica(cluster) == replaced, "the read replica was replaced again")
    check(not (left := marks(cluster)), f"annotations are left: {left}")
    return entry(TO, _TO_2_7, [first, last], beside)


def _without_connection(words: list[str]) -> list[str]:
    """Let the administrator run a command that was printed for the user's kubeconfig."""
    if "--kubeconfig" not in words:
        return words
    at = words.index("--kubeconfig")
    return words[:at] + words[at + 2 :]


def metrics_rollback(ctx: Context) -> Entry:
    """A run is killed between the read replica's configuration and its pod, resumed, and rolled back."""
    with under_load(ctx, blue_green=True, spec=_SPEC) as (cluster, beside):
        user, flags = User(ctx, cluster, "--for", "bluegreen", _AS_OPERATOR), (_AS_OPERATOR, "--yes")
        blue = cluster.shape.revision
        _copy_public_service(cluster, "owned", is_owned=True)
        services = (f"{cluster.name}-metrics", "owned")
        killed = user.start("upgrade bluegreen", "--to", TO, "--until", "cutover", *flags)
        killed.until(done("writeReplicaConfig"), 300)
        killed.kill()
        resumed = user.run("resume", *flags, expect=_PAUSED)
        green = cluster.status()["blueGreen"]["greenRevision"]
        until(lambda: _check_routes(cluster, green, *services), 15, "the Services reach green")
        rollback = user.run("upgrade rollback", *flags)
        _check_routes(cluster, blue, *services)
        check_version(cluster, FROM)
    return entry(FROM, FROM, [resumed, rollback], beside)


def next_changes(ctx: Context) -> Entry:
    """After the upgrade come a restart, a switch to rolling upgrades, and a commit that stops the operator."""
    cluster = operated_cluster(ctx, FROM, (TO, _TO_2_7), blue_green=True, replicas=1)
    user = User(ctx, cluster, "--for", "bluegreen", _OVERRIDE)
    user.run("upgrade bluegreen", "--to", TO, "--until", "cutover", _OVERRIDE, "--yes", expect=_PAUSED)
    promote = next(it["command"]["args"] for it in user.run("status").result["nextSteps"] if it.get("command"))
    runs = [Baoctl(ctx, *promote, "--yes", kubeconfig=user.kubeconfig).finish()]
    applied = _voters(cluster)["metadata"]["annotations"][names.GENERATION]
    check(applied == str(cluster.resource()["metadata"]["generation"]), f"the operator has applied only {applied}")
    check_version(cluster, TO)

    user, flags = User(ctx, cluster, _AS_OPERATOR), (_AS_OPERATOR, "--allow-downtime", "--yes")
    runs.append(user.run("upgrade rolling", "--restart", *flags))
    status = _voters(cluster)["status"]
    check(status["currentRevision"] == status["updateRevision"], f"after the restart, the StatefulSet has {status}")

    cluster.change({"resources": {"requests": {"memory": "130Mi"}}})
    until(lambda: not _voters(cluster)["status"].get("updatedReplicas"), 60, "the operator changes the template")
    cluster.change({"upgrade": {"strategy": "RollingUpdate"}})
    until(lambda: cluster.status()["acceptedUpgradeStrategy"] == "RollingUpdate", 60, "the operator switches")
    runs.append(user.run("upgrade rolling", "--to", _TO_2_7, *consent(_TO_2_7), *flags))
    check(set(cluster.versions().values()) == {_TO_2_7}, f"the server runs {cluster.versions()}")

    for period, expected in (("30d", _HALTED), ("720h", 0)):
        user.run("pause", "--wait")
        cluster.change({"tls": {"rotationPeriod": period}})
        user.run("upgrade rolling", "--unattended", *flags, expect=expected)
    return entry(FROM, _TO_2_7, runs, replicas=1)


def _voters(cluster: OperatedCluster) -> Manifest:
    name = f"{cluster.name}-{cluster.status()['blueGreen']['blueRevision']}"
    return dict(cluster.object("statefulsets", name))


def _probe(cluster_name: str) -> Manifest:
    """A container that succeeds only if it reaches a server."""
    address = f"https://{cluster_name}-public:{names.API_PORT}"
    attempt = f"BAO_CLIENT_TIMEOUT=5s BAO_MAX_RETRIES=1 bao status -address={address} -tls-skip-verify"
    # Under a policy, a new pod has no network in its first seconds.
    script = " || ".join([attempt] * 4)
    return {"image": image_of(FROM), "command": ["sh"], "args": ["-c", script]}


def _check_policy_is_enforced(cluster: OperatedCluster) -> None:
    confined = {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}}
    spec = {
        "restartPolicy": "Never",
        "securityContext": {"runAsNonRoot": True, "runAsUser": 1000, "seccompProfile": {"type": "RuntimeDefault"}},
        "containers": [{"name": "probe", "securityContext": confined, **_probe(cluster.name)}],
    }
    cluster.api.create(cluster.shape.path("pods"), {"metadata": {"name": "unlabelled"}, "spec": spec})

    def ended() -> str | None:
        phase = str(cluster.object("pods", "unlabelled")["status"]["phase"])
        return phase if phase in ("Succeeded", "Failed") else None

    check(until(ended, 90, "the pod without labels ends") == "Failed", "a pod without labels reaches the servers")
    cluster.api.delete(f"{cluster.shape.path('pods')}/unlabelled")


def jobs_under_policy(ctx: Context, strategy: str, flag: str) -> Entry:
    """The Jobs reach the servers through the operator's NetworkPolicy, which stops a pod without its labels."""
    is_blue_green = strategy == "bluegreen"
    # The tests' own requests come from outside the pods' network.
    tests = {"from": [{"ipBlock": {"cidr": f"{NODE_IP}/32"}}], "ports": [{"port": names.API_PORT, "protocol": "TCP"}]}
    spec: Manifest = {"network": {"ingressRules": [tests]}}
    if is_blue_green:
        spec["upgrade"] = {"blueGreen": {"verification": {"prePromotionHook": _probe("prod")}}}
    with under_load(ctx, blue_green=is_blue_green, spec=spec) as (cluster, beside):
        _check_policy_is_enforced(cluster)
        if flag == _OVERRIDE:
            # Only the Role for --as-operator may look up the operator's default.
            cluster.change({"upgrade": {"image": cluster.operator.build.image("upgrade")}})
        flags = (flag, "--step-down-via", "job")
        user = User(ctx, cluster, "--for", strategy, *flags)
        run = user.run(f"upgrade {strategy}", "--to", TO, *flags, "--yes")
        for action in ("stepDown", *(["runHook"] if is_blue_green else [])):
            check(any(map(done(action), run.events)), f"the run has no action {action}")
        check_version(cluster, TO)
    check(not (left := cluster.objects("jobs")), f"Jobs are left: {[it['metadata']['name'] for it in left]}")
    return entry(FROM, TO, [run], beside)


SCENARIOS = [
    Scenario(f"operator-{name}", Stage.OPERATOR, summary, body, operator=Operator.RELEASE, nodes=nodes)
    for name, summary, body, nodes in (
        ("bluegreen-metrics", "blue/green to 2.7 with metrics, other Services and a read replica", metrics, 0),
        ("bluegreen-metrics-back", "the same cluster through a kill and a rollback", metrics_rollback, 0),
        ("bluegreen-next", "a restart and a rolling upgrade after blue/green", next_changes, 0),
        (
            "bluegreen-jobs",
            "the hook and the step-down Job pass the NetworkPolicy",
            partial(jobs_under_policy, strategy="bluegreen", flag=_OVERRIDE),
            3,
        ),
        (
            "rolling-job",
            "the step-down Job of a rolling upgrade passes the NetworkPolicy",
            partial(jobs_under_policy, strategy="rolling", flag=_AS_OPERATOR),
            3,
        ),
    )
]
