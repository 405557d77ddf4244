"""baoctl's chart, set up with the manual's commands. Only exit codes, termination messages and `status` are read."""

import itertools
import json
import os
import re
import secrets
import shutil
import subprocess
import textwrap
import time
from functools import partial
from pathlib import Path
from typing import Any

from fixture.api import ApiError
from fixture.chart import ChartCluster
from fixture.key_holder import KeyHolder
from fixture.registry import registry
from fixture.waiting import until
from stack import baoctl_image, helm, images
from stack.errors import StackError
from stack.paths import REPOSITORY
from stack.scenarios_run import Context

from .base import NAMESPACE, ON, Audit, Baoctl, Scenario, Stage, check, entry, image_of
from .chart import ca_file, token
from .chart_case import FROM, TO, Entry, installed
from .dialogue import Dialogue
from .everyday import check_applied
from .rest import pod_uids
from .terminal import shell
from .trial_case import audit_file

_CHART = REPOSITORY / "examples/chart"
_RELEASED_POLICY = REPOSITORY / "tests/it/fixtures/released/a4db724/storage-policy.yaml"
_NO_VERSION = "does not start with a minor version"
POLICIES = "validatingadmissionpolicies,validatingadmissionpolicybindings"
_NEVER = "0 0 29 2 *"
_AUDIT_LOG = "/openbao/data/audit.log"


def documented(word: str, page: str = "guides/gitops") -> str:
    """Return the page's block of commands that has this word."""
    text = (REPOSITORY / f"docs/{page}.md").read_text()
    (block,) = (it for it in re.findall(r"```console\n(.*?) *```", text, re.DOTALL) if word in it)
    return textwrap.dedent(block)


