"""Ordinary commits go through both jobs of the example pipeline, with its own commands and Roles."""

import contextlib
import os
import re
import shlex
import subprocess
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import Any

from fixture import chart_release
from fixture.chart import ChartCluster
from fixture.chart_values import Values
from fixture.key_holder import KeyHolder
from fixture.waiting import until
from stack.paths import REPOSITORY
from stack.scenarios_run import Context

from .base import NAMESPACE, ON, Baoctl, Scenario, Stage, check, entry, image_of
from .chart import ca_file
from .chart_case import FROM, TO, Entry, check_secret, installed
from .events import on
from .released_rights import released_role
from .rest import pod_uids

_EXAMPLE = REPOSITORY / "examples/pipelines/helm-gitlab-ci.yaml"
_BASE = 'pid_file = "/tmp/HOSTNAME.pid"\n'
_DEBUG = _BASE + 'log_level = "debug"\n'
_URL = 'listener "tcp" {\naddress = "[::]:8300"\ncluster_address = "https://HOSTNAME:8301"\ntls_disable = true\n}\n'


@dataclass(frozen=True)
class Commit:
    """A change of the values. With a `refusal`, both jobs must fail with that text, and the commit is reverted."""

    name: str
    values: dict[str, Any]
    restarts: bool = False
    refusal: str = ""
    is_killed: bool = False
    flags: tuple[str, ...] = ()
    # The step fails with this advice, because it could not apply the next change.
    next_needs: str = ""


_BUMP = Commit("a chart bump", {"chart_version": "0.29.0"})
_TYPO = Commit("a stray character", {"extra_config": _BASE + "}"}, refusal="invalid syntax")
_LOG_LEVEL = Commit("the log level", {"extra_config": _DEBUG}, restarts=True, is_killed=True)
_HISTORY = (
    _BUMP,
    Commit("a comment", {"extra_config": f"# Runs on HOSTNAME.\n\n  {_BASE}"}),
    _TYPO,
    _LOG_LEVEL,
    Commit("another chart bump", {"chart_version": "0.29.1"}),
    Commit("a URL as an address", {"extra_config": _DEBUG + _URL}, refusal="cluster_address is a URL"),
    Commit("a chart bump with a new version", {"chart_version": "0.29.2", "image": image_of(TO)}, restarts=True),
    Commit("the old version", {"image": image_of(FROM)}, refusal="--ignore-check version.no-downgrade"),
    Commit("RollingUpdate", {"update_strategy": "RollingUpdate"}, next_needs="updateStrategyType to OnDelete"),
    Commit("OnDelete", {"update_strategy": "OnDelete"}),
    Commit("another Raft path", {"raft_path": "/openbao/data/new"}, refusal="without its data"),
    Commit("the checksum annotation", {"config_annotation": True, "extra_config": _BASE}, restarts=True),
    Commit("a minor version", {"image": image_of("2.7.2")}, restarts=True, flags=("--accept-one-way=2.7",)),
)


