"""Bad changes that the trial or the comparison of audit stanzas refuses."""

import base64
import json
import re
import secrets
import time
from collections.abc import Mapping
from dataclasses import replace

from fixture import chart_release
from fixture.chart_imitation import CONFIG_KEY
from fixture.chart_values import PLUGIN_DIRECTORY
from fixture.cloud import Cloud
from fixture.pod_webhook import like_eks, mutating_pods
from fixture.transit import transit_seal
from fixture.waiting import until
from stack.scenarios_run import Context

from .base import NAMESPACE, PLAIN_ADMIN, Audit, Baoctl, Scenario, Stage, check, entry, image_of
from .chart import token
from .chart_case import Entry, check_secret, installed
from .migrate_case import printed
from .printed_role import printed_role
from .seals import stanza
from .trial_case import IRREVERSIBLE, NEW, OLD, POD, REFUSED, RESTART, Tried, audit_file, expect, finding, untouched

_HALTED = (5, 6)
_LOG = "/openbao/data/audit.log"


def one_server(ctx: Context) -> Entry:
    """Three bad changes are refused, and then a good one passes."""
    user = Tried(ctx, replicas=1, extra_config=audit_file("log", _LOG))
    cluster, flags = user.cluster, ("--allow-downtime", *IRREVERSIBLE)

    def set_key(key: str) -> None:
        cluster.patch("secrets", "prod-seal", {"stringData": {"key": key}})

    with untouched(cluster):
        with printed_role(ctx) as user.kubeconfig:
            cluster.helm_upgrade(image_of("2.7.3"))
            expect(user.upgrade(*flags, expect=REFUSED), "fail", "cannot be pulled")

            cluster.helm_upgrade(image_of(NEW))
            key = base64.b64decode(cluster.object("secrets", "prod-seal")["data"]["key"]).decode()
            set_key(secrets.token_hex(32))
            expect(user.upgrade(*flags, expect=REFUSED), "fail", "cannot decrypt")
            set_key(key)

        # That Role cannot read the file with which the server started.
        user.kubeconfig = None
        cluster.helm_upgrade(extra_config=audit_file("log", _LOG, 'log_raw = "true"'))
        expect(user.upgrade(*flags, expect=REFUSED), "fail", "log_raw", "config.audit")
    cluster.helm_upgrade(extra_config=audit_file("log", _LOG))
    expect(user.upgrade(*flags), "pass", "decrypted the cluster's keys")
    check(set(cluster.versions().values()) == {NEW}, f"the server runs {cluster.versions()}")
    check_secret(cluster)
    return entry(OLD, NEW, replicas=1, exit_code=0)


def unwritable_audit_file(ctx: Context) -> Entry:
    """Without the protections no server can lead, and the printed `resume` ends that outage."""
    user = Tried(ctx, policy="OrderedReady")
    cluster, bad = user.cluster, audit_file("log", "/var/log/openbao/audit.log")
    with untouched(cluster):
        rendered = ctx.workdir / "rendered.yaml"
        values = replace(cluster.values, image=image_of(NEW), extra_config=bad)
        rendered.write_text(chart_release.rendered(ctx.stack, values))
        result = user.run("preflight", "-f", rendered, "--trial", *IRREVERSIBLE, expect=REFUSED)
        expect(result, "fail", "permission denied")

        cluster.helm_upgrade(image_of(NEW), extra_config=bad)
        expect(user.run("preflight", *IRREVERSIBLE, expect=REFUSED), "fail", "permission denied")
        audit = Audit(ctx.stack, PLAIN_ADMIN)
        plan = user.upgrade(*IRREVERSIBLE, "--dry-run")["plan"]
        check(POD in str(plan["steps"][0]), f"the plan begins with {plan['steps'][0]}")
        check(not (changes := audit.changes(with_trace=True)), f"a read-only command wrote: {changes}")
        expect(user.upgrade(*IRREVERSIBLE, expect=REFUSED), "fail", "permission denied")
        expect(user.upgrade(*IRREVERSIBLE, "--no-trial", expect=REFUSED), "fail", "was not tried", "config.audit")

    run = user.start("upgrade rolling", "--yes", *IRREVERSIBLE, "--no-trial", "--ignore-check", "config.audit")
    halt = run.finish(_HALTED).result["halt"]
    warning = run.saw(lambda it: it.type == "warning" and "permission denied" in it.body["message"])
    check(warning and halt["reason"] == "NoLeader", f"the warning is {warning}, and the halt {halt}")
    check("gave up" in halt["message"], f"the run waited for its timeout: {halt}")
    problems = user.run("status")["assessment"]["problems"]
    check("permission denied" in str(problems), f"status does not show the error: {problems}")
    cluster.helm_upgrade(extra_config=audit_file("log", _LOG))
    commands = [it["command"]["args"] for it in halt["nextSteps"] if "command" in it]
    resume = next(it for it in commands if it[0] == "resume")
    began = time.monotonic()
    resumed = Baoctl(ctx, *resume, "--yes", environment=token(cluster))
    until(cluster.leader, 180, "a server leads")
    ctx.say(f"  a server led {time.monotonic() - began:.0f} s after the resume began")
    resumed.finish()
    check(set(cluster.versions().values()) == {NEW}, f"the servers run {cluster.versions()}")
    check_secret(cluster)
    cluster.step_down()
    check_secret(cluster)
    return entry(OLD, NEW, [run, resumed])


