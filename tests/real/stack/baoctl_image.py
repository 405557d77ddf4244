"""baoctl's container image, assembled from the Containerfile without a container builder."""

from __future__ import annotations

import json
import re
import subprocess
from pathlib import Path
from typing import BinaryIO

from . import oci, paths, program
from .errors import StackError

# The name in examples/job.yaml. The node has the image, so nothing is pulled.
REFERENCE = "registry.example.com/baoctl:0.3.0"
_CONTAINERFILE = paths.REPOSITORY / "docs/packaging/Containerfile"
_SUPPORTED = ["ARG", "FROM", "COPY", "ENV", "USER", "ENTRYPOINT"]


def write(stream: BinaryIO, scratch: Path) -> None:
    """Write the OCI archive of an image with the binary under test. `scratch` is a directory for its layer."""
    lines = [line.split(maxsplit=1) for line in _CONTAINERFILE.read_text().splitlines() if line[:1].isalpha()]
    instructions = {keyword: arguments for keyword, arguments in lines}
    if [keyword for keyword, _ in lines] != _SUPPORTED or instructions["ARG"] != "BASE=scratch":
        raise StackError(f"{_CONTAINERFILE} must have an empty base and exactly the instructions {_SUPPORTED}")
    files = {instructions["COPY"].split()[1]: program.path()}
    files |= {library: Path(library) for library in _shared_libraries(program.path())}
    entries = [{"name": name.lstrip("/"), "file": source} for name, source in files.items()]
    layers = [oci.write_layer(scratch / "baoctl.tar", entries)]
    entrypoint = json.loads(instructions["ENTRYPOINT"])
    oci.write_archive(stream, REFERENCE, layers, entrypoint, instructions["USER"], instructions["ENV"].split())


def _shared_libraries(binary: Path) -> list[str]:
    """Return the loader and the libraries that a binary needs. A static binary has none."""
    listing = subprocess.run(["ldd", binary], capture_output=True, text=True).stdout
    return re.findall(r"(/\S+) \(0x", listing)
