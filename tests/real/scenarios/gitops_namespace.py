"""baoctl's chart in a namespace that has rules. `status` names the cause of each failure."""

import json
import re
import shutil
from functools import partial
from typing import Any

from fixture.chart_values import PLUGIN_DIRECTORY
from fixture.lost_nodes import lost_nodes, node_of
from fixture.pod_webhook import mutating_pods
from fixture.waiting import until
from stack import helm
from stack.errors import StackError
from stack.paths import REPOSITORY
from stack.scenarios_run import Context

from .base import NAMESPACE, Scenario, Stage, check, entry, image_of
from .ca_rotation import _new_certificates, _store
from .chart_case import FROM, TO, Entry
from .everyday import check_applied
from .gitops import Release
from .unattended import policy, set_quota

_TEAM = {"team": "platform"}
_HAS_TEAM = "object.metadata.?labels.?team.orValue('') == 'platform'"
_PROBLEM = "Problem runner-failing"


def _network_policy(release: Release, name: str, **spec: Any) -> None:
    common = {"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy"}
    spec = {"podSelector": {}, "policyTypes": ["Ingress", "Egress"], **spec}
    release.ctx.stack.apply({**common, "metadata": {"name": name, "namespace": NAMESPACE}, "spec": spec})


def _pod_of(release: Release, job: str) -> str:
    """Wait for a pod of the Job that is Ready, and return its name."""

    def ready() -> str | None:
        pods = json.loads(release.kubectl("get", "pods", "-l", f"job-name={job}", "-o", "json").stdout)["items"]
        is_ready = (it for it in pods if any(state["ready"] for state in it["status"].get("containerStatuses", ())))
        return next((it["metadata"]["name"] for it in is_ready), None)

    return str(until(ready, 60, f"{job} runs"))


def _without_network(release: Release) -> None:
    """The run cannot store its result. While it waits for the API server, its node is lost."""
    job = release.start()
    release.status("networkPolicy.enabled", seconds=150)
    pod = _pod_of(release, job)
    check(node_of(release.cluster, pod) != node_of(release.cluster, "prod-0"), "the affinity has no effect")
    with lost_nodes(release.cluster, pod):
        release.follow(release.status("does not report", seconds=60), "it is powered off")
        until(lambda: not release.cluster.object("pods", pod), 90, "the pod is removed", every=1)
        release.kubectl("delete", "job", job)
    _network_policy(release, "api-server", egress=[{"ports": [{"port": 6443}]}])
    release.tick(3, says="networkPolicy.enabled")
    release.kubectl("delete", "networkpolicy", "api-server")


def company(ctx: Context) -> Entry:
    """A namespace's administrator meets Pod Security, a quota, a required label and default-deny policies."""
    resources = {"requests": {"cpu": "50m"}, "limits": {"cpu": "1", "memory": "512Mi"}}
    labels = tuple(_TEAM.items())
    release = Release(ctx, replicas=1, tls=True, restricted=True, resources=resources, labels=labels, egress_ports=())
    cluster = release.cluster
    server = {"labelSelector": {"matchLabels": {"component": "server"}}, "topologyKey": "kubernetes.io/hostname"}
    apart = {"requiredDuringSchedulingIgnoredDuringExecution": [server]}
    release.values.update(admissionPolicy=False, affinity={"podAntiAffinity": apart})
    release.kubectl("create", "rolebinding", "team", "--clusterrole=admin", "--user=team")
    release.installer = ctx.stack.kubeconfig_for("team", ())
    set_quota(release, {"limits.cpu": "3", "limits.memory": "2Gi"})
    _network_policy(release, "default-deny")
    with policy(release, "team-label", _HAS_TEAM, ("pods", "jobs", "cronjobs", "persistentvolumeclaims")):
        release.kubectl("label", "namespace", NAMESPACE, "pod-security.kubernetes.io/enforce=restricted")
        release.values["commonLabels"] = _TEAM
        with release:
            _without_network(release)
            notes = release.install(networkPolicy={"enabled": True}, auth={"audience": "vault"})
            release.create_login()
            for command in re.findall(r"^  (bao.*)", notes, re.MULTILINE):
                release.paste(command)
            release.install(auth={})
            release.tick(3, says="the value auth.audience")
            release.install(auth={"audience": "vault"})
            cluster.helm_upgrade(image_of(TO))
            release.tick(restarts=1)
            check_applied(cluster)
            check(len(release.saved()) == 1, f"the claim has {release.saved()}")
            check("baoctl-prod-trial" in release.kubectl("get", "events").stdout, "there was no trial")
            release.tick()
            release.status("the last run succeeded", lacks=_PROBLEM)
    return entry(FROM, TO, exit_code=0, replicas=1)


