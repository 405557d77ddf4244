"""Upgrades of chart clusters with a KMS seal or plugins, led by what baoctl prints."""

import json
import signal
import time
from dataclasses import replace
from typing import Any

from fixture import Writer, chart_release
from fixture.chart_values import PLUGIN_DIRECTORY
from fixture.cloud import Cloud, checksum
from fixture.waiting import until
from stack.scenarios_run import Context

from .base import NAMESPACE, ON, PLAIN_ADMIN, Audit, Baoctl, Scenario, Stage, check, entry, image_of
from .chart import served
from .chart_case import Entry, check_secret, installed
from .events import done
from .kubernetes_auth import login_flags
from .rest import pod_uids

OLD, NEW = "2.6.2", "2.7.2"
_CONSENT = ("--accept-one-way", "--snapshot", "prod.snap")
_EVERYTHING = ("DescribeKey", "Encrypt", "Decrypt")
_DOWNLOADS = f'plugin_directory = "{PLUGIN_DIRECTORY}"\nplugin_auto_download = true\nplugin_auto_register = true\n'
Result = dict[str, Any]


class User:
    """Installs a cluster, and runs baoctl on it with Kubernetes auth."""

    def __init__(self, ctx: Context, **values: Any) -> None:
        self.ctx = ctx
        self.cluster = installed(ctx, OLD, NEW, **{"policy": "Parallel", "http_readiness": True, **values})
        self.flags = (*ON, "--allow-plain-http", *login_flags(ctx, self.cluster))

    def run(self, command: str, *flags: object, expect: int | tuple[int, ...] = 0) -> Result:
        """Run a command, and return its result."""
        result: Result = Baoctl(self.ctx, *command.split(), *self.flags, *flags).finish(expect).result
        return result

    def preview(self, *flags: str, expect: int = 0, **changes: Any) -> Result:
        """Check the manifests of changed values."""
        file = self.ctx.workdir / "rendered.yaml"
        file.write_text(chart_release.rendered(self.ctx.stack, replace(self.cluster.values, **changes)))
        return self.run("preflight", "-f", file, *flags, expect=expect)

    def paste(self, steps: list[Result]) -> None:
        """Run the printed commands."""
        for command in (step["command"] for step in steps if "command" in step):
            if command["program"] == "baoctl":
                Baoctl(self.ctx, *command["args"], "--yes").finish()
            elif command["program"] == "kubectl":
                self.ctx.stack.kubectl(*command["args"])
                self.cluster.wait()
            else:
                shell = ("sh", "-c", 'BAO_TOKEN=$(cat) "$@"', "sh", command["program"], *command["args"])
                pod = ("-n", NAMESPACE, self.cluster.leader())
                self.ctx.stack.kubectl("exec", "-i", *pod, "--", *shell, input=self.cluster.token())

    def follow(self, result: Result) -> None:
        """Run the commands of a halt, up to the first one that continues the run."""
        steps = result["halt"]["nextSteps"]
        programs = [step.get("command", {}).get("program") for step in steps]
        self.paste(steps[: programs.index("baoctl") + 1])

    def check_plugin(self, path: str) -> None:
        """Check that every server serves a mount with the test plugin."""
        token = self.cluster.token()
        statuses = {node.name: node.ask("GET", f"{path}/ping", token=token).status for node in self.cluster.nodes()}
        check(set(statuses.values()) == {200}, f"{path} responds with {statuses}")


def stanza(cloud: Cloud, kind: str, name: str, version: str = "v1.0.0") -> str:
    """Return a stanza that downloads a test plugin."""
    source = f'image = "{cloud.address}/{kind}" binary_name = "{kind}"'
    return f'plugin "{kind}" "{name}" {{ {source} version = "{version}" sha256sum = "{checksum(kind)}" }}\n'


def _failures(result: Result) -> dict[str, list[Result]]:
    return {it["id"]: it.get("nextSteps", []) for it in result["findings"] if it["verdict"] in ("fail", "unknown")}


def _printed_settings(steps: list[Result], cloud: Cloud) -> str:
    (line,) = (step["description"] for step in steps if step["description"].startswith("plugin_directory"))
    registry = line.split('image = "')[1].split("/")[0]
    return str(line.replace(registry, cloud.address).replace("SHA256", checksum(line)) + "\n")