class Release:
    """A release of baoctl's chart, and the shell of its user."""

    def __init__(self, ctx: Context, cluster: ChartCluster | None = None, **values: Any) -> None:
        self.ctx, self.kubectl, self.runs = ctx, partial(ctx.stack.kubectl, "-n", NAMESPACE), itertools.count()
        self.cluster = cluster or installed(ctx, http_readiness=True, chart_version="0.29.2", **values)
        self.installer = ctx.stack.kubeconfig
        ctx.stack.ensure_images(baoctl_image.REFERENCE, image_of("2.7.2"))
        self.values: dict[str, Any] = {
            "cluster": "prod",
            "image": baoctl_image.REFERENCE,
            "maxVersion": "2.6",
            "schedule": _NEVER,
            **({"ca": {"secret": "prod-tls"}} if self.cluster.values.tls else {}),
            **({"allowDowntime": True} if self.cluster.values.replicas < 3 else {}),
        }
        self.environment = shell(ctx)[1]
        images.extract_bao(FROM, ctx.workdir / "bin/bao")
        role = Baoctl(
            ctx, "rbac", *ON, "--for", "status", "--subject", "user:viewer", "--kind", "statefulset", output="json"
        )
        ctx.stack.apply(*role.finish().result["items"])

    def __enter__(self) -> Release:
        self.install()
        self.open_claim()
        return self

    def open_claim(self) -> None:
        # Kubernetes does not apply the pod's fsGroup to the stack's hostPath volumes.
        claim = partial(self.cluster.object, "persistentvolumeclaims", "baoctl-snapshots")
        volume = until(lambda: claim()["spec"].get("volumeName"), 30, "the claim is bound")
        self.snapshots = Path(
            self.ctx.stack.api("GET", f"/api/v1/persistentvolumes/{volume}")["spec"]["hostPath"]["path"]
        )
        self.snapshots.chmod(0o777)

    def __exit__(self, *_: object) -> None:
        self.helm("uninstall", "baoctl")
        left = self.kubectl("get", POLICIES, "-l", "app.kubernetes.io/name=baoctl", "-o", "name").stdout
        check(not left, f"the uninstallation has left {left}")

    def helm(self, *words: str, **values: Any) -> str:
        text = json.dumps({**self.values, **values})
        return helm.run(self.installer, self.ctx.stack.workdir, *words, "-n", NAMESPACE, stdin=text)

    def install(self, **values: Any) -> str:
        self.values.update(values)
        return self.helm("upgrade", "--install", "baoctl", str(_CHART), "--values=-")

    def create_login(self) -> None:
        self.paste(documented("bao auth enable"))

    def paste(self, lines: str, expect: int | tuple[int, ...] = 0) -> str:
        """Run commands on the user's own machine, and return what they print."""
        values = self.cluster.values
        environment = {
            **self.environment,
            **token(self.cluster),
            "BAO_ADDR": f"{values.scheme}://{self.cluster.node(0).address}:8200",
            "BAO_CACERT": str(ca_file(self.ctx, self.cluster)),
            "BAO_TLS_SERVER_NAME": f"prod.{NAMESPACE}.svc",
        }
        done = subprocess.run(
            ["bash", "-eo", "pipefail", "-c", lines],
            cwd=self.ctx.workdir,
            env=environment,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=300,
        )
        codes = (expect,) if isinstance(expect, int) else expect
        check(done.returncode in codes, f"`{lines}` exits {done.returncode}: {done.stdout[-3000:]}")
        return done.stdout

    def status(self, says: str = "", *, seconds: float = 0, lacks: str = "") -> str:
        """Return the text of `status` once it has `says`. Its user has only the printed Role, and no token."""
        environment = {**self.environment, "KUBECONFIG": str(self.ctx.stack.kubeconfig_for("viewer", ()))}
        deadline = time.monotonic() + seconds
        while True:
            done = subprocess.run(["baoctl", "status", *ON], env=environment, capture_output=True, text=True)
            text = done.stdout + done.stderr
            if says in text or time.monotonic() > deadline:
                break
            time.sleep(2)
        with (self.ctx.workdir / "runs.log").open("a") as file:
            file.write(f"== status: exit code {done.returncode}\n{text}")
        check(says in text and not (lacks and lacks in text), f"status should say {says!r}, not {lacks!r}: {text}")
        return text

    def follow(self, text: str, *descriptions: str) -> None:
        """Run the commands below these descriptions. Each is a part of its first line."""
        for description in descriptions:
            (command, *_) = re.findall(rf"{re.escape(description)}[^:]*:\n +(.*)", text)
            self.paste(command)

    def start(self) -> str:
        """Run the CronJob once, or the hook as Argo CD would. Return the name of the Job."""
        name = f"baoctl-run-{next(self.runs)}"
        if self.values.get("trigger") != "argocd":
            self.kubectl("create", "job", name, "--from=cronjob/baoctl")
            return name
        self.kubectl("delete", "job", "baoctl", "--ignore-not-found", "--cascade=foreground")
        hook = self.helm("template", "baoctl", str(_CHART), "-s", "templates/trigger.yaml", "--values=-")
        self.kubectl("create", "-f", "-", input=hook)
        return "baoctl"

    def tick(self, expect: int = 0, *, says: str = "", restarts: int = 0) -> str:
        """Start a run, and return its termination message."""
        pods, name = set(pod_uids(self.cluster).values()), self.start()

        def ended() -> dict[str, Any] | None:
            found = json.loads(self.kubectl("get", "pods", "-l", f"job-name={name}", "-o", "json").stdout)["items"]
            states = (it["state"] for pod in found for it in pod["status"].get("containerStatuses", ()))
            return next((it["terminated"] for it in states if "terminated" in it), None)

        state = until(ended, 420, "baoctl exits", every=1)
        log, message = self.kubectl("logs", f"job/{name}").stdout, str(state.get("message", ""))
        with (self.ctx.workdir / "runs.log").open("a") as file:
            file.write(
                f"== {name}: exit code {state['exitCode']}, {state['startedAt']} to {state['finishedAt']}\n{log}"
            )
        check(
            state["exitCode"] == expect and says in " ".join(message.split()), f"exit code {state['exitCode']}: {log}"
        )
        check(len(pods - set(pod_uids(self.cluster).values())) == restarts, f"expected {restarts} restarts: {log}")
        commands = re.findall(r"^ +(baoctl .*)", message, re.MULTILINE)
        check(not re.search("/snapshots|/ca/|--auth-role", str(commands)), f"a command needs the pod: {message}")
        check(bool(commands) == bool(expect) and message.rstrip().endswith("".join(commands[-1:])), message)
        result = json.loads(self.stored()["annotations"]["baoctl.openbao.org/last-result"])
        check(result["exitCode"] == expect and result.get("reason", "")[:80] in message, f"the Lease has {result}")
        return message

    def stored(self) -> dict[str, Any]:
        """Return the metadata of the Lease that has the result."""
        return dict(json.loads(self.kubectl("get", "lease", "baoctl-prod.result", "-o", "json").stdout)["metadata"])

    def saved(self) -> list[str]:
        return sorted(it.name for it in self.snapshots.glob("*.snap"))