def _wrong_values(release: Release) -> None:
    before = dict(release.values)
    for values, says in (
        ({"cluster": "bao"}, "set the value cluster to prod"),
        ({"priorityClassName": "missing"}, "no PriorityClass with name missing"),
        ({"nodeSelector": {"pool": "none"}}, "didn't match Pod's node affinity/selector"),
        ({"extraEnv": [{"name": "A", "valueFrom": {"secretKeyRef": {"name": "gone", "key": "a"}}}]}, '"gone" not'),
        ({"extraArgs": ["--no-trail"]}, "--no-trail"),
    ):
        release.install(**values)
        if "extraArgs" in values:
            release.start()
        release.status(says, seconds=60)
        release.values = dict(before)
    # The released chart had no CPU limit, and did not pass --kind.
    release.install(resources={"requests": {"cpu": "600m"}}, extraArgs=["--kind=statefulset"])
    release.tick()
    release.status("the last run succeeded", lacks=_PROBLEM)
    release.values = before
    release.install()


def _next_mistakes(release: Release) -> None:
    """An earlier result hides no later fault, and has no output of an init container."""
    before, cluster = dict(release.values), release.cluster
    release.install(cluster="bao")
    release.status("set the value cluster to prod")
    release.install(cluster="prod", extraArgs=["--token-file=/typo"])
    release.tick(2)
    release.install(extraArgs=["--no-trail"])
    release.start()
    release.status("--no-trail", seconds=30)
    release.values = before
    release.install()
    release.tick()
    mount = {"name": "plugins", "mountPath": PLUGIN_DIRECTORY}
    prints = {"name": "plug", "image": image_of(FROM), "command": ["sh", "-c", "echo $((6 * 7))9f8e; exit 1"]}
    setting = f'plugin_directory = "{PLUGIN_DIRECTORY}"'
    cluster.helm_upgrade(
        plugin_volume=True, init_containers=({**prints, "volumeMounts": [mount]},), extra_config=setting
    )
    release.status("no unattended run has applied the pending change")
    release.tick(3, says="429f8e")
    release.status("init container plug exits", lacks=_PROBLEM)
    check("429f8e" not in str(release.stored()), f"the Lease has {release.stored()}")
    cluster.helm_upgrade(plugin_volume=False, init_containers=(), extra_config="")
    release.tick()


def _wrong_class(release: Release) -> None:
    release.install(snapshots={"storageClass": "gp3"})
    release.follow(release.status('"gp3" not found', seconds=60), "delete this empty claim")
    release.install(snapshots={})
    release.open_claim()


def _inject(spec: dict[str, Any], _creator: str, *, is_native: bool) -> None:
    if spec.get("serviceAccountName") == "baoctl":
        script = "trap exit TERM; sleep 3600 & wait"
        proxy = {"name": "proxy", "image": image_of(FROM), "command": ["sh", "-c", script]}
        native = {"restartPolicy": "Always"} if is_native else {}
        spec.setdefault("initContainers" if is_native else "containers", []).append({**proxy, **native})


def _mesh(release: Release) -> None:
    with mutating_pods(release.ctx.stack, NAMESPACE, partial(_inject, is_native=False)):
        until(lambda: "proxy" in _dry_run(release), 30, "the webhook injects")
        release.start()
        release.follow(release.status("the sidecar proxy", seconds=90), "delete the Job")
    with mutating_pods(release.ctx.stack, NAMESPACE, partial(_inject, is_native=True)):
        until(lambda: "initContainers" in _dry_run(release), 30, "the webhook injects")
        release.kubectl("wait", "--for=condition=Complete", f"job/{release.start()}", "--timeout=50s")
    release.status("the last run succeeded", lacks=_PROBLEM)


def _dry_run(release: Release) -> str:
    account = json.dumps({"spec": {"serviceAccountName": "baoctl"}})
    words = ("run", "probe", "--image=none", "--dry-run=server", "-o", "json", f"--overrides={account}")
    return str(release.kubectl(*words, check=False).stdout)


