"""Trials of good changes: they pass or only warn, and affect nothing else."""

import base64
import os
import secrets
import signal
import time
from dataclasses import replace
from pathlib import Path
from typing import Any

from fixture import chart_release
from fixture.chart_values import PLUGIN_DIRECTORY, SEAL_DIRECTORY
from fixture.cloud import Cloud, checksum
from fixture.key_holder import KeyHolder
from fixture.node import Node
from fixture.node_faults import volume_path
from fixture.transit import transit_seal
from fixture.waiting import until
from stack import tools
from stack.network import NODE_IP
from stack.scenarios_run import Context

from .base import NAMESPACE, ON, Baoctl, Scenario, Stage, built, check, entry, image_of, upgrade, watched
from .chart import served
from .chart_case import Entry, check_secret
from .drills_postgresql import database
from .locked import locked
from .migrate_case import printed
from .printed_role import ACCOUNT, printed_role
from .trial_case import (
    IRREVERSIBLE,
    NEW,
    OLD,
    POD,
    REFUSED,
    RESTART,
    Tried,
    applied,
    audit_file,
    enforce_pod_security,
    expect,
    quota,
    untouched,
)

_LOADED = "decrypted the cluster's keys"
_UNKNOWN = 10


def _upgrade(user: Tried, text: str, *flags: str, **changes: Any) -> Entry:
    user.cluster.helm_upgrade(image_of(NEW), **changes)
    with served(user.ctx, user.cluster, NEW) as beside:
        expect(user.upgrade(*IRREVERSIBLE, *flags), "pass", text)
    check_secret(user.cluster)
    return entry(OLD, NEW, [], beside, exit_code=0)


def shamir(ctx: Context) -> Entry:
    """The servers use TLS, and their namespace enforces Pod Security `restricted`."""
    user = Tried(ctx, shamir=True, tls=True, retry_join=(0, 1), restricted=True)
    enforce_pod_security(ctx, "restricted")
    with KeyHolder(user.cluster):
        return _upgrade(user, "need the unseal keys", "--wait-for-unseal")


def transit(ctx: Context) -> Entry:
    """The upgrade also adds an audit device on the data volume, which the trial's pod lacks."""
    with transit_seal(ctx.stack, image_of(OLD)) as seal:
        user = Tried(ctx, seal=seal, log_format="json")
        for node in user.cluster.nodes():
            ctx.stack.kubectl("exec", "-n", NAMESPACE, node.name, "--", "mkdir", "/openbao/data/logs")
        return _upgrade(user, _LOADED, extra_config=audit_file("log", "/openbao/data/logs/audit.log"))


def operator(ctx: Context) -> Entry:
    """The operator's admission lock permits the trial's pod."""
    cluster, _ = built(ctx, OLD, NEW)
    with locked(cluster, "before0.4"), watched(ctx, cluster, NEW) as beside:
        run = upgrade(ctx, NEW, "--as-operator", *IRREVERSIBLE).finish()
    expect(run.result, "pass", _LOADED)
    return entry(OLD, NEW, [run], beside)


def _only_owned_pods() -> list[dict[str, Any]]:
    common = {"apiVersion": "admissionregistration.k8s.io/v1", "metadata": {"name": "only-owned-pods"}}
    rule = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"]}
    validations = [{"expression": "has(object.metadata.ownerReferences)"}]
    policy = {"matchConstraints": {"resourceRules": [rule]}, "validations": validations}
    binding = {"policyName": "only-owned-pods", "validationActions": ["Deny"]}
    return [
        {**common, "kind": "ValidatingAdmissionPolicy", "spec": policy},
        {**common, "kind": "ValidatingAdmissionPolicyBinding", "spec": binding},
    ]


