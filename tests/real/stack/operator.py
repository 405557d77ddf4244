"""The prebuilt openbao-operator that --operator names, and its container images."""

import os
from dataclasses import dataclass
from pathlib import Path

from .errors import NotAvailable, StackError
from .progress import say

# Scenarios run in child processes, which inherit this variable.
_DIRECTORY = "BAOCTL_REAL_OPERATOR"

MANIFEST = "install.yaml"
MANAGER_IMAGE = "ghcr.io/dc-tec/openbao-operator:0.0.0"
INIT_IMAGE = "ghcr.io/dc-tec/openbao-init:0.0.0"
UPGRADE_IMAGE = "ghcr.io/dc-tec/openbao-upgrade:0.0.0"


@dataclass(frozen=True)
class Image:
    """The binaries in an image's root directory, of which the first is the entrypoint, and its user."""

    binaries: tuple[str, ...]
    user: str


IMAGES = {
    MANAGER_IMAGE: Image(("manager",), "65532:65532"),
    INIT_IMAGE: Image(("bao-init-config", "bao-wrapper", "bao-probe"), "100:1000"),
    UPGRADE_IMAGE: Image(("upgrade-executor",), "1000:1000"),
}
FILES = (MANIFEST, *(binary for image in IMAGES.values() for binary in image.binaries))


def prepare(given: str | None) -> None:
    """Make the operator in the given directory available to scenarios, or no operator if it is None."""
    if given is None:
        os.environ.pop(_DIRECTORY, None)
        return
    root = Path(given).resolve()
    expected = f"expected the operator's install manifest and static Linux binaries: {', '.join(FILES)}"
    if not root.is_dir():
        raise StackError(f"--operator: {given} is not a directory; {expected}")
    if missing := [name for name in FILES if not (root / name).is_file()]:
        raise StackError(f"--operator: {given} is missing {', '.join(missing)}; {expected}")
    os.environ[_DIRECTORY] = str(root)
    say(f"using the operator in {root}")


def directory() -> Path:
    """Return the operator's directory. Raise `NotAvailable` if --operator was not passed."""
    if _DIRECTORY not in os.environ:
        raise NotAvailable("the real operator is required; pass --operator DIR")
    return Path(os.environ[_DIRECTORY])