def set_image(cluster: ChartCluster, image: str, *flags: str) -> str:
    """Patch the StatefulSet, and return the denial of a policy, if any."""
    patch = {"spec": {"template": {"spec": {"containers": [{"name": "openbao", "image": image}]}}}}
    words = ("patch", "statefulset", "prod", "-n", NAMESPACE, "-p", json.dumps(patch), *flags)
    done = cluster.stack.kubectl(*words, check=False)
    check(not done.returncode or "ValidatingAdmissionPolicy" in done.stderr, done.stderr)
    return str(done.stderr) if done.returncode else ""


def is_denied(cluster: ChartCluster, image: str) -> bool:
    return "raising maxVersion" in set_image(cluster, image, "--dry-run=server")


def _check_tags(release: Release) -> None:
    """Each image that the policy admits is the old one of the next row."""
    digest, other = (f"@sha256:{it * 64}" for it in "01")
    for image, says in (
        ("example.com/openbao:2.7.0", "raising maxVersion"),
        (f"example.com:5000/openbao:v3.0.0-ubi{digest}", "raising maxVersion"),
        ("example.com:9.9/openbao:latest", _NO_VERSION),
        ("example.com/openbao:2", _NO_VERSION),
        ("example.com/openbao", _NO_VERSION),
        (f"example.com/openbao{digest}", _NO_VERSION),
        ("10.1.2.3:5000/openbao:2.6.9", ""),
        ("example.com/openbao:2.5.0", ""),
        (f"example.com/openbao:2.6.1{digest}", ""),
        (f"mirror.example.com/openbao{digest}", ""),
        (f"mirror.example.com/openbao{other}", _NO_VERSION),
    ):
        denial = set_image(release.cluster, image)
        check(says in denial and bool(says) == bool(denial), f"the policy misjudges {image}: {denial}")
    release.kubectl("set", "env", "statefulset/prod", "WITH_THE_SAME_IMAGE=1")
    check(not set_image(release.cluster, image_of(TO)), "the policy denies the return to a version")


def _idle_run(release: Release) -> dict[str, int]:
    """Start a run that has nothing to do, and return what it adds to both audit logs."""

    def lines() -> int:
        logs = (release.kubectl("exec", it, "--", "cat", _AUDIT_LOG).stdout for it in release.cluster.shape.pods())
        return sum(it.count("\n") for it in logs)

    before, audit = lines(), Audit(release.ctx.stack, f"system:serviceaccount:{NAMESPACE}:baoctl")
    release.tick()
    check(not (changes := audit.changes(with_trace=True)), f"an idle run has written: {changes}")
    return {"api_requests": len(audit.requests()), "audit_lines": lines() - before}


def _install_released_policy(release: Release) -> None:
    """Install the chart with the policy of 0.8.0, which has a parameter and outlives its release."""
    chart = shutil.copytree(_CHART, release.ctx.workdir / "released-chart")
    shutil.copy(_RELEASED_POLICY, chart / "templates")
    release.helm("install", "baoctl", str(chart), "--values=-")


def _check_no_parameter(release: Release) -> None:
    rendered = release.helm("template", "baoctl", str(_CHART), "--values=-")
    live = release.kubectl("get", POLICIES, "-l", "app.kubernetes.io/name=baoctl", "-o", "yaml").stdout
    for text in (rendered, live):
        check(text.count("kind: ValidatingAdmissionPolicy") == 4, f"expected two policies and their bindings: {text}")
        check("paramKind" not in text and "paramRef" not in text, f"a policy has a parameter: {text}")


def _check_route(release: Release) -> None:
    """Without TLS, every login of baoctl must have arrived through a port-forward. With TLS, none needs one."""
    logs = (release.kubectl("exec", it, "--", "cat", _AUDIT_LOG).stdout for it in release.cluster.shape.pods())
    requests = [json.loads(line).get("request", {}) for log in logs for line in log.splitlines()]
    sources = {it["remote_address"] for it in requests if it.get("path") == "auth/kubernetes/login"}
    is_forwarded = {it in ("127.0.0.1", "::1") for it in sources}
    check(is_forwarded == {not release.cluster.values.tls}, f"the logins came from {sources}")
    rendered = release.helm("template", "baoctl", str(_CHART), "--values=-", extraArgs=["--connect=direct"])
    check("--connect=port-forward" not in rendered, "extraArgs cannot choose the route")