def _no_job(release: Release) -> None:
    release.kubectl("patch", "cronjob", "baoctl", "-p", json.dumps({"spec": {"suspend": True}}))
    release.follow(release.status("is suspended"), "To resume it")
    set_quota(release, {"count/jobs.batch": "0"})
    # After 25 events about one object, Kubernetes reports only one in five minutes.
    release.kubectl("delete", "cronjob", "baoctl")
    release.install(schedule="* * * * *")
    release.status("exceeded quota", seconds=90)
    release.paste("baoctl status prod -n vault --check --allow-plain-http", 5)
    release.kubectl("delete", "resourcequota", "tight")
    succeeded = partial(release.kubectl, "get", "cronjob", "baoctl", "-o", "jsonpath={.status.lastScheduleTime}")
    until(lambda: succeeded().stdout, 90, "a timed run starts", every=2)
    release.status("the last run succeeded", lacks=_PROBLEM)


def broken(ctx: Context) -> Entry:
    """Wrong values, a sidecar, and a CronJob that starts no run."""
    release = Release(ctx, replicas=1)
    _wrong_class(release)
    with release:
        release.create_login()
        release.status("has not finished a run yet", seconds=30)
        _wrong_values(release)
        _next_mistakes(release)
        _mesh(release)
        _no_job(release)
    return entry(FROM, FROM, exit_code=0, replicas=1)


def advice(ctx: Context) -> Entry:
    """The advice for RollingUpdate, for a new CA and for a client certificate makes the next run succeed."""
    with Release(ctx, replicas=1, tls=True, update_strategy="RollingUpdate") as release:
        cluster = release.cluster
        release.create_login()
        release.tick(3, says="uses RollingUpdate")
        release.status("Set server.updateStrategyType to OnDelete", lacks="baoctl rbac")
        cluster.helm_upgrade(update_strategy="OnDelete")
        release.tick()
        certificates = _new_certificates(cluster)
        _store(cluster, certificates)
        release.tick(3, says="failed verification")
        mounted = partial(release.kubectl, "exec", "prod-0", "--", "cat", "/tls/tls.crt")
        until(lambda: mounted().stdout == certificates["tls.crt"], 150, "the kubelet updates the file", every=2)
        release.follow(release.status("a renewal has replaced the CA"), "a renewal has replaced the CA")
        release.tick()
        release.install(extraArgs=["--client-cert=/client/tls.crt", "--client-key=/client/tls.key"])
        release.tick(2, says="extraVolumeMounts")
        release.install(
            extraVolumes=[{"name": "client", "secret": {"secretName": "prod-tls"}}],
            extraVolumeMounts=[{"name": "client", "mountPath": "/client"}],
        )
        release.tick()
    return entry(FROM, FROM, exit_code=0, replicas=1)


def umbrella(ctx: Context) -> Entry:
    """A parent chart in another namespace moves baoctl and its policy with `global.namespace`."""
    release, parent = Release(ctx, replicas=1), ctx.workdir / "parent"
    shutil.copytree(REPOSITORY / "examples/chart", parent / "charts/baoctl")
    (parent / "Chart.yaml").write_text(json.dumps({"apiVersion": "v2", "name": "parent", "version": "1.0.0"}))
    values = {"global": {"namespace": NAMESPACE, "imagePullSecrets": ["pull"]}, "baoctl": release.values}
    run = partial(helm.run, ctx.stack.kubeconfig, ctx.stack.workdir, "-n", "default", stdin=json.dumps(values))
    run("install", "parent", str(parent), "--values=-")
    try:
        release.open_claim()
        release.create_login()
        release.tick()
        secrets = release.kubectl("get", "job", "baoctl-run-0", "-o", "jsonpath={..imagePullSecrets}").stdout
        check(json.loads(secrets) == [{"name": "pull"}], f"the pod has the Secrets {secrets}")
        try:
            release.cluster.helm_upgrade(image_of("2.7.2"))
        except (StackError, RuntimeError) as error:
            check("raising maxVersion" in str(error), str(error))
        check("2.7.2" not in str(release.cluster.object("statefulsets", "prod")["spec"]), "the StatefulSet has 2.7")
    finally:
        run("uninstall", "parent")
    return entry(FROM, FROM, exit_code=0, replicas=1)


SCENARIOS = [
    Scenario("gitops-company", Stage.NODES, "baoctl's chart fits a company's namespace", company, nodes=4),
    Scenario("gitops-broken", Stage.CHART, "status names why baoctl's chart does not run", broken),
    Scenario("gitops-advice", Stage.CHART, "a user of that chart can follow its advice", advice),
    Scenario("gitops-umbrella", Stage.CHART, "that chart follows global.namespace", umbrella),
]