def limits(ctx: Context) -> Entry:
    """A smaller Role, a quota and an admission policy need a waiver. A plugin on the data volume only warns."""
    user = Tried(ctx, replicas=1, extra_config='plugin_directory = "/openbao/data"\n')
    cluster = user.cluster

    def refuses_pods() -> bool:
        probe = ("run", "-n", NAMESPACE, "probe", "--image=none", "--dry-run=server")
        return bool(ctx.stack.kubectl(*probe, check=False).returncode)

    with printed_role(ctx, "--no-trial") as user.kubeconfig:
        result = user.upgrade(*RESTART, expect=REFUSED)
        expect(result, "unknown", "cannot create resource")
        user.upgrade(*RESTART, "--no-trial")
        step, _ = next(it for it in result["findings"] if it["id"] == "trial.server")["nextSteps"]
        subject = ("--subject", f"serviceaccount:{NAMESPACE}:{ACCOUNT}")
        ctx.stack.apply(*Baoctl(ctx, *step["command"]["args"], *subject, output="json").finish().result["items"])
        expect(user.run("preflight", "--trial"), "pass", _LOADED)
    user.kubeconfig = None

    for limit, text in (
        (quota(ctx, {"pods": "1"}), "exceeded quota"),
        (applied(ctx, *_only_owned_pods()), "only-owned-pods"),
    ):
        with limit:
            until(refuses_pods, 30, "Kubernetes refuses another pod")
            expect(user.upgrade(*RESTART, expect=REFUSED), "unknown", text)
            user.upgrade(*RESTART, "--no-trial")
        until(lambda: not refuses_pods(), 30, "Kubernetes accepts another pod")

    binary = Path(volume_path(cluster, 0), "probe")
    binary.write_bytes((tools.plugins() / "probe").read_bytes())
    binary.chmod(0o755)
    cluster.admin("PUT", "sys/plugins/catalog/secret/probe", {"command": "probe", "sha256": checksum("probe")})
    cluster.admin("POST", "sys/mounts/app", {"type": "probe"})
    expect(user.upgrade(*RESTART), "warn", "app/, whose plugin only a real server's pod has")
    cluster.admin("GET", "app/ping")
    return entry(OLD, OLD, replicas=1, exit_code=0)


def containers(ctx: Context) -> Entry:
    """Only the init container that supplies a plugin runs, and nothing selects the pod."""
    with Cloud() as cloud:
        image, mount = image_of(OLD), {"name": "plugins", "mountPath": PLUGIN_DIRECTORY}
        download = f"wget -O {PLUGIN_DIRECTORY}/probe http://{cloud.address}/probe; chmod 755 {PLUGIN_DIRECTORY}/probe"
        others: dict[str, Any] = {
            "init_containers": (
                {"name": "plugins", "image": image, "command": ["sh", "-ec", download], "volumeMounts": [mount]},
                {"name": "unneeded", "image": image, "command": ["true"]},
            ),
            "extra_containers": ({"name": "agent", "image": image, "command": ["sleep", "3600"]},),
        }
        config = f'plugin_directory = "{PLUGIN_DIRECTORY}"\n'
        user = Tried(ctx, replicas=1, retry_join=(0,), plugin_volume=True, extra_config=config, **others)
        cluster = user.cluster
        cluster.admin("PUT", "sys/plugins/catalog/secret/probe", {"command": "probe", "sha256": checksum("probe")})
        cluster.admin("POST", "sys/mounts/app", {"type": "probe"})
        step = str(user.upgrade(*RESTART, "--dry-run")["plan"]["steps"][0])
        check("init container plugins" in step and "unneeded" not in step, f"the first step is {step}")
        with untouched(cluster):
            run = user.start("preflight", "--trial")
            pod = until(lambda: (it := user.pod()) and it["status"].get("podIP") and it, 60, "the pod has an address")
            while run.running:
                slices = ctx.stack.kubectl("get", "-n", NAMESPACE, "endpointslices", "-o", "json").stdout
                check(POD not in slices, "a Service selects the trial's pod")
                check(not Node(pod | {"spec": cluster.object("pods", "prod-0")["spec"]}, None).health(), "it listens")
            expect(run.finish().result, "pass", "the code of container unneeded, the code of container agent")
        containers = pod["spec"]["initContainers"] + pod["spec"]["containers"]
        names = [it["name"] for it in containers if it["command"] != ["/baoctl-trial-runs-no-code"]]
        check(names == ["plugins", "openbao"], f"the pod runs the containers {names}")
        check(cluster.peers() == {"prod-0": True}, f"Raft lists {cluster.peers()}")
    return entry(OLD, OLD, replicas=1, exit_code=0)