class Pipeline:
    """The two jobs of the example, each with the credentials that its comments describe.

    By default, the step has `--yes` in place of `--unattended`, like a pipeline that was written for a release.
    """

    def __init__(self, ctx: Context, cluster: ChartCluster, consent: str = "--yes") -> None:
        self.ctx, self.cluster, self.snapshots = ctx, cluster, ctx.workdir / "snapshots"
        self.snapshots.mkdir()
        self.idle_seconds: list[float] = []
        text = _EXAMPLE.read_text().replace(" openbao -n ", f" {cluster.name} -n ").replace("--unattended", consent)
        self.trust = ["--ca-cert", str(ca_file(ctx, cluster))] if cluster.values.tls else ["--allow-plain-http"]
        text = text.replace('--ca-cert "$OPENBAO_CA"', shlex.join(self.trust)).replace(
            "${SNAPSHOTS:?}", str(self.snapshots)
        )
        self._gate, self._upgrade, self._check = (shlex.split(it) for it in re.findall(r"- baoctl (.*)", text))
        writer, reader = re.findall(r"Role from `baoctl (.*?)`", text)
        policy = Baoctl(ctx, "rbac", "--openbao-policy", output="human").finish().stdout
        read_only = policy + (REPOSITORY / "docs/reference/permissions.md").read_text().split("EOF\n")[1]
        self.writer, self.reader = self._account("deploy", writer, policy), self._account("check", reader, read_only)

    def _account(self, name: str, rbac: str, policy: str) -> dict[str, Any]:
        role = Baoctl(self.ctx, *rbac.split(), "--subject", f"serviceaccount:{name}", output="json").finish().result
        account = {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": name, "namespace": NAMESPACE}}
        self.ctx.stack.apply(account, *role["items"])
        self.cluster.admin("PUT", f"sys/policies/acl/{name}", {"policy": policy})
        token = self.cluster.admin("POST", "auth/token/create-orphan", {"policies": [name], "ttl": "8h"}).body["auth"]
        kubeconfig = self.ctx.stack.service_account_kubeconfig(NAMESPACE, name)
        return {"kubeconfig": kubeconfig, "environment": {"BAO_TOKEN": token["client_token"]}}

    def review(self, values: Values, *flags: str, expect: int = 0) -> str:
        """Run the check job, and return what it prints, on one line."""
        Path(self.ctx.workdir, "rendered.yaml").write_text(chart_release.rendered(self.ctx.stack, values))
        run = Baoctl(self.ctx, *self._check, *flags, output="human", **self.reader).finish(expect)
        return " ".join(run.stdout.split())

    def gate(self, values: Values, *flags: str, expect: int = 0) -> str:
        """Run the step that precedes `helm upgrade`, and return what it prints, on one line."""
        Path(self.ctx.workdir, "rendered.yaml").write_text(chart_release.rendered(self.ctx.stack, values))
        run = Baoctl(self.ctx, *self._gate, *flags, output="human", **self.writer).finish(expect)
        return " ".join(run.stdout.split())

    def upgrade(self, *flags: str, kill_at: Callable[..., bool] | None = None) -> Baoctl:
        """Start the step that follows `helm upgrade`."""
        return Baoctl(self.ctx, *self._upgrade, *flags, kill_at=kill_at, **self.writer)

    def paste(self, line: str, expect: int = 0) -> str:
        """Run a line in the upgrade job's shell, which has no terminal, and return what it prints."""
        variables = {**os.environ, **self.writer["environment"], "KUBECONFIG": str(self.writer["kubeconfig"])}
        run = subprocess.run(
            ["sh", "-c", f'baoctl() {{ "$0" "$@"; }}; {line} 2>&1', str(self.ctx.baoctl)],
            cwd=self.ctx.workdir,
            env=variables,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            start_new_session=True,
            timeout=300,
        )
        check(run.returncode == expect, f"`{line}` exits {run.returncode}: {run.stdout[-3000:]}")
        return run.stdout


def check_applied(cluster: ChartCluster) -> None:
    values = cluster.values
    for pod in cluster.shape.pods():
        found = cluster.object("pods", pod)
        check(found["spec"]["containers"][0]["image"] == values.image, f"{pod} has another image")
        check(found["metadata"]["labels"]["helm.sh/chart"].endswith(values.chart_version), f"{pod} has an old label")
        file = cluster.stack.kubectl("exec", "-n", NAMESPACE, pod, "--", "cat", "/tmp/storageconfig.hcl").stdout
        running, wanted = (re.sub("#.*", "", it).split() for it in (file, values.config().replace("HOSTNAME", pod)))
        check(running == wanted, f"{pod} runs {file}")
    status = partial(cluster.object, "statefulsets", cluster.name)
    until(lambda: status()["status"].get("updatedReplicas") == values.replicas, 20, "every pod counts as updated")
    check_secret(cluster)


def _deliver(pipeline: Pipeline, commit: Commit) -> Baoctl:
    cluster, before = pipeline.cluster, pipeline.cluster.values
    flags = ("--wait-for-unseal" if before.shamir else "--allow-downtime", *commit.flags)
    pods, files = pod_uids(cluster), set(pipeline.snapshots.iterdir())
    answer = pipeline.review(replace(before, **commit.values), *commit.flags, expect=3 if commit.refusal else 0)
    cluster.helm_upgrade(**commit.values)
    if commit.refusal:
        error = str(pipeline.upgrade(*flags).finish(3).result["error"])
        for text in (answer, error):
            check(commit.refusal in text and "--ignore-check" not in text.replace(commit.refusal, ""), text)
        revert = pipeline.review(before)
        check("The upgrade restarts" in revert, revert)
        cluster.helm_upgrade(**{name: getattr(before, name) for name in commit.values})
    else:
        cost = "needs the unseal keys" if before.shamir else "the only server, with downtime"
        check((cost if commit.restarts else "restarts no server") in answer and "revert" not in answer, answer)
    if commit.next_needs:
        run = pipeline.upgrade(*flags).finish(3)
        check(commit.next_needs in run.result["error"]["hint"] and pod_uids(cluster) == pods, run.stdout)
        return run
    if commit.is_killed:
        pipeline.upgrade(*flags, kill_at=on("podReplaced")).finish(-9)
    run = pipeline.upgrade(*flags).finish()
    after = pod_uids(cluster)
    restarted = [pod for pod in pods if pods[pod] != after[pod]]
    check(restarted == (list(pods) if commit.restarts else []), f"{restarted} restarted")
    check_applied(cluster)
    again = pipeline.upgrade(*flags).finish()
    check(not again.events and not again.result.get("warnings"), f"the repeated command did something: {again.stdout}")
    check(pod_uids(cluster) == after, "the repeated command restarted a server")
    pipeline.idle_seconds.append(again.seconds)
    now = set(pipeline.snapshots.iterdir())
    check(files <= now and len(now - files) == commit.restarts, f"the snapshots are {now}")
    pipeline.ctx.say(f"  {commit.name}: {len(restarted)} restarted in {run.seconds:.1f} s")
    return run


def new_pipeline(ctx: Context, consent: str = "--yes", **values: Any) -> Pipeline:
    values = {"tls": True, "http_readiness": True, "chart_version": "0.28.6", "extra_config": _BASE, **values}
    return Pipeline(ctx, installed(ctx, **values), consent)


def history(ctx: Context, commits: Sequence[Commit], **values: Any) -> Entry:
    """Each commit restarts exactly the servers that it changes, and repeating the command changes nothing."""
    pipeline = new_pipeline(ctx, "--unattended", **values)
    cluster = pipeline.cluster
    ctx.stack.ensure_images(*(it.values["image"] for it in commits if "image" in it.values))
    with KeyHolder(cluster) if cluster.values.shamir else contextlib.nullcontext():
        runs = [_deliver(pipeline, it) for it in commits]
    version = cluster.values.image.rpartition(":")[2]
    return entry(FROM, version, runs, replicas=cluster.values.replicas, idle_seconds=pipeline.idle_seconds)


def _printed(run: Baoctl, word: str) -> list[str]:
    steps = (run.result.get("error") or run.result)["nextSteps"]
    return next(list(it["command"]["args"]) for it in steps if word in (it.get("command") or {}).get("args", ()))


def released_pipeline(ctx: Context) -> Entry:
    """A pipeline with the Role of 0.5.0 and without --allow-downtime follows the printed commands."""
    pipeline = new_pipeline(ctx, replicas=1)
    cluster, pods = pipeline.cluster, pod_uids(pipeline.cluster)
    pipeline.writer["kubeconfig"] = released_role(ctx, "0.5.0", "chart")
    cluster.helm_upgrade(**_BUMP.values)
    rbac = _printed(pipeline.upgrade("--allow-downtime").finish(3), "rbac")
    role = Baoctl(ctx, *rbac, "--subject", "serviceaccount:pipeline", output="json").finish().result
    ctx.stack.apply(*role["items"])
    pipeline.upgrade().finish()
    check_applied(cluster)
    ca = ("--ca-cert", ca_file(ctx, cluster))
    status = Baoctl(ctx, "status", *ON, *ca, "--check", output="json", **pipeline.reader).finish().result
    check(not status["template"].get("outdatedConfig"), f"the read-only Role sees a change: {status['template']}")
    answer = pipeline.review(replace(cluster.values, policy="Parallel"), expect=3)
    check("server.podManagementPolicy to OrderedReady" in answer, answer)

    cluster.helm_upgrade(**_LOG_LEVEL.values)
    complete = _printed(pipeline.upgrade().finish(3), "upgrade")
    expired = Baoctl(ctx, *complete, **{**pipeline.writer, "environment": {"BAO_TOKEN": "s.expired"}}).finish(3)
    check("--auth-role" in expired.result["error"]["hint"], f"no login is advised: {expired.result['error']}")
    check(pod_uids(cluster) == pods, "the server restarted without consent")
    run = Baoctl(ctx, *complete, **pipeline.writer).finish()
    check_applied(cluster)

    cluster.helm_upgrade(image_of(TO))
    check(_printed(pipeline.upgrade().finish(3), "upgrade") == complete, "a new version needs another command")
    (ctx.workdir / "old.snap").touch()
    (ctx.workdir / "FILE").write_text(pipeline.writer["environment"]["BAO_TOKEN"])
    line = shlex.join(["baoctl", "upgrade", "rolling", *ON, *pipeline.trust, "--no-token", "--snapshot", "old.snap"])
    refusal = pipeline.paste(line, 3).partition("The complete command")[2]
    for _ in range(2):
        pipeline.paste(re.findall(r"baoctl upgrade .*", refusal)[0])
    check_applied(cluster)
    return entry(FROM, TO, [run], replicas=1)


def scale_up(ctx: Context) -> Entry:
    """A commit that only adds servers passes both jobs, and restarts nothing."""
    pipeline = new_pipeline(ctx, "--unattended", replicas=1, retry_join=(0,))
    cluster, pods = pipeline.cluster, pod_uids(pipeline.cluster)
    answer = pipeline.review(replace(cluster.values, replicas=3))
    check("restarts no server" in answer and "Fix " not in answer, answer)
    cluster.helm_upgrade(replicas=3)
    run = pipeline.upgrade().finish()
    check(pods.items() <= pod_uids(cluster).items(), "the first server restarted")
    check_applied(cluster)
    return entry(FROM, FROM, [run])


def scale_back(ctx: Context) -> Entry:
    """No node accepts the added server. That is no outage, and the revert passes both jobs."""
    pipeline = new_pipeline(ctx, replicas=1, anti_affinity=True)
    cluster, pods = pipeline.cluster, pod_uids(pipeline.cluster)
    cluster.helm_upgrade(replicas=3)
    until(lambda: "Unschedulable" in str(cluster.object("pods", "prod-1")["status"]), 60, "prod-1 is Pending")
    flags = (*ON, "--ca-cert", ca_file(ctx, cluster), "--check")
    status = Baoctl(ctx, "status", *flags, output="human", **pipeline.reader).finish(5).stdout
    check("leader prod-0" in status and "writes fail" not in status and "repair" not in status, status)
    pipeline.review(replace(cluster.values, replicas=1))
    cluster.helm_upgrade(replicas=1)
    run = pipeline.upgrade().finish()
    cluster.until_gone(["prod-1"])
    Baoctl(ctx, "status", *flags, **pipeline.reader).finish()
    check(pod_uids(cluster) == pods, "the first server restarted")
    return entry(FROM, FROM, [run], replicas=1)


def sidecar(ctx: Context, replicas: int) -> Entry:
    """A sidecar of the last server starts to crash, and a commit removes it."""
    script = "until [ -e /home/openbao/broken ]; do sleep 1; done; exit 1"
    container = {"name": "shipper", "image": image_of(FROM), "command": ["sh", "-c", f"trap exit TERM; {script}"]}
    mounts = {"volumeMounts": [{"name": "home", "mountPath": "/home/openbao"}]}
    pipeline = new_pipeline(ctx, replicas=replicas, extra_containers=({**container, **mounts},))
    cluster, pod = pipeline.cluster, f"prod-{replicas - 1}"
    ctx.stack.kubectl("exec", "-n", NAMESPACE, pod, "-c", "openbao", "--", "touch", "/home/openbao/broken")
    until(lambda: "CrashLoopBackOff" in str(cluster.object("pods", pod)["status"]), 120, "the sidecar crashes")
    pipeline.review(replace(cluster.values, extra_containers=()))
    cluster.helm_upgrade(extra_containers=())

    def printed() -> list[str]:
        status = Baoctl(ctx, "status", *ON, "--ca-cert", ca_file(ctx, cluster), **pipeline.writer).finish().result
        steps = (step for it in status["assessment"]["problems"] for step in it["nextSteps"])
        return next((it["command"]["args"] for it in steps if "rolling" in str(it.get("command"))), [])

    run = Baoctl(ctx, *until(printed, 30, "status prints the upgrade"), "--yes", **pipeline.writer).finish()
    check_applied(cluster)
    return entry(FROM, FROM, [run], replicas=replicas)


def correction(ctx: Context) -> Entry:
    """The trial finds a fatal setting. Without one, the run halts, and the revert replaces only the broken server."""
    pipeline = new_pipeline(ctx, policy="Parallel")
    cluster, pods = pipeline.cluster, pod_uids(pipeline.cluster)
    for mistake, cause in (
        ({"log_format": "text"}, "log format"),
        ({"log_format": "", "extra_config": _BASE + 'max_lease_ttl = "24h"'}, "LeaseTTL"),
    ):
        cluster.helm_upgrade(image_of(FROM), **mistake)
        error = pipeline.upgrade().finish(3).result["error"]["message"]
        check("trial.server" in error and cause in error and pod_uids(cluster) == pods, error)
    cluster.helm_upgrade(extra_config=_BASE + 'log_format = "loud"')
    halt = pipeline.upgrade("--no-trial").finish(5).result["halt"]
    broken = halt["pod"]
    check("unknown log format" in str(halt) and "configuration" in halt["message"], f"no cause: {halt}")
    pipeline.review(replace(cluster.values, extra_config=_BASE))
    cluster.helm_upgrade(extra_config=_BASE)
    run = pipeline.upgrade().finish()
    restarted = [pod for pod, uid in pod_uids(cluster).items() if uid != pods[pod]]
    check(restarted == [broken], f"{restarted} restarted")
    check_applied(cluster)

    role = Baoctl(ctx, "rbac", *ON, "--no-trial", "--subject", "serviceaccount:deploy", output="json").finish().result
    ctx.stack.apply(*role["items"])
    cluster.helm_upgrade(log_format="json")
    untried = pipeline.upgrade().finish()
    check("throwaway" not in untried.stdout and "could not run" not in untried.stdout, "this Role got a trial")
    check_applied(cluster)
    return entry(FROM, FROM, [run])


SCENARIOS = [
    Scenario(
        "everyday-three-shamir",
        Stage.CHART,
        "13 commits to three Shamir servers",
        partial(history, commits=_HISTORY, shamir=True),
    ),
    Scenario(
        "everyday-one-server", Stage.CHART, "13 commits to one server", partial(history, commits=_HISTORY, replicas=1)
    ),
    Scenario(
        "everyday-short",
        Stage.CI,
        "a chart bump, a mistake and a new configuration",
        partial(history, commits=(_BUMP, _TYPO, _LOG_LEVEL), replicas=1),
    ),
    Scenario(
        "everyday-released", Stage.CHART, "a pipeline of 0.5.0 gets the Role and flag that it lacks", released_pipeline
    ),
    Scenario("everyday-scale-up", Stage.CHART, "one server becomes three", scale_up),
    Scenario("everyday-scale-back", Stage.CHART, "a scale-up that cannot start is reverted", scale_back),
    Scenario("everyday-sidecar-1", Stage.CHART, "a crashing sidecar is removed", partial(sidecar, replicas=1)),
    Scenario("everyday-sidecar-3", Stage.CHART, "a standby's sidecar crashes", partial(sidecar, replicas=3)),
    Scenario("everyday-correction", Stage.CHART, "a fatal setting is reverted", correction),
]
