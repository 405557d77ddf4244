"""The prebuilt openbao-operators that --operator names, and their container images."""

import os
import re
from collections.abc import Sequence
from dataclasses import dataclass
from enum import Enum
from pathlib import Path

from .errors import NotAvailable, StackError
from .progress import say

# Scenarios run in child processes, which inherit this variable.
VARIABLE = "BAOCTL_REAL_OPERATOR"

CHART = "chart"
MANIFEST = "install.yaml"
EXPECTED = f"the operator's Helm chart in {CHART}/ and its static Linux binaries, or {MANIFEST} for commit 002fbdd"


class Operator(Enum):
    """An operator that a scenario can require."""

    RELEASE = "0.7"
    PREVIOUS = "0.6"
    LEGACY = "002fbdd"
    MAIN = "main"


@dataclass(frozen=True)
class Image:
    """The binaries in an image's root directory, of which the first is the entrypoint, and its user."""

    binaries: tuple[str, ...]
    user: str


_IMAGES = {
    "operator": Image(("manager",), "65532:65532"),
    "init": Image(("bao-init-config", "bao-wrapper", "bao-probe"), "100:1000"),
    "upgrade": Image(("upgrade-executor",), "1000:1000"),
    "backup": Image(("backup-executor",), "1000:1000"),
}
_UNUSED_IMAGES = {Operator.LEGACY: "backup", Operator.MAIN: "upgrade"}


@dataclass(frozen=True)
class Build:
    """The contents of one directory of --operator."""

    operator: Operator
    directory: Path
    version: str
    group: str

    def image(self, component: str) -> str:
        """Return the name under which the operator expects the image of a component, such as `init`."""
        owner = "dc-tec" if self.operator is Operator.LEGACY else "kubebao"
        return f"ghcr.io/{owner}/openbao-{component}:{self.version}"

    @property
    def images(self) -> dict[str, Image]:
        return {self.image(name): it for name, it in _IMAGES.items() if name != _UNUSED_IMAGES.get(self.operator)}


def _identify(root: Path) -> Build:
    if not root.is_dir():
        raise StackError(f"--operator: {root} is not a directory; expected {EXPECTED}")
    if (root / MANIFEST).is_file():
        return Build(Operator.LEGACY, root, "0.0.0", "openbao.org")
    metadata, schemas = root / CHART / "Chart.yaml", sorted((root / CHART).glob("crds/*_openbaoclusters.yaml"))
    if not (metadata.is_file() and schemas):
        raise StackError(f"--operator: {root} has no chart of the operator; expected {EXPECTED}")
    found = re.search(r"""^appVersion:\s*["']?((\d+\.\d+)[^"'\s]*)""", metadata.read_text(), re.MULTILINE)
    if not found or found[2] not in Operator:
        raise StackError(f"--operator: the appVersion in {metadata} is neither 0.6 nor 0.7")
    # The chart on the main branch still has the version of an earlier release.
    operator = Operator.MAIN if "controllerState:" in schemas[0].read_text() else Operator(found[2])
    return Build(operator, root, found[1], schemas[0].name.partition("_")[0])


def prepare(directories: Sequence[str]) -> None:
    """Make the operators in these directories available to scenarios."""
    builds: dict[Operator, Build] = {}
    for directory in directories:
        build = _identify(Path(directory).resolve())
        binaries = [name for image in build.images.values() for name in image.binaries]
        if missing := [name for name in binaries if not (build.directory / name).is_file()]:
            raise StackError(f"--operator: {directory} is missing {', '.join(missing)}")
        if other := builds.get(build.operator):
            raise StackError(f"--operator: both {other.directory} and {directory} have operator {build.operator.value}")
        builds[build.operator] = build
        say(f"using operator {build.operator.value} in {build.directory}")
    os.environ[VARIABLE] = os.pathsep.join(str(it.directory) for it in builds.values())


def given() -> list[Build]:
    """Return the operators of this run. A stack installs only the first that it gets."""
    return [_identify(Path(it)) for it in os.environ.get(VARIABLE, "").split(os.pathsep) if it]


def require(operator: Operator | None = None) -> Build:
    """Return this operator, or by default the first. Raise `NotAvailable` if --operator did not name it."""
    for build in given():
        if operator in (None, build.operator):
            return build
    raise NotAvailable(f"the real operator {(operator or Operator.RELEASE).value} is required; pass --operator DIR")
