"""A failed trial refuses an upgrade only if a real server would fail too."""

from typing import Any

from fixture.chart_values import PLUGIN_DIRECTORY
from fixture.cloud import Cloud
from fixture.pod_webhook import like_openshift, mutating_pods
from fixture.transit import transit_seal
from stack.scenarios_run import Context

from .base import NAMESPACE, Scenario, Stage, check, entry, image_of
from .chart import served
from .chart_case import Entry, check_secret
from .rest import pod_uids
from .restarted import renewed
from .seals import stanza
from .service_case import check_mentions, serves_every_request
from .trial_case import (
    DOWNTIME,
    IRREVERSIBLE,
    NEW,
    OLD,
    REFUSED,
    REPLACEMENT,
    RESTART,
    Tried,
    enforce_pod_security,
    expect,
    untouched,
)


def _network_policy(namespace: str, name: str, **spec: object) -> dict[str, Any]:
    """Return a policy for every pod of the namespace."""
    return {
        "apiVersion": "networking.k8s.io/v1",
        "kind": "NetworkPolicy",
        "metadata": {"name": name, "namespace": namespace},
        "spec": {"podSelector": {}, **spec},
    }


def _upgrades_with_warning(user: Tried, *texts: str) -> Entry:
    user.cluster.helm_upgrade(image_of(NEW))
    with served(user.ctx, user.cluster, NEW) as beside:
        result = user.upgrade(*IRREVERSIBLE)
    expect(result, "warn", "")
    check_mentions([it for it in result["findings"] if it["id"] == "trial.server"], *texts)
    check_secret(user.cluster)
    return entry(OLD, NEW, [], beside, exit_code=0)


def blocked(ctx: Context) -> Entry:
    """Only the servers reach the transit seal, first by a policy of its namespace, and then by a default deny."""
    with transit_seal(ctx.stack, image_of(OLD)) as seal:
        user = Tried(ctx, seal=seal, egress_ports=())
        servers = {"namespaceSelector": {}, "podSelector": {"matchLabels": {"component": "server"}}}
        ctx.stack.apply(_network_policy("keys", "only-servers", ingress=[{"from": [servers]}]))
        expect(user.run("preflight", "--to", NEW, "--trial", *IRREVERSIBLE), "warn", "")
        ctx.stack.kubectl("delete", "-n", "keys", "networkpolicy", "only-servers")

        ctx.stack.apply(_network_policy(NAMESPACE, "default-deny", policyTypes=["Ingress", "Egress"]))
        return _upgrades_with_warning(user, "default-deny", "baoctl.openbao.org/trial")


def firewall(ctx: Context) -> Entry:
    """A firewall outside Kubernetes keeps the trial from the registry of an unchanged seal plugin."""
    with Cloud() as cloud:
        config = f'plugin_directory = "{PLUGIN_DIRECTORY}"\nplugin_auto_download = true\n'
        user = Tried(ctx, extra_config=config + stanza(cloud, "kms", "awskms"), plugin_volume=True, **cloud.values())
        cloud.blocks = user.is_trial
        return _upgrades_with_warning(user)


def openshift(ctx: Context) -> Entry:
    """Without the settings that admission gives the only server, the trial cannot read its key, or is rejected."""
    with mutating_pods(ctx.stack, NAMESPACE, like_openshift):
        user = Tried(ctx, to=OLD, replicas=1, openshift=True, secret_mode=0o440)
        for level in ("baseline", "restricted"):
            enforce_pod_security(ctx, level)
            before = pod_uids(user.cluster)
            expect(user.upgrade(*RESTART, expect=REFUSED), "unknown", "could not run")
            user.upgrade(*RESTART, "--ignore-check", "trial.server")
            renewed(before, user.cluster)
            check_secret(user.cluster)
    return entry(OLD, OLD, replicas=1, exit_code=0)


def lost_dependencies(ctx: Context) -> Entry:
    """The only server still runs, but could not start without its audit folder, its Secret or its seal token."""
    tokens = ("-n", "keys", "exec", "keys", "--", "bao", "token")
    with transit_seal(ctx.stack, image_of(OLD)) as seal:
        ctx.stack.kubectl(*tokens, "create", "-id=revocable")
        config = "unsafe_allow_api_audit_creation = true\n"
        revocable = seal.replace("test-only", "revocable")
        # The server's user cannot create this folder.
        folder = "/audit"
        user = Tried(
            ctx, to=OLD, replicas=1, seal=revocable, extra_config=config, plugin_volume=True, volume_path=folder
        )
        cluster, before = user.cluster, pod_uids(user.cluster)
        log = f"{folder}/audit.log"
        cluster.admin("PUT", "sys/audit/by-api", {"type": "file", "options": {"file_path": log}})
        with untouched(cluster):
            cluster.helm_upgrade(plugin_volume=False)
            user.refused("trial.server", folder, DOWNTIME)
            cluster.helm_upgrade(plugin_volume=True)

            data = cluster.object("secrets", "prod-seal")["data"]
            cluster.api.delete(cluster.shape.path("secrets", "prod-seal"))
            user.refused("trial.server", "prod-seal", *RESTART)
            cluster.api.create(cluster.shape.path("secrets"), {"metadata": {"name": "prod-seal"}, "data": data})

            ctx.stack.kubectl(*tokens, "revoke", "revocable")
            user.refused("trial.server", "permission denied", *RESTART)
        cluster.helm_upgrade(seal=seal)
        user.upgrade(*RESTART)
        renewed(before, cluster)
        check_secret(cluster)
    return entry(OLD, OLD, replicas=1, exit_code=0)


def init_containers(ctx: Context) -> Entry:
    """The only server keeps running until its new init container can succeed."""
    config = f'plugin_directory = "{PLUGIN_DIRECTORY}"\n'
    user = Tried(ctx, to=OLD, replicas=1, plugin_volume=True, extra_config=config)
    cluster, before = user.cluster, pod_uids(user.cluster)
    mount = {"name": "plugins", "mountPath": PLUGIN_DIRECTORY}
    working = {"name": "download", "image": image_of(OLD), "command": ["true"], "volumeMounts": [mount]}
    with untouched(cluster):
        cluster.helm_upgrade(init_containers=({**working, "command": ["sh", "-c", "echo 404 Not Found; exit 1"]},))
        user.refused("trial.server", "404 Not Found", DOWNTIME)
        cluster.helm_upgrade(init_containers=({**working, "securityContext": {"runAsUser": 0}},))
        user.refused(REPLACEMENT, "runAsNonRoot", DOWNTIME)
        check(all(serves_every_request(cluster, it) for it in ("prod", "prod-active")), "a Service fails requests")
    cluster.helm_upgrade(init_containers=({**working, "securityContext": {"runAsUser": 0, "runAsNonRoot": False}},))
    user.upgrade(DOWNTIME)
    renewed(before, cluster)
    check_secret(cluster)
    return entry(OLD, OLD, replicas=1, exit_code=0)


SCENARIOS = [
    Scenario("trial-init-containers", Stage.TRIAL, "a new init container fails, or may not run", init_containers),
    Scenario("trial-blocked", Stage.TRIAL, "NetworkPolicies block only the trial", blocked, nodes=3),
    Scenario("trial-firewall", Stage.TRIAL, "a plugin registry blocks only the trial", firewall, needs_plugins=True),
    Scenario("trial-openshift", Stage.TRIAL, "admission treats the trial and the server differently", openshift),
    Scenario("trial-lost-dependencies", Stage.TRIAL, "the only server could not start again", lost_dependencies),
]