def kms(ctx: Context) -> Entry:
    """The trial separates a KMS that denies the seal from one that only its own pod cannot reach."""
    with Cloud() as cloud, mutating_pods(ctx.stack, NAMESPACE, like_eks):
        user = Tried(ctx, replicas=1, **cloud.values())
        cluster = user.cluster
        with untouched(cluster):
            requests = len(cloud.clients)
            user.run("preflight", "--to", "2.6.3", "--allow-downtime", "--no-trial")
            user.upgrade(*RESTART, "--dry-run")
            check(len(cloud.clients) == requests, "a read-only command made the leader use its seal")
            cloud.denied = ("Decrypt",)
            expect(user.upgrade(*RESTART, expect=REFUSED), "fail", "kms:Decrypt is denied")
            cloud.denied = ()
        cloud.blocks = user.is_trial
        with untouched(cluster):
            expect(user.upgrade(*RESTART, expect=REFUSED), "unknown", cloud.address)
        cloud.blocks = lambda _: False
        config = f'plugin_directory = "{PLUGIN_DIRECTORY}"\nplugin_auto_download = true\n'
        cluster.helm_upgrade(image_of(NEW), extra_config=config + stanza(cloud, "kms", "awskms"), plugin_volume=True)
        expect(user.upgrade("--allow-downtime", *IRREVERSIBLE), "pass", "decrypted the cluster's keys")
        check_secret(cluster)
    return entry(OLD, NEW, replicas=1, exit_code=0)


def revoked_seal_token(ctx: Context) -> Entry:
    """`migrate` and `migrate --use` keep the server running while its transit token is revoked."""

    def keys(*words: str) -> None:
        ctx.stack.kubectl("-n", "keys", "exec", "keys", "--", "bao", "token", *words)

    with transit_seal(ctx.stack, image_of(OLD)) as seal:
        for name in ("first-token", "second-token"):
            keys("create", f"-id={name}")

        def config(storage: str, seal_token: str) -> str:
            path = "/openbao/data/raft" if storage == "raft" else "/openbao/data"
            listener = 'listener "tcp" { address = "[::]:8200" cluster_address = "[::]:8201" tls_disable = true }\n'
            return f'{listener}storage "{storage}" {{ path = "{path}" }}\n{seal.replace("test-only", seal_token)}'

        cluster = installed(ctx, OLD, NEW, standalone=True, replicas=1, standalone_config=config("file", "first-token"))
        words = ("migrate", "prod", "-n", "vault", "--allow-plain-http", "--yes")
        cluster.helm_upgrade(standalone_config=config("raft", "first-token"))
        keys("revoke", "first-token")
        with untouched(cluster):
            result = Baoctl(ctx, *words, output="json", environment=token(cluster)).finish(REFUSED).result
        message = result["error"]["message"]
        check("permission denied" in message and "first-token" not in str(result), f"the refusal: {result}")
        check(not printed(result), f"the refusal prints {printed(result)}")
        cluster.helm_upgrade(standalone_config=config("raft", "second-token"))
        Baoctl(ctx, *words, output="json", environment=token(cluster)).finish()
        check_secret(cluster)

        cluster.helm_upgrade(standalone_config=config("file", "second-token"))
        keys("revoke", "second-token")
        with untouched(cluster):
            run = Baoctl(ctx, *words, "--use", "file:/openbao/data", output="json", environment=token(cluster))
            result = run.finish(REFUSED).result
        check("permission denied" in result["error"]["message"], f"the refusal of --use: {result}")
    return entry(OLD, OLD, replicas=1, exit_code=0)