def killed(ctx: Context) -> Entry:
    """The pod stops after baoctl is killed, and Ctrl-C removes it."""
    user = Tried(ctx, replicas=1)

    def phase() -> str:
        return str((user.pod() or {}).get("status", {}).get("phase"))

    with untouched(user.cluster):
        for reached, delay in (("Pending", 0), ("Running", 4)):
            run = user.start("upgrade rolling", "--yes", *RESTART)
            until(lambda wanted=reached: phase() == wanted, 60, f"the pod is {reached}", every=0.05)
            time.sleep(delay)
            run.kill()
            until(lambda: phase() in ("Succeeded", "Failed"), 40, "the pod stops")
        run = user.start("upgrade rolling", "--yes", *RESTART)
        until(lambda: phase() == "Running", 60, "another trial runs")
        run.signal(signal.SIGINT)
        run.finish(130)
        check(user.pod() is None, "Ctrl-C left the pod")
    expect(user.upgrade(*RESTART), "pass", _LOADED)
    return entry(OLD, OLD, replicas=1, exit_code=0)


def _load_whole(ctx: Context, snapshot: Path) -> None:
    """Load a snapshot without the filter, into a server that has only the cluster's seal."""
    config = f"""
        api_addr = "http://127.0.0.1:8200"
        cluster_addr = "https://127.0.0.1:8201"
        listener "tcp" {{ address = "127.0.0.1:8200" tls_disable = true }}
        storage "raft" {{ path = "/tmp" performance_multiplier = 1 }}
        seal "static" {{ current_key = "file://{SEAL_DIRECTORY}/key" current_key_id = "1" }}
    """
    container = {
        "name": "copy",
        "image": image_of(OLD),
        "command": ["sh", "-ec", 'echo "$0" >/tmp/config.hcl; bao server -config=/tmp/config.hcl', config],
        "env": [{"name": "BAO_ADDR", "value": "http://127.0.0.1:8200"}],
        "volumeMounts": [{"name": "seal", "mountPath": SEAL_DIRECTORY}, {"name": "whole", "mountPath": "/whole"}],
    }
    ctx.stack.kubectl("create", "-n", NAMESPACE, "secret", "generic", "prod-whole", f"--from-file=snap={snapshot}")
    volumes = [{"name": it, "secret": {"secretName": f"prod-{it}"}} for it in ("seal", "whole")]
    spec = {"containers": [container], "volumes": volumes}
    metadata = {"name": "copy", "namespace": NAMESPACE}
    ctx.stack.apply({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec})

    def shell(script: str, text: str = "") -> str:
        return str(
            ctx.stack.kubectl("exec", "-i", "-n", NAMESPACE, "copy", "--", "sh", "-ec", script, input=text).stdout
        )

    output = until(lambda: shell("bao operator init"), 60, "the copy is initialized", every=1)
    root = output.split("Initial Root Token: ")[1].split()[0]
    restore = "BAO_TOKEN=$(cat) bao operator raft snapshot restore -force /whole/snap; echo done"
    until(lambda: shell(restore, root), 60, "the copy loads the snapshot", every=1)


