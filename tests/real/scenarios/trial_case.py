"""Steps shared by the scenarios of the trial on a throwaway server."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from fixture import Writer
from fixture.chart import ChartCluster
from stack.scenarios_run import Context

from .base import ON, Baoctl, check
from .chart import access, token
from .chart_case import check_secret, installed
from .rest import pod_uids

Result = dict[str, Any]

OLD, NEW = "2.6.2", "2.7.2"
POD = "baoctl-prod-trial"
REFUSED = 3
# Shorter than an election or a restart.
_GAP_MS = 5000
IRREVERSIBLE = ("--accept-one-way", "--allow-no-snapshot")
RESTART = ("--restart", "--allow-downtime")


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


class Tried:
    """A chart cluster, and a user with the administrator's token."""

    def __init__(self, ctx: Context, **values: Any) -> None:
        self.ctx = ctx
        self.cluster = installed(ctx, OLD, NEW, **{"policy": "Parallel", "http_readiness": True, **values})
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

    def pod(self) -> Result | None:
        """Return the trial's pod."""
        pod: Result | None = self.cluster.api.get(self.cluster.shape.path("pods", POD))
        return pod