def other_changes(ctx: Context) -> Entry:
    """`preflight --trial` finds faults of the image, the listener, the plugins and the stored settings."""
    user = Tried(ctx, replicas=1)
    cluster, rendered = user.cluster, ctx.workdir / "rendered.yaml"
    cluster.admin("POST", "sys/auth/corp", {"type": "ldap"})
    cluster.admin("POST", "sys/auth/kubernetes", {"type": "kubernetes"})
    reviewer = ctx.stack.kubectl("-n", "vault", "create", "token", "prod").stdout.strip()
    settings = {"kubernetes_host": "https://kubernetes.default", "token_reviewer_jwt": reviewer}
    cluster.admin("POST", "auth/kubernetes/config", settings)
    missing = 'listener "tcp" { address = "[::]:8443" tls_cert_file = "/missing.crt" tls_key_file = "/missing.key" }\n'
    plugin = f'plugin_directory = "{PLUGIN_DIRECTORY}"\nplugin_auto_register = true\n'
    plugin += f'plugin "secret" "gone" {{ command = "gone" version = "v1.0.0" sha256sum = "{"0" * 64}" }}\n'
    with untouched(cluster):
        result = user.run("preflight", "--to", NEW, "--trial", "--allow-downtime", *IRREVERSIBLE, expect=REFUSED)
        expect(result, "fail", "auth/corp/")
        expect(result, "fail", "token_reviewer_jwt", "bao.reviewer-token")
        cluster.admin("POST", "auth/kubernetes/config", {"kubernetes_host": settings["kubernetes_host"]})
        for config, text in (
            ('max_lease_ttl = "soon"\n', "soon"),
            (missing, "/missing.crt"),
            (plugin, "gone"),
            ('audit "socket" "siem" { options { address = "127.0.0.1:9" socket_type = "tcp" } }\n', "refused"),
            (audit_file("log", "/seal/audit.log"), "read-only"),
            (audit_file("log", "/openbao/data/missing/audit.log"), "permission denied"),
            (missing.replace("/missing", "/openbao/data/missing"), "/openbao/data/missing.crt"),
            ('telemetry { dogstatsd_addr = "127.0.0.1" }\n', "telemetry"),
        ):
            values = replace(cluster.values, extra_config=config, plugin_volume=True)
            rendered.write_text(chart_release.rendered(ctx.stack, values))
            result = user.run("preflight", "-f", rendered, "--trial", "--allow-downtime", expect=REFUSED)
            ctx.say(f"  {finding(result)[1]}")
            expect(result, "fail", text)
    return entry(OLD, OLD, replicas=1, exit_code=0)