def _fill_claim(release: Release) -> None:
    """The claim shares the host's disk, so a sparse file stands for a snapshot that would not fit again."""
    (snapshot,) = release.snapshots.glob("*.snap")
    size = snapshot.stat().st_size
    os.truncate(snapshot, shutil.disk_usage(snapshot).total)
    try:
        release.tick(3, says="backup.space")
    finally:
        os.truncate(snapshot, size)
    release.tick()


def upgraded(ctx: Context, trigger: str = "cronjob", **values: Any) -> Entry:
    """A missing login fails at once. With it, a new patch release is applied, and a new minor version is denied."""
    release = Release(ctx, extra_config=audit_file("log", _AUDIT_LOG), **values)
    cluster = release.cluster
    _install_released_policy(release)
    with release:
        _check_no_parameter(release)
        if trigger != "cronjob":
            release.values["trigger"] = trigger
        release.tick(3, says="auth.login")
        advice = release.status("failed with exit code 3", lacks="--token-file")
        check(("sync the Application again" in advice) == (trigger == "argocd"), advice)
        release.follow(advice, "To enable the auth", "To configure the method", "policy baoctl", "To create its role")
        printed = Baoctl(ctx, "rbac", *ON, "--kind", "statefulset", output="json").finish().result["items"][0]
        role = json.loads(release.kubectl("get", "role", "baoctl-prod", "-o", "json").stdout)
        rules = [it for it in printed["rules"] if it["resources"] != ["openbaoclusters"]]
        check(role["rules"] == rules, f"the chart's Role has {role['rules']}")
        try:
            cluster.helm_upgrade(image_of(TO).replace(TO, "latest"))
        except (StackError, RuntimeError, ApiError) as error:
            check(_NO_VERSION in str(error), str(error))
        check(":latest" not in str(cluster.object("statefulsets", "prod")["spec"]), "the StatefulSet has latest")
        cluster.helm_upgrade(image_of(TO))
        if release.values.pop("allowDowntime", False):
            release.install()
            release.tick(3, says="the value allowDowntime")
            release.install(allowDowntime=True)
        release.tick(restarts=cluster.values.replicas)
        check_applied(cluster)
        stored = release.stored()
        release.tick()
        # That run had the daily trial. A hook has one in each run.
        figures = {"idle": _idle_run(release)} if trigger == "cronjob" else {}
        check(release.stored() == stored, "the same result was written again")
        release.status("the last run succeeded", lacks="runner-failing")
        recordings = list(release.snapshots.glob("baoctl/runs/*"))
        check(len(release.saved()) == len(recordings) == 1, f"the claim has {release.saved()} and {recordings}")
        _fill_claim(release)
        _check_route(release)
        _check_tags(release)
    return entry(FROM, TO, exit_code=0, replicas=cluster.values.replicas, **figures)


def _wrong_access(release: Release) -> None:
    release.tick(3, says="auth.login")
    release.create_login()
    no_ca = {"secret": "prod-tls", "key": "none"}
    for values, says in (({"auth": {"role": "typo"}}, "typo"), ({"ca": no_ca}, "the value ca sets --ca-cert")):
        before = dict(release.values)
        release.install(**values)
        release.tick(2 if "ca" in values else 3, says=says)
        release.values = before
    release.install(ca={"secret": "prod-tls", "serverName": f"prod.{NAMESPACE}.svc"})
    release.snapshots.chmod(0o755)
    release.tick(3, says="/snapshots")
    release.snapshots.chmod(0o777)
    release.tick()


def _bad_commit(release: Release) -> None:
    cluster = release.cluster
    cluster.helm_upgrade(log_format="text")
    release.tick(3, says="the next pod that restarts")
    release.kubectl("delete", "pod", "prod-0")
    until(lambda: "CrashLoopBackOff" in str(cluster.object("pods", "prod-0")["status"]), 120, "prod-0 crashes")
    release.tick(3, says="prod-0")
    check("log format" in release.paste(documented("baoctl status"), (0, 10)), "the manual's command lacks the cause")
    cluster.helm_upgrade(log_format="")
    # A server that is already down needs no consent to downtime.
    release.install(allowDowntime=False)
    release.tick(restarts=1)
    cluster.helm_upgrade(extra_config='log_level = "debug"')
    release.tick(3, says="the value allowDowntime")
    release.install(allowDowntime=True)
    release.paste("baoctl pause prod -n vault")
    release.tick(7, says="paused by")
    release.paste("baoctl resume prod -n vault")
    release.tick(restarts=1)


