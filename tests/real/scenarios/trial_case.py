"""Steps shared by the scenarios of the trial on a throwaway server."""

import contextlib
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

from fixture import Writer
from fixture.chart import ChartCluster
from fixture.waiting import until
from stack.scenarios_run import Context

from .base import NAMESPACE, ON, Baoctl, check
from .chart import access, token
from .chart_case import check_secret, installed
from .events import done
from .rest import pod_uids

Result = dict[str, Any]

OLD, NEW = "2.6.2", "2.7.2"
POD = "baoctl-prod-trial"
REFUSED = 3
REPLACEMENT = "workload.replacement"
# Shorter than an election or a restart.
_GAP_MS = 5000
IRREVERSIBLE = ("--accept-one-way", "--allow-no-snapshot")
DOWNTIME = "--allow-downtime"
RESTART = ("--restart", DOWNTIME)


def audit_file(name: str, path: str, options: str = "") -> str:
    """Return the stanza of an audit device."""
    return f'audit "file" "{name}" {{ options {{ file_path = "{path}" {options} }} }}\n'


def finding(result: Result, check_id: str = "trial.server") -> tuple[str, str]:
    """Return the verdict and the message of a check."""
    found = [it for it in result.get("findings", ()) if it["id"] == check_id]
    check(found, f"there is no finding of {check_id}: {result}")
    return found[-1]["verdict"], found[-1]["message"]


def expect(result: Result, verdict: str, text: str, check_id: str = "trial.server") -> None:
    """Check that a finding has this verdict, and contains this text."""
    found = finding(result, check_id)
    check(found[0] == verdict and text in found[1], f"{check_id} is {found}, not {verdict} with {text!r}")


@contextlib.contextmanager
def untouched(cluster: ChartCluster) -> Iterator[None]:
    """Check that no pod is replaced and no write is refused or lost during the block."""
    pods = pod_uids(cluster)
    with Writer(cluster) as writer:
        yield
    report = writer.report
    check(report["acknowledged"] and not report["lost"], f"the writer reports {report}")
    # On a busy machine, the writer gives up on an attempt after one second and repeats it.
    check(
        set(report["failures"]) <= {"TimeoutError"} and report["longest_gap_ms"] < _GAP_MS,
        f"writes failed for {report['longest_gap_ms']} ms: {report['failures']}",
    )
    check(pod_uids(cluster) == pods, "a pod was replaced")
    check_secret(cluster)


@contextlib.contextmanager
def applied(ctx: Context, *objects: dict[str, Any]) -> Iterator[None]:
    """Keep these objects in the cluster during the block."""
    ctx.stack.apply(*objects)
    try:
        yield
    finally:
        for it in objects:
            ctx.stack.kubectl("delete", "-n", NAMESPACE, it["kind"], it["metadata"]["name"])


@contextlib.contextmanager
def quota(ctx: Context, hard: Mapping[str, str]) -> Iterator[None]:
    """Enforce a ResourceQuota during the block."""
    metadata = {"name": "budget", "namespace": NAMESPACE}
    with applied(ctx, {"apiVersion": "v1", "kind": "ResourceQuota", "metadata": metadata, "spec": {"hard": hard}}):
        path = f"/api/v1/namespaces/{NAMESPACE}/resourcequotas/budget"
        until(lambda: ctx.stack.api("GET", path)["status"]["used"], 30, "the quota counts the pods")
        yield


def enforce_pod_security(ctx: Context, level: str) -> None:
    """Set the Pod Security level of the cluster's namespace."""
    ctx.stack.kubectl("label", "--overwrite", "namespace", NAMESPACE, f"pod-security.kubernetes.io/enforce={level}")


class Tried:
    """A chart cluster, and a user with the administrator's token."""

    def __init__(self, ctx: Context, to: str = NEW, **values: Any) -> None:
        self.ctx = ctx
        self.cluster = installed(ctx, OLD, to, **{"policy": "Parallel", "http_readiness": True, **values})
        self.kubeconfig: Path | None = None

    def start(self, command: str, *flags: object) -> Baoctl:
        """Start a command."""
        words = (*command.split(), *ON, *flags, *access(self.ctx, self.cluster))
        return Baoctl(self.ctx, *words, environment=token(self.cluster), kubeconfig=self.kubeconfig)

    def run(self, command: str, *flags: object, expect: int | tuple[int, ...] = 0) -> Result:
        """Run a command, check that it leaves no pod behind, and return its result."""
        result: Result = self.start(command, *flags).finish(expect).result
        check(self.pod() is None, f"{command} left the trial's pod")
        return result

    def upgrade(self, *flags: object, expect: int | tuple[int, ...] = 0) -> Result:
        """Run a rolling upgrade without a prompt."""
        return self.run("upgrade rolling", "--yes", *flags, expect=expect)

    def refused(self, check_id: str, text: str, *flags: object) -> Result:
        """Check that an upgrade fails this check with this text. If a run begins instead, fail at once."""
        run = self.start("upgrade rolling", "--yes", *flags)
        until(lambda: not run.running or run.saw(done("begin")), 300, "the checks finish")
        check(not run.saw(done("begin")), f"a run began, although {check_id} must fail with {text!r}")
        result: Result = run.finish(REFUSED).result
        expect(result, "fail", text, check_id)
        check(self.pod() is None, "the refused upgrade left the trial's pod")
        return result

    def is_trial(self, address: str) -> bool:
        """Return whether the trial's pod has this address."""
        return bool((self.pod() or {}).get("status", {}).get("podIP") == address)

    def pod(self) -> Result | None:
        """Return the trial's pod."""
        pod: Result | None = self.cluster.api.get(self.cluster.shape.path("pods", POD))
        return pod
