"""baoctl's container image: the release's, or one that is assembled from the Containerfile without a builder."""

import io
import json
import os
import re
import subprocess
import tarfile
from pathlib import Path
from typing import BinaryIO

from . import oci, paths, program
from .errors import StackError

# The name in examples/job.yaml. The node has the image, so nothing is pulled.
REFERENCE = "registry.example.com/baoctl:0.9.0"
_CONTAINERFILE = paths.REPOSITORY / "docs/packaging/Containerfile"
_SUPPORTED = ["ARG", "FROM", "COPY", "COPY", "ENV", "USER", "ENTRYPOINT"]


def write(stream: BinaryIO, scratch: Path) -> None:
    """Write the OCI archive in BAOCTL_IMAGE, or one with the binary under test. `scratch` can hold its layer."""
    if released := os.environ.get("BAOCTL_IMAGE"):
        return _write_renamed(stream, Path(released))
    lines = [line.split(maxsplit=1) for line in _CONTAINERFILE.read_text().splitlines() if line[:1].isalpha()]
    # The first COPY has the binary.
    instructions = {keyword: arguments for keyword, arguments in reversed(lines)}
    if [keyword for keyword, _ in lines] != _SUPPORTED or instructions["ARG"] != "BASE=scratch":
        raise StackError(f"{_CONTAINERFILE} must have an empty base and exactly the instructions {_SUPPORTED}")
    files = {instructions["COPY"].split()[1]: program.path()}
    files |= _shared_libraries(program.path())
    entries = [{"name": name.lstrip("/"), "file": source} for name, source in files.items()]
    layers = [oci.write_layer(scratch / "baoctl.tar", entries)]
    entrypoint = json.loads(instructions["ENTRYPOINT"])
    oci.write_archive(stream, REFERENCE, layers, entrypoint, instructions["USER"], instructions["ENV"].split())


def _write_renamed(stream: BinaryIO, archive: Path) -> None:
    """Copy an OCI archive, and change only the name under which containerd imports it."""
    with tarfile.open(archive) as source, tarfile.open(fileobj=stream, mode="w|") as copy:
        for member in source:
            content = source.extractfile(member)
            if content and member.name == "index.json":
                index = json.load(content)
                index["manifests"][0]["annotations"] = {"io.containerd.image.name": REFERENCE}
                text = json.dumps(index).encode()
                content, member.size = io.BytesIO(text), len(text)
            copy.addfile(member, content)


def _shared_libraries(binary: Path) -> dict[str, Path]:
    """Return the loader and the libraries that a binary needs, by their path in the image. A static binary has none."""
    listing = subprocess.run(["ldd", binary], capture_output=True, text=True).stdout
    # The image has no ld.so.cache, so a library must be in one of the loader's default directories.
    found = re.findall(r"(=> )?(/\S+) \(0x", listing)
    return {f"/lib/{Path(path).name}" if is_library else path: Path(path) for is_library, path in found}