def _minor_version(release: Release) -> str:
    cluster, before = release.cluster, release.saved()
    try:
        cluster.helm_upgrade(image_of("2.7.2"), chart_version="0.30.0")
    except (StackError, RuntimeError) as error:
        check("raising maxVersion" in str(error), str(error))
    release.tick(3, says="only a part of the release")
    release.install(admissionPolicy=False)
    until(lambda: not is_denied(cluster, image_of("2.7.2")), 30, "the policy is gone")
    cluster.helm_upgrade()
    for _ in range(2):
        status = release.tick(3, says="the value maxVersion").splitlines()[-1]
    (snapshot,) = set(release.saved()) - set(before)
    check("pending-irreversible" in release.paste(f"{status} --check", 5), "status does not warn")
    release.install(admissionPolicy=True, maxVersion="2.7")
    release.tick(restarts=1)
    check_applied(cluster)
    return snapshot


def _snapshots(release: Release, snapshot: str) -> None:
    manifest = release.ctx.workdir / "examples/pipelines/snapshot-shell.yaml"
    manifest.parent.mkdir(parents=True)
    text = (REPOSITORY / "examples/pipelines" / manifest.name).read_text()
    manifest.write_text(re.sub(r"busybox:\S+", image_of(FROM), text))
    check(snapshot in release.paste(documented("snapshot-shell.yaml")), "the snapshot is not listed")
    kept = set(release.saved()) - {snapshot}
    os.utime(release.snapshots / snapshot, (0, time.time() - 100 * 86400))
    release.paste(documented("cat SNAPSHOT").replace("SNAPSHOT", snapshot))
    check(set(release.saved()) == kept, f"{release.saved()} are left")
    check("OpenBao 2.6" in release.paste("baoctl snapshot verify prod.snap"), "the snapshot is too late")
    release.paste("git init --quiet repository; cd repository; cp ../prod.snap .")
    restore = documented("prod.snap -n vault\n", "guides/repair").strip()
    release.paste(f"cd repository; {restore} --yes")
    backups = [it.parent for it in release.ctx.workdir.rglob("prod-before-*.snap")]
    check(backups == [Path(release.environment["HOME"], ".local/state/baoctl/vault")], f"the backup is in {backups}")
    release.cluster.wait()
    check_applied(release.cluster)


def nights(ctx: Context) -> Entry:
    """Wrong access, a bad commit and its revert, a pause, an irreversible upgrade, and the CronJob's own timer."""
    with Release(ctx, replicas=1, tls=True) as release:
        _wrong_access(release)
        _bad_commit(release)
        _snapshots(release, _minor_version(release))
        release.install(schedule="* * * * *", image="registry.example.com/baoctl:typo")
        jobs = partial(release.kubectl, "get", "jobs", "-l", "app.kubernetes.io/name=baoctl", "-o", "name")
        until(lambda: re.search(r"baoctl-\d+", jobs().stdout), 90, "a timed run cannot start", every=2)
        release.install(image=baoctl_image.REFERENCE)
        release.follow(release.status("delete the Job", seconds=60), "delete the Job")
        status = partial(release.kubectl, "get", "cronjob", "baoctl", "-o", "jsonpath={.status}")
        until(
            lambda: len(set(re.findall("lastS[a-z]+Time", status().stdout))) == 2, 120, "a timed run succeeds", every=2
        )
    return entry(FROM, "2.7.2", exit_code=0, replicas=1)


def shamir(ctx: Context) -> Entry:
    """A merge at night seals no server, and a new installation gets no advice to repair it."""
    with Release(ctx, replicas=1, shamir=True) as release:
        cluster = release.cluster
        release.create_login()
        release.tick()
        cluster.helm_upgrade(image_of(TO))
        message = release.tick(3, says="already applied")
        check(message.rstrip().endswith("  baoctl upgrade vault/prod"), message)
        stored = release.stored()
        release.tick(3)
        check(release.stored() == stored, "the same result was written again")
        release.status(message.splitlines()[-1].strip())
        with KeyHolder(cluster, after=2):
            dialogue = Dialogue(ctx, ctx.workdir, {**release.environment, **token(cluster)}, message.splitlines()[-1])
            dialogue.answer("Create a temporary token?", "y")
            dialogue.answer_when_asked({"Accept the downtime?": "y"})
            dialogue.answer("[y/N]", "y")
            dialogue.finish()
        release.tick()
        cluster.helm_upgrade(extra_config='log_level = "debug"')
        release.install(hasUnsealer=True)
        with KeyHolder(cluster):
            release.tick(restarts=1)
        check_applied(cluster)
        # This deletes every claim in the namespace.
        cluster.reinstall(replicas=1)
        release.install()
        release.open_claim()
        message = release.tick(3, says="bao operator init")
        check("repair" not in message and "not initialized" in message.rpartition("failed: ")[2], message)
        for text in (message, release.status("not initialized")):
            check("baoctl migrate" not in text.partition("bao operator init")[0], text)
    return entry(FROM, TO, exit_code=0, replicas=1)