def production(ctx: Context) -> Entry:
    """The user adds only the plugins' registry, version and checksums to what baoctl prints."""
    with Cloud() as cloud:
        user = User(ctx, **cloud.values())
        cluster = user.cluster
        cluster.admin("POST", "sys/auth/corp", {"type": "ldap"})
        audit = Audit(ctx.stack, PLAIN_ADMIN)
        report = user.run("preflight", "--to", NEW, *_CONSENT, expect=3)
        check("stop renewing" in json.dumps(report), "there is no warning about Kubernetes tokens")
        failures = json.loads(json.dumps(_failures(report)).replace("VERSION", "v1.0.0"))
        check(set(failures) == {"version.removed-seal", "version.removed-plugins"}, f"the failures: {failures}")
        config = "".join(_printed_settings(steps, cloud) for steps in failures.values())
        user.preview(extra_config=config, plugin_volume=True)
        allowed = ("token", f"create /api/v1/namespaces/{NAMESPACE}/pods?", "/pods/baoctl-prod-trial")
        changes = [it for it in audit.changes() if not any(part in str(it) for part in allowed)]
        check(not changes, f"preflight wrote: {changes}")

        cluster.helm_upgrade(image_of(NEW))
        problems = user.run("status", "--check", expect=5)["assessment"]["problems"]
        check([it["id"] for it in problems] == ["template-cannot-start"], f"the problems: {problems}")
        cluster.helm_upgrade(image_of(OLD), extra_config=config, plugin_volume=True)
        with served(ctx, cluster, NEW) as beside:
            user.paste(failures["version.removed-plugins"])
            user.preview(*_CONSENT, image=image_of(NEW))
            cluster.helm_upgrade(image_of(NEW))
            user.run("upgrade rolling", "--yes", *_CONSENT)
        user.check_plugin("auth/corp")
        check_secret(cluster)
    return entry(OLD, NEW, [], beside, exit_code=0)


def service_fails(ctx: Context) -> Entry:
    """The step-down waits for the KMS, and testing a hanging KMS does not stop writes."""
    with Cloud() as cloud:
        user = User(ctx, **cloud.values())
        cluster = user.cluster
        config = _DOWNLOADS + stanza(cloud, "kms", "awskms")
        cluster.helm_upgrade(image_of(NEW), extra_config=config, plugin_volume=True)
        user.run("upgrade rolling", "--yes", *_CONSENT, "--no-trial", "--until-point-of-no-return", expect=7)
        # For this long, the standby that has just unsealed shows that the seal works.
        time.sleep(60)
        leader, pods = cluster.leader(), pod_uids(cluster)
        with Writer(cluster) as writer:
            cloud.denied = _EVERYTHING
            error = user.run("snapshot save", "denied.snap", expect=1)["error"]
            check("awskms seal" in error["message"], f"the snapshot's error: {error}")
            cloud.denied, cloud.hangs = (), True
            result = user.run("resume", "--yes", "--accept-one-way", expect=5)
        ctx.say(f"  the longest pause in writes beside a hanging KMS: {writer.report['longest_gap_ms']} ms")
        check(result["halt"]["cause"] == "Seal", f"the halt: {result['halt']}")
        check((cluster.leader(), pod_uids(cluster)) == (leader, pods), "the run continued without the KMS")

        # The waiver stands in for a KMS that fails just after its test.
        cloud.hangs = False
        time.sleep(3)
        run = Baoctl(ctx, "resume", *user.flags, "--yes", "--ignore-check", "bao.seal-service", "--verify", "sleep 1")
        until(lambda: "runStarted" in run.stdout, 60, "the run starts")
        cloud.hangs = True
        until(lambda: "has not become active" in run.stdout, 90, "the run names the seal")
        problems = user.run("status")["assessment"]["problems"]
        check(problems[0]["id"] == "seal-stalled" and '"quorum"' not in json.dumps(problems), f"status: {problems}")
        check(pod_uids(cluster) == pods, "a pod was evicted while the KMS was hanging")
        cloud.hangs = False
        run.finish()
        check_secret(cluster)
    return entry(OLD, NEW, [run], lost=writer.report["lost"])


def one_server(ctx: Context) -> Entry:
    """A denied KMS keeps the only server running, and a mount that dies with it halts the run."""
    with Cloud() as cloud:
        user = User(ctx, replicas=1, **cloud.values())
        cluster = user.cluster
        config = _DOWNLOADS + stanza(cloud, "kms", "awskms") + stanza(cloud, "auth", "ldap")
        cluster.helm_upgrade(image_of(NEW), extra_config=config, plugin_volume=True)
        flags = ("--yes", "--allow-downtime", *_CONSENT)
        cloud.denied = _EVERYTHING
        failures = _failures(user.run("upgrade rolling", *flags, expect=3))
        check(set(failures) == {"trial.server"}, f"the failures: {failures}")
        failures = _failures(user.run("upgrade rolling", *flags, "--no-trial", expect=3))
        check(set(failures) == {"bao.seal-service"}, f"the failures without a trial: {failures}")
        cloud.denied = ()
        # Preflight would refuse this mount, so enable it afterwards.
        run = Baoctl(ctx, "upgrade", "rolling", *user.flags, *flags, kill_at=done("begin"), by=signal.SIGSTOP)
        run.until(done("begin"))
        cluster.admin("POST", "sys/auth/corp", {"type": "ldap"})
        run.signal(signal.SIGCONT)
        result = run.finish(expect=(5, 6)).result
        check(result["halt"]["cause"] == "Mount", f"the halt: {result['halt']}")
        user.follow(result)
        user.check_plugin("auth/corp")
    return entry(OLD, NEW, replicas=1, exit_code=0)


