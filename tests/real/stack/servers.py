"""The prebuilt OpenBao servers that --servers names."""

import hashlib
import os
import re
import subprocess
from pathlib import Path

from .errors import StackError
from .progress import say

# Scenarios run in child processes, which inherit this variable.
_DIRECTORY = "BAOCTL_REAL_SERVERS"
_VERSION = re.compile(r"v?(\d+\.\d+\.\d+)")


def prepare(directory: str | None) -> None:
    """Make the servers in `directory` available to scenarios, or only the pinned ones if it is None."""
    if directory is None:
        os.environ.pop(_DIRECTORY, None)
        return
    root = Path(directory).resolve()
    found = _find(root)
    if not found:
        raise StackError(f"--servers: {directory} contains no file VERSION/bao, such as 2.5.5/bao")
    for version, binary in found.items():
        _check(version, binary)
    os.environ[_DIRECTORY] = str(root)
    say(f"using OpenBao {', '.join(found)} from {root}")


def given() -> dict[str, Path]:
    """Return the binary of each version, or nothing if --servers was not passed."""
    directory = os.environ.get(_DIRECTORY)
    return _find(Path(directory)) if directory else {}


def digest(binary: Path) -> str:
    """Identify a binary in the cache, so that a rebuilt server gets a new image."""
    return hashlib.sha256(binary.read_bytes()).hexdigest()


def _find(root: Path) -> dict[str, Path]:
    matches = ((_VERSION.fullmatch(binary.parent.name), binary) for binary in sorted(root.glob("*/bao")))
    return {match[1]: binary for match, binary in matches if match}


def _check(version: str, binary: Path) -> None:
    try:
        output = subprocess.run([binary, "version"], capture_output=True, text=True, timeout=60, check=True).stdout
    except (OSError, subprocess.SubprocessError) as error:
        raise StackError(f"--servers: cannot run {binary}: {error}") from error
    reported = _VERSION.search(output)
    if not reported or reported[1] != version:
        raise StackError(f"--servers: {binary} must be OpenBao {version}, but it reports {output.strip()!r}")
    if "=>" in subprocess.run(["ldd", binary], capture_output=True, text=True, check=False).stdout:
        raise StackError(f"--servers: {binary} needs shared libraries, which the image lacks; set CGO_ENABLED=0")