def no_side_effects(ctx: Context) -> Entry:
    """With leases and a rotation due, no trial connects to the database. An unfiltered copy does."""
    with database() as log:
        user = Tried(ctx, replicas=1)
        cluster, snapshot = user.cluster, ctx.workdir / "prod.snap"
        url = f"postgres://postgres@{NODE_IP}/postgres?sslmode=disable"
        connection = {"plugin_name": "postgresql-database-plugin", "connection_url": url, "allowed_roles": "*"}
        cluster.admin("POST", "sys/mounts/db", {"type": "database"})
        cluster.admin("POST", "db/config/pg", connection)
        create = ["CREATE ROLE \"{{name}}\" WITH LOGIN PASSWORD '{{password}}'"]
        for seconds in (3600, *range(4, 40, 4)):
            cluster.admin(
                "POST", "db/roles/app", {"db_name": "pg", "creation_statements": create, "default_ttl": seconds}
            )
            name = cluster.admin("GET", "db/creds/app").data["username"]
            if seconds == 3600:
                cluster.admin(
                    "POST", "db/static-roles/static", {"db_name": "pg", "username": name, "rotation_period": 5}
                )

        def others() -> set[str]:
            lines = log.read_text().split("connection received: host=")[1:]
            return {it.split()[0] for it in lines} - {cluster.node(0).address}

        user.run("snapshot save", snapshot)
        expect(user.run("preflight", "--to", NEW, "--trial", "--allow-downtime", *IRREVERSIBLE), "pass", _LOADED)
        verify = ("snapshot", "verify", *ON, snapshot, "--trial")
        message = Baoctl(ctx, *verify, output="json").finish().result["message"]
        check("It opens" in message and "were not read" in message, f"the message is {message}")
        check(not others(), f"a trial connected to the database from {others()}")

        _load_whole(ctx, snapshot)
        until(others, 30, "the unfiltered copy connects to the database")

        cluster.patch("secrets", "prod-seal", {"stringData": {"key": secrets.token_hex(32)}})
        result = Baoctl(ctx, *verify, output="json").finish(REFUSED).result
        check("cannot decrypt" in result["error"]["message"] and not printed(result), f"the result is {result}")
        with printed_role(ctx, "--no-trial") as kubeconfig:
            Baoctl(ctx, *verify, output="json", kubeconfig=kubeconfig).finish(_UNKNOWN)
    return entry(OLD, OLD, replicas=1, exit_code=0)


def speed(ctx: Context) -> Entry:
    """Measure the time that a trial adds to preflight, and baoctl's memory with two sizes of data."""
    user = Tried(ctx, replicas=1)
    rendered = ctx.workdir / "rendered.yaml"
    rendered.write_text(chart_release.rendered(ctx.stack, replace(user.cluster.values, image=image_of(NEW))))
    flags = ("-f", rendered, "--allow-downtime", *IRREVERSIBLE)
    added, memory = [], []
    for megabytes in (20, 180):
        for _ in range(megabytes * 2):
            text = base64.b64encode(os.urandom(375_000)).decode()
            user.cluster.admin("POST", f"kv/data/filling/{secrets.token_hex(8)}", {"data": {"text": text}})
        without, run = user.start("preflight", *flags, "--no-trial").finish(), user.start("preflight", *flags).finish()
        expect(run.result, "pass", _LOADED)
        added.append(round(run.seconds - without.seconds, 1))
        memory.append(run.peak_rss_kib)
    figures = {"added_s": added, "memory_kib": memory, "memory_ratio": round(memory[1] / memory[0], 3)}
    return entry(OLD, NEW, replicas=1, exit_code=0, trial=figures)


SCENARIOS = [
    Scenario("trial-shamir", Stage.TRIAL, "Shamir, TLS and Pod Security restricted", shamir),
    Scenario("trial-transit", Stage.TRIAL, "a transit seal and a new audit device", transit),
    Scenario("trial-operator", Stage.TRIAL, "a trial beside the operator's lock", operator),
    Scenario("trial-limits", Stage.TRIAL, "trials that cannot run need a waiver", limits, needs_plugins=True),
    Scenario("trial-containers", Stage.TRIAL, "init containers and sidecars", containers, needs_plugins=True),
    Scenario("trial-killed", Stage.TRIAL, "baoctl is killed during a trial", killed),
    Scenario("trial-database", Stage.TRIAL, "a trial does not touch the cluster's database", no_side_effects),
    Scenario("trial-speed", Stage.BENCH, "the time and memory of a trial", speed, alone=True),
]