def variable_key(ctx: Context) -> Entry:
    """A wrong key in a variable fails within an hour. Once it is restored, the next run replaces the sealed server."""
    with Release(ctx, replicas=1, seal_variable="SEAL_KEY") as release:
        cluster, key = release.cluster, release.cluster.object("secrets", "prod-seal")["data"]
        release.create_login()
        release.tick()
        (marker,) = release.snapshots.glob("baoctl/.key-tried/*")
        tried_at = marker.stat().st_mtime
        release.tick()
        check(marker.stat().st_mtime == tried_at, "the second run has repeated the trial")
        cluster.patch("secrets", "prod-seal", {"stringData": {"key": secrets.token_hex(32)}})
        os.utime(marker, (0, tried_at - 3600))
        for _ in range(2):
            release.tick(3, says="cannot decrypt")
        release.kubectl("delete", "pod", "prod-0")
        log = partial(release.kubectl, "logs", "prod-0", check=False)
        until(lambda: log().stdout.count("failed to unseal") > 3, 90, "prod-0 cannot unseal", every=2)
        cluster.patch("secrets", "prod-seal", {"data": key})
        release.tick(restarts=1)
        check_applied(cluster)
    return entry(FROM, FROM, exit_code=0, replicas=1)


def _assembled_image(folder: Path) -> Path:
    """Stand in for `.ci/release.py --image` with the binary under test, and return the directory."""
    with (folder / "untagged.tar").open("wb") as file:
        baoctl_image.write(file, folder)
    tagged = f"oci-archive:baoctl-image.tar:{baoctl_image.REFERENCE.rpartition(':')[2]}"
    subprocess.run(["skopeo", "copy", "--quiet", "oci-archive:untagged.tar", tagged], cwd=folder, check=True)
    return folder


def from_registry(ctx: Context) -> Entry:
    """The manual's commands push the image and the chart, and the node pulls the chart's default image."""
    files = os.environ.get("BAOCTL_OWN_IMAGE") or str(_assembled_image(ctx.workdir))
    release = Release(ctx, replicas=1)
    page = (REPOSITORY / "docs/guides/installation.md").read_text()
    push, install = (re.findall(rf"^{it} .*", page, re.MULTILINE)[0] for it in (".ci/push", "helm install"))
    with registry(ctx.workdir) as (address, certificate):
        release.environment["SSL_CERT_FILE"] = str(certificate)
        (ctx.workdir / "bin/helm").symlink_to(helm.program())
        lines = f"{REPOSITORY}/{push.replace('../baoctl-files', files)}\n{install} --set allowDowntime=true"
        release.paste(lines.replace("registry.example.com", address))
        try:
            release.kubectl("patch", "cronjob", "baoctl", "-p", json.dumps({"spec": {"suspend": True}}))
            release.open_claim()
            release.create_login()
            release.cluster.helm_upgrade(image_of(TO))
            release.tick(restarts=1)
            image = release.kubectl("get", "job", "baoctl-run-0", "-o", "jsonpath={..image}").stdout
            check(image.startswith(f"{address}/baoctl:"), f"the Job ran {image}")
        finally:
            release.helm("uninstall", "baoctl")
    return entry(FROM, TO, exit_code=0, replicas=1)


SCENARIOS = [
    Scenario("gitops-registry", Stage.PACKAGED, "baoctl's image and chart come from a registry", from_registry),
    Scenario("gitops-short", Stage.CI, "baoctl's chart upgrades one server", partial(upgraded, replicas=1)),
    Scenario(
        "gitops-hook", Stage.CHART, "its hook upgrades three with TLS", partial(upgraded, trigger="argocd", tls=True)
    ),
    Scenario("gitops-nights", Stage.CHART, "its CronJob meets mistakes and 2.7", nights, needs_chart=True),
    Scenario("gitops-shamir", Stage.CHART, "its CronJob meets a Shamir seal and an empty cluster", shamir),
    Scenario("gitops-variable-key", Stage.CHART, "its CronJob tries a key variable", variable_key, needs_chart=True),
]