def raised_version(ctx: Context) -> Entry:
    """A stanza that replaces the version of a mount is refused. Both stanzas together work."""
    with Cloud() as cloud:
        old, new = (stanza(cloud, "secret", "probe", version) for version in ("v1.0.0", "v2.0.0"))
        user = User(ctx, replicas=1, extra_config=_DOWNLOADS + old, plugin_volume=True)
        user.cluster.admin("POST", "sys/mounts/app", {"type": "probe"})
        user.cluster.helm_upgrade(extra_config=_DOWNLOADS + new)
        restart = ("--restart", "--yes", "--allow-downtime")
        steps = _failures(user.run("upgrade rolling", *restart, expect=3))["version.removed-plugins"]
        user.cluster.helm_upgrade(extra_config=_DOWNLOADS + old + new)
        user.run("upgrade rolling", *restart)
        user.paste(steps)
        user.cluster.helm_upgrade(extra_config=_DOWNLOADS + new)
        user.run("upgrade rolling", *restart)
        user.check_plugin("app")
    return entry(OLD, OLD, replicas=1, exit_code=0)


def not_registered(ctx: Context) -> Entry:
    """The standbys tolerate a failed download, but the first to be elected cannot register the plugin."""
    with Cloud() as cloud:
        user = User(ctx)
        config = _DOWNLOADS + 'plugin_download_behavior = "continue"\n' + stanza(cloud, "auth", "ldap")
        wrong = config.replace(checksum("auth"), "0" * 64)
        user.cluster.helm_upgrade(image_of(NEW), extra_config=wrong, plugin_volume=True)
        result = user.run("upgrade rolling", "--yes", *_CONSENT, "--no-trial", expect=(5, 6))
        halt = result["halt"]
        check(halt["cause"] == "Plugin" and "was elected" in halt["message"], f"the halt: {halt}")
        user.cluster.helm_upgrade(extra_config=config)
        user.follow(result)
        check(set(user.cluster.versions().values()) == {NEW}, f"the servers run {user.cluster.versions()}")
    return entry(OLD, NEW, exit_code=0)


def raised_late(ctx: Context) -> Entry:
    """A stanza loses the version of a mount after the new version has become the leader."""
    with Cloud() as cloud:
        old, new = (stanza(cloud, "secret", "probe", version) for version in ("v1.0.0", "v2.0.0"))
        user = User(ctx, extra_config=_DOWNLOADS + old, plugin_volume=True)
        user.cluster.admin("POST", "sys/mounts/app", {"type": "probe"})
        user.cluster.helm_upgrade(image_of(NEW))
        user.run("upgrade rolling", "--yes", *_CONSENT, "--until-point-of-no-return", expect=7)
        user.cluster.step_down()
        user.cluster.helm_upgrade(extra_config=_DOWNLOADS + new)
        failures = _failures(user.run("resume", "--yes", expect=3))
        check("version.removed-plugins" in failures, f"the failures: {failures}")
        user.cluster.helm_upgrade(extra_config=_DOWNLOADS + old + new)
        user.run("resume", "--yes")
        user.check_plugin("app")
    return entry(OLD, NEW, exit_code=0)


def mistyped_tag(ctx: Context) -> Entry:
    """No client writes, so this also depends on baoctl's own Raft entries."""
    user = User(ctx)
    user.cluster.helm_upgrade(image_of("2.7.3"))
    result = user.run("upgrade rolling", "--yes", *_CONSENT, "--no-trial", expect=(5, 6))
    check(result["halt"]["reason"] == "ImagePullFailed", f"the halt: {result['halt']}")
    user.cluster.helm_upgrade(image_of(NEW))
    user.follow(result)
    check(set(user.cluster.versions().values()) == {NEW}, f"the servers run {user.cluster.versions()}")
    return entry(OLD, NEW, exit_code=0)


SCENARIOS = [
    Scenario(
        "seal-production", Stage.SEALS, "awskms, LDAP and Kubernetes auth, to 2.7", production, needs_plugins=True
    ),
    Scenario(
        "seal-service-fails", Stage.SEALS, "the KMS denies access, and then hangs", service_fails, needs_plugins=True
    ),
    Scenario("seal-one-server", Stage.SEALS, "one server with a denied KMS and LDAP", one_server, needs_plugins=True),
    Scenario("plugin-raised-version", Stage.SEALS, "a stanza gets a new version", raised_version, needs_plugins=True),
    Scenario("plugin-not-registered", Stage.SEALS, "a new leader lacks a binary", not_registered, needs_plugins=True),
    Scenario(
        "plugin-raised-late", Stage.SEALS, "a stanza changes after the step-down", raised_late, needs_plugins=True
    ),
    Scenario("chart-mistyped-tag", Stage.SEALS, "a tag that does not exist is corrected to a lower one", mistyped_tag),
]
