"""A user who runs the commands of a page of the manual as they are written."""

import contextlib
import json
import re
import shlex
import subprocess
import tempfile
import textwrap
import time
from collections.abc import Iterator
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from fixture.chart import ChartCluster, build_chart
from fixture.cluster import OpenBaoCluster
from stack import helm, images
from stack.paths import REPOSITORY
from stack.scenarios_run import Context

from .base import NAMESPACE, check
from .chart_case import installed
from .dialogue import Dialogue
from .terminal import shell

_RELEASE = "openbao"
_BAO_VERSION = "2.6.2"
_ABOUT_TARGET = re.compile(r"version\.(vulnerable|behavior)")


def blocks(page: str, heading: str) -> list[str]:
    """Return the blocks of commands below a heading of a guide, up to the next heading."""
    section = (REPOSITORY / f"docs/guides/{page}.md").read_text().split(f"# {heading}\n")[1].split("\n## ")[0]
    return [textwrap.dedent(it).strip() for it in re.findall(r"```console\n(.*?) *```", section, re.DOTALL)]


def check_quiet(text: str) -> None:
    """Check that a healthy cluster gets no warning, except for those about the target version."""
    warnings = [it for it in re.findall(r"^.*(?:warning:|^ +! ).*", text, re.M) if not _ABOUT_TARGET.search(it)]
    check(not warnings, f"a healthy cluster has warnings: {warnings}")


@dataclass
class Reader:
    """Has an administrator's kubeconfig for the set-up, and otherwise only the Role that the page grants."""

    ctx: Context
    cluster: OpenBaoCluster
    folder: Path
    environment: dict[str, str]
    root_token: str = ""

    def _filled_in(self, lines: str) -> str:
        # The real operator needs a namespace for each scenario.
        return lines.replace(f"-n {NAMESPACE}", f"-n {self.cluster.namespace}").replace("CHART_VERSION", "0.29.2")

    def _terminal(self, lines: str, **variables: str) -> Dialogue:
        line = f"set -o pipefail; {self._filled_in(lines)}"
        return Dialogue(self.ctx, self.folder, self.environment | variables, line)

    def administer(self, block: str) -> None:
        """Run a block in one shell, as the administrator of Kubernetes and OpenBao."""
        dialogue = self._terminal(f"set -e; trap 'kill $! 2>/dev/null || true; rm -f ~/.vault-token' EXIT\n{block}")
        if "bao login" in block:
            dialogue.read_to("will be hidden")
            # The port-forward starts while the user types.
            time.sleep(3)
            dialogue.press(f"{self.root_token}\r")
        dialogue.finish()

    def start(self, line: str) -> Dialogue:
        """Start a command as a member of the page's group. Enter the root token if asked, and confirm the plan."""
        dialogue = self.type(line)
        dialogue.confirm(self.root_token)
        return dialogue

    def type(self, line: str, group: str = "openbao-upgraders", **variables: str) -> Dialogue:
        """Start a command as a member of a group, and answer nothing."""
        kubeconfig = self.ctx.stack.kubeconfig_for(f"one-of-{group}", (group,))
        return self._terminal(line, KUBECONFIG=str(kubeconfig), **variables)

    def run(self, block: str, expect: int = 0) -> str:
        """Run each line of a block, of which the last exits with `expect`, and return what they print."""
        *first, last = block.splitlines()
        return "".join([*(self.finish(self.start(it)) for it in first), self.finish(self.start(last), expect)])

    def finish(self, dialogue: Dialogue, expect: int = 0) -> str:
        """Wait for a command, and return all that it has printed."""
        dialogue.finish(expect, (self.root_token,) if self.root_token else ())
        return dialogue.text

    def run_job(self, block: str) -> None:
        """Run a block as a CI job does: without a terminal, and with the kubeconfig that the page creates."""
        self.ctx.say(f"  $ {block}")
        (self.folder / "snapshots").mkdir(exist_ok=True)
        done = subprocess.run(
            ["bash", "-eo", "pipefail", "-c", self._filled_in(block)],
            cwd=self.folder,
            env=self.environment | {"KUBECONFIG": "ci.kubeconfig", "SNAPSHOTS": "snapshots"},
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            start_new_session=True,
            timeout=420,
        )
        check(done.returncode == 0, f"the job exits {done.returncode}: {done.stdout[-2000:]}{done.stderr[-2000:]}")

    def edit_values(self, **changes: Any) -> None:
        """Change `values.yaml`, in which the release has its default name."""
        assert isinstance(self.cluster, ChartCluster)
        self.cluster.values = replace(self.cluster.values, **changes)
        values = self.cluster.values.for_helm()
        del values["fullnameOverride"]
        (self.folder / "values.yaml").write_text(json.dumps(values))


@contextlib.contextmanager
def reading(ctx: Context, cluster: OpenBaoCluster) -> Iterator[Reader]:
    """Yield a reader who works in an empty directory. The scenario's own is kept, and must not contain a token."""
    _, environment = shell(ctx)
    with tempfile.TemporaryDirectory() as folder:
        yield Reader(ctx, cluster, Path(folder), environment | {"HOME": folder})


@contextlib.contextmanager
def reading_with_chart(ctx: Context, version: str, to: str, **values: Any) -> Iterator[Reader]:
    """Install the chart under its default name, and yield a reader who also has `bao` and `helm`."""

    def build(stack: Any, name: str, **settings: Any) -> ChartCluster:
        return build_chart(stack, _RELEASE, release=_RELEASE, **settings)

    root_tokens: list[str] = []
    cluster = installed(ctx, version, to, make=build, keep_root_token=root_tokens.append, **values)
    with reading(ctx, cluster) as reader:
        reader.root_token = root_tokens[0]
        reader.environment["PATH"] = f"{reader.folder}:{reader.environment['PATH']}"
        images.extract_bao(_BAO_VERSION, reader.folder / "bao")
        # The chart under test stands for the published one, and baoctl's Role does not cover Helm's writes.
        program = shlex.join([helm.program(), f"--kubeconfig={ctx.stack.kubeconfig}"])
        script = (
            f'#!/bin/bash\nchart={shlex.quote(str(helm.chart()))}\nexec {program} "${{@/#openbao\\/openbao/$chart}}"\n'
        )
        (reader.folder / "helm").touch(mode=0o700)
        (reader.folder / "helm").write_text(script)
        yield reader
