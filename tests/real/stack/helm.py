"""The chart checkout that --chart names, and the helm binary that installs it."""

import contextlib
import os
import re
import shutil
import subprocess
from pathlib import Path

from . import prebuilt
from .errors import StackError
from .progress import say

# Scenarios run in child processes, which inherit these variables.
_CHART = "BAOCTL_REAL_CHART"
_HELM = "BAOCTL_REAL_HELM"
_TIMEOUT_SECONDS = 120


def find_chart(directory: str) -> Path:
    """Return the chart directory, given that directory or the root of the openbao-helm repository."""
    root = Path(directory).resolve()
    if not root.is_dir():
        raise StackError(f"--chart: {directory} is not a directory")
    for candidate in (root, root / "charts" / "openbao"):
        metadata = candidate / "Chart.yaml"
        if not metadata.is_file():
            continue
        if not re.search(r"""^name:\s*["']?openbao["']?\s*$""", metadata.read_text(errors="replace"), re.MULTILINE):
            raise StackError(f"--chart: {metadata} does not describe the chart named openbao")
        return candidate
    raise StackError(
        f"--chart: {directory} contains neither Chart.yaml nor charts/openbao/Chart.yaml; "
        "pass a checkout of openbao/openbao-helm"
    )


def prepare(directory: str | None) -> None:
    """Make scenarios install the chart in `directory`, or the imitation if it is None."""
    if directory is None:
        os.environ.pop(_CHART, None)
        # Only the operator and the scenarios of baoctl's own chart need helm then.
        with contextlib.suppress(StackError):
            os.environ[_HELM] = str(_binary())
        return
    found = find_chart(directory)
    os.environ.update({_CHART: str(found), _HELM: str(_binary())})
    say(f"using the chart in {found} with {os.environ[_HELM]}")


def chart() -> Path | None:
    """Return the chart directory, or None if --chart was not passed."""
    return Path(os.environ[_CHART]) if _CHART in os.environ else None


def program() -> str:
    return os.environ.get(_HELM, "helm")


def run(kubeconfig: Path, workdir: Path, *arguments: str, stdin: str, cwd: Path | None = None) -> str:
    """Run helm without the caller's Helm settings and plugins, and return its output."""
    command = [program(), f"--kubeconfig={kubeconfig}", *arguments]
    environment = {"PATH": os.environ["PATH"], "HOME": str(workdir / "helm")}
    done = subprocess.run(
        command, input=stdin, cwd=cwd, env=environment, capture_output=True, text=True, timeout=_TIMEOUT_SECONDS
    )
    if done.returncode:
        raise StackError(f"helm {' '.join(arguments)} failed: {done.stderr.strip()}")
    return done.stdout


def _binary() -> Path:
    try:
        return prebuilt.helm() / "helm"
    except StackError as error:
        on_path = shutil.which("helm")
        if not on_path:
            raise StackError(f"--chart requires helm, which is not on PATH: {error}") from error
        say(f"using helm from PATH: {error}")
        return Path(on_path).resolve()
