"""Prebuilt Kubernetes and Helm binaries from conda-forge, which install in seconds."""

import shutil
import subprocess
import tempfile
from collections.abc import Sequence
from pathlib import Path

from . import cache
from .errors import StackError
from .paths import PINS
from .progress import long_part

_INSTALLERS = ("micromamba", "mamba", "conda")
_TIMEOUT_SECONDS = 600


def kubernetes(programs: Sequence[str]) -> Path:
    """Return the cache directory that holds `programs`, or raise StackError if they cannot be installed."""
    return _cached("kubernetes", programs)


def helm() -> Path:
    """Return the cache directory that holds helm, or raise StackError if it cannot be installed."""
    return _cached("helm", ["helm"])


def _cached(name: str, programs: Sequence[str]) -> Path:
    packages = (PINS / name / "prebuilt.txt").read_text().split()

    def fill(folder: str) -> None:
        with tempfile.TemporaryDirectory(dir=folder) as scratch:
            prefix = Path(scratch) / "env"
            _install(name.capitalize(), packages, prefix)
            # The binaries need no library from the environment, so they can be moved out of it.
            for program in programs:
                shutil.copy(prefix / "bin" / program, folder)

    return cache.entry(f"prebuilt-{name}", cache.key(*packages, *programs), fill)


def _install(product: str, packages: Sequence[str], prefix: Path) -> None:
    installer = next(filter(shutil.which, _INSTALLERS), None)
    if not installer:
        raise StackError(f"prebuilt {product} requires one of these on PATH: {', '.join(_INSTALLERS)}")
    command = [installer, "create", "--yes", "--quiet", "--prefix", str(prefix)]
    command += ["--override-channels", "--channel", "conda-forge", *packages]
    try:
        with long_part(f"installing {' '.join(packages)}"):
            subprocess.run(
                command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=_TIMEOUT_SECONDS, check=True
            )
    except subprocess.TimeoutExpired as error:
        raise StackError(f"{installer} did not install {product} within {_TIMEOUT_SECONDS} s") from error
    except subprocess.CalledProcessError as error:
        output = (error.stdout + error.stderr).strip()[-2000:]
        raise StackError(f"{installer} failed to install {product}:\n{output}") from error