def pod_changes(ctx: Context) -> Entry:
    """Bad changes of the pod template are refused. `resume` replaces a pod that never ran."""
    user = Tried(ctx, replicas=1)
    cluster = user.cluster
    original = cluster.object("statefulsets", "prod")["spec"]["template"]

    def server(**fields: object) -> dict[str, object]:
        return {"containers": [{**original["spec"]["containers"][0], **fields}]}

    def set_template(change: Mapping[str, object]) -> None:
        template = {**original, "spec": {**original["spec"], **change}}
        patch = json.dumps([{"op": "replace", "path": "/spec/template", "value": template}])
        ctx.stack.kubectl("patch", "-n", "vault", "statefulset", "prod", "--type=json", "-p", patch)

    claim = {"name": "extra", "persistentVolumeClaim": {"claimName": "absent"}}
    term = {"topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": {"app": "absent"}}}
    with untouched(cluster):
        for change, verdict, text in (
            (server(resources={"limits": {"memory": "12Mi"}}), "fail", "memory limit"),
            (server(securityContext={"readOnlyRootFilesystem": True}), "fail", "/tmp/storageconfig.hcl"),
            ({"volumes": [*original["spec"]["volumes"], claim]}, "fail", "absent does not exist"),
            (
                {"affinity": {"podAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}},
                "fail",
                "no node",
            ),
            ({}, "pass", "decrypted"),
        ):
            set_template(change)
            expect(user.run("preflight", "--trial", "--allow-downtime", expect=(0, REFUSED)), verdict, text)

        run = user.start("upgrade rolling", "--yes", *RESTART)
        until(lambda: (user.pod() or {}).get("status", {}).get("phase") == "Running", 60, "the trial runs")
        config = cluster.values.config() + "\n" + audit_file("log", "/var/log/audit.log")
        cluster.patch("configmaps", "prod-config", {"data": {CONFIG_KEY: config}})
        expect(run.finish(REFUSED).result, "fail", "an audit device cannot be initialized")
        cluster.patch("configmaps", "prod-config", {"data": {CONFIG_KEY: cluster.values.config()}})

    # A user can accept this doubt, because an autoscaler could add such a node.
    set_template({"nodeSelector": {"pool": "absent"}})
    waivers = ("--allow-downtime", "--no-trial", "--ignore-check", "workload.replacement")
    run = user.start("upgrade rolling", "--yes", *waivers)
    until(lambda: "Unschedulable" in str(cluster.object("pods", "prod-0")), 90, "the new pod is unschedulable")
    run.kill()
    set_template({})
    user.run("resume", "--yes")
    check_secret(cluster)
    return entry(OLD, OLD, replicas=1, exit_code=0)


def wrong_transit(ctx: Context) -> Entry:
    """A sidecar does not excuse a wrong address, and a mistyped key is not created."""
    with transit_seal(ctx.stack, image_of(OLD)) as seal:
        sidecar = {"name": "logs", "image": image_of(OLD), "command": ["sleep", "3600"]}
        user = Tried(ctx, replicas=1, seal=seal, extra_containers=(sidecar,))
        with untouched(user.cluster):
            user.cluster.helm_upgrade(seal=re.sub("http://[^:]+", "http://keys.keyz.svc.cluster.local", seal))
            expect(user.upgrade(*RESTART, expect=REFUSED), "fail", "keyz")
            user.cluster.helm_upgrade(seal=seal.replace('key_name = "seal"', 'key_name = "typo"'))
            expect(user.run("preflight", "--trial", "--allow-downtime", expect=REFUSED), "skipped", "config.seal")
        keys = ctx.stack.kubectl("-n", "keys", "exec", "keys", "--", "bao", "list", "transit/keys").stdout
        check("typo" not in keys, f"the service has the keys {keys}")
    return entry(OLD, OLD, replicas=1, exit_code=0)


SCENARIOS = [
    Scenario("trial-one-server", Stage.CI, "a bad tag, audit option and seal key are refused", one_server),
    Scenario("trial-audit-file", Stage.TRIAL, "a new audit file is not writable", unwritable_audit_file),
    Scenario("trial-kms", Stage.TRIAL, "the KMS denies decryption, or blocks the trial", kms, needs_plugins=True),
    Scenario("trial-migrate", Stage.TRIAL, "a migration with a revoked seal token", revoked_seal_token),
    Scenario("trial-other-changes", Stage.TRIAL, "bad changes are found before Helm applies them", other_changes),
    Scenario("trial-pod-changes", Stage.TRIAL, "bad changes of the pod template, and during a trial", pod_changes),
    Scenario("trial-wrong-transit", Stage.TRIAL, "a mistyped address and key of a transit seal", wrong_transit),
]
