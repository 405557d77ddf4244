#!/usr/bin/env python3
"""Builds the files of a release. docs/development/contributing.md describes them."""

import argparse
import gzip
import hashlib
import json
import os
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[1]
NOTICES = "THIRD-PARTY-LICENSES"
_MACH_O_ARM64 = bytes.fromhex("cffaedfe0c000001")
_LICENSE_FILE = re.compile(r"(un)?licen[cs]e|copying|copyright|notice", re.I)


@dataclass(frozen=True)
class Platform:
    target: str
    # The names that Krew and OCI images use.
    system: str
    architecture: str

    @property
    def archive(self) -> str:
        return f"baoctl-{self.target.split('-')[0]}-{self.system}.tar.gz"


# A static glibc would still load the host's NSS modules to resolve a name, which can crash it.
LINUX = (
    Platform("x86_64-unknown-linux-musl", "linux", "amd64"),
    Platform("aarch64-unknown-linux-musl", "linux", "arm64"),
)
MACOS = Platform("aarch64-apple-darwin", "darwin", "arm64")


def run(*command: object) -> str:
    """Run a command in the repository, and return its standard output."""
    return subprocess.run([*map(str, command)], cwd=ROOT, stdout=subprocess.PIPE, text=True, check=True).stdout


class Project:
    """What Cargo and Git know about the checkout."""

    def __init__(self) -> None:
        metadata = json.loads(run("cargo", "metadata", "--locked", "--format-version", "1"))
        self.packages: dict[str, dict[str, Any]] = {f"{it['name']} v{it['version']}": it for it in metadata["packages"]}
        self.version: str = next(it["version"] for it in self.packages.values() if it["name"] == "baoctl")
        self.builds = Path(metadata["target_directory"])
        self.commit_time = int(run("git", "log", "-1", "--format=%ct"))

    def dependencies(self, *platforms: Platform) -> list[dict[str, Any]]:
        """Return the crates that are compiled into the binaries of these platforms."""
        command = ("cargo", "tree", "--locked", "--edges", "normal,no-proc-macro", "--prefix", "none")
        lines = run(*command, *(f"--target={it.target}" for it in platforms)).splitlines()
        names = {" ".join(line.split()[:2]) for line in lines if line and not line.startswith("baoctl ")}
        return [self.packages[name] for name in sorted(names)]


def install_zig(project: Project) -> Path:
    """Put the pinned cross-compiler on PATH, and return the directory of its C libraries' sources."""
    tools = project.builds / "release-tools"
    run(sys.executable, "-m", "venv", tools)
    python = tools / "bin/python"
    run(python, "-m", "pip", "install", "--quiet", "--disable-pip-version-check", "-r", ".ci/release-requirements.txt")
    os.environ["PATH"] = f"{tools / 'bin'}{os.pathsep}{os.environ['PATH']}"
    return Path(run(python, "-c", "import ziglang; print(ziglang.__path__[0])").strip(), "lib")


def compile_for(subcommand: str, *platforms: Platform) -> None:
    run("rustup", "target", "add", *(it.target for it in platforms))
    run("cargo", subcommand, "--locked", "--profile", "dist", *(f"--target={it.target}" for it in platforms))


def notices(crates: list[dict[str, Any]], libraries: dict[str, Path]) -> str:
    """Return the license of each crate and C library, and the license files that it comes with."""
    rust = Path(run("rustc", "--print", "sysroot").strip(), "share/doc/rust")
    sections = ["==== The Rust standard library: MIT OR Apache-2.0\n", (rust / "licenses/MIT.txt").read_text()]
    sections += [f"==== {name}\n\n{file.read_text()}" for name, file in libraries.items()]
    for crate in crates:
        sections.append(f"==== {crate['name']} {crate['version']}: {crate['license']}\n")
        # Some crates bundle C code, which has license files of its own.
        files = Path(crate["manifest_path"]).parent.rglob("*")
        texts = (it for it in files if _LICENSE_FILE.match(it.name) and it.is_file() and it.suffix != ".rs")
        found = dict.fromkeys(it.read_text(errors="replace") for it in sorted(texts))
        # Without a file of its own, a crate gets the standard text of each of its licenses.
        standard = (rust / f"licenses/{it}.txt" for it in re.findall(r"[\w.-]+", crate["license"]))
        sections += found or [*crate["authors"], *(it.read_text() for it in standard if it.exists())]
    return "\n".join(sections)


def collect(project: Project, platform: Platform, libraries: dict[str, Path], folder: Path) -> None:
    """Copy the files of an archive to `folder`."""
    shutil.copytree(ROOT / "completions", folder / "completions")
    shutil.copytree(ROOT / "docs/man", folder / "man")
    shutil.copy(ROOT / "LICENSE", folder)
    shutil.copy(project.builds / platform.target / "dist/baoctl", folder)
    (folder / NOTICES).write_text(notices(project.dependencies(platform), libraries), encoding="utf-8")
    for file in folder.rglob("*"):
        file.chmod(0o755 if file.is_dir() or file.name == "baoctl" else 0o644)


def pack(project: Project, folder: Path, archive: Path) -> None:
    def anonymous(member: tarfile.TarInfo) -> tarfile.TarInfo:
        member.uid, member.gid, member.uname, member.gname, member.mtime = 0, 0, "", "", project.commit_time
        return member

    with gzip.GzipFile(archive, "wb", mtime=0) as out, tarfile.open(fileobj=out, mode="w") as tar:
        for entry in sorted(folder.iterdir()):
            tar.add(entry, entry.name, filter=anonymous)


def build_image(project: Project, platforms: Sequence[Platform], base: str, scratch: Path, file: Path) -> None:
    """Write one OCI archive with the image of each platform."""
    # A store of its own keeps the images of an earlier build out of the manifest list.
    store = scratch / file.stem
    buildah = ("buildah", "--storage-driver=vfs", f"--root={store / 'root'}", f"--runroot={store / 'run'}")
    for platform in platforms:
        if base != "scratch":
            # buildah only warns if the base has no image for a platform.
            image = run(*buildah, "pull", "--quiet", f"--platform=linux/{platform.architecture}", base).strip()
            found = run(*buildah, "inspect", "--type=image", "--format={{.OCIv1.Architecture}}", image).strip()
            if found != platform.architecture:
                sys.exit(f".ci/release.py: {base} has no image for {platform.architecture}. No file was written.")
        run(
            *buildah,
            "build",
            "--quiet",
            "--manifest=baoctl",
            f"--platform=linux/{platform.architecture}",
            f"--build-arg=BASE={base}",
            f"--timestamp={project.commit_time}",
            f"--label=org.opencontainers.image.version={project.version}",
            "--file=docs/packaging/Containerfile",
            scratch / platform.target,
        )
    run(*buildah, "manifest", "push", "--quiet", "--all", "baoctl", f"oci-archive:{file}:{project.version}")


def sha256(file: Path) -> str:
    return hashlib.sha256(file.read_bytes()).hexdigest()


def krew_manifest(version: str, url: str, platforms: list[Platform], output: Path) -> str:
    """Return the manifest as JSON, which is also YAML."""
    spec = {
        "version": f"v{version}",
        "shortDescription": "Upgrade and repair OpenBao Raft clusters",
        "description": "Upgrades, repairs and restores OpenBao Raft clusters of the Helm chart\n"
        "and the openbao-operator. To start, run: kubectl openbao-upgrade upgrade\n",
        "platforms": [
            {
                "selector": {"matchLabels": {"os": it.system, "arch": it.architecture}},
                "uri": f"{url}/{it.archive}",
                "sha256": sha256(output / it.archive),
                "bin": "baoctl",
            }
            for it in platforms
        ],
    }
    head = {"apiVersion": "krew.googlecontainertools.github.com/v1alpha2", "kind": "Plugin"}
    return json.dumps({**head, "metadata": {"name": "openbao-upgrade"}, "spec": spec}, indent=2) + "\n"


def build_macos(project: Project, scratch: Path, output: Path) -> None:
    compile_for("build", MACOS)
    collect(project, MACOS, {}, scratch / MACOS.target)
    pack(project, scratch / MACOS.target, output / MACOS.archive)


def build_linux(project: Project, platforms: Sequence[Platform], shell_base: str, scratch: Path, output: Path) -> None:
    """Write the images, and leave the files of each platform's archive in `scratch`."""
    zig = install_zig(project)
    compile_for("zigbuild", *platforms)
    libraries = {"musl": zig / "libc/musl/COPYRIGHT", "libunwind": zig / "libunwind/LICENSE.TXT"}
    for platform in platforms:
        collect(project, platform, libraries, scratch / platform.target)
    build_image(project, platforms, "scratch", scratch, output / "baoctl-image.tar")
    if shell_base:
        build_image(project, platforms, shell_base, scratch, output / "baoctl-shell-image.tar")


def build_release(project: Project, options: argparse.Namespace, scratch: Path, output: Path) -> None:
    build_linux(project, LINUX, options.shell_base, scratch, output)
    for platform in LINUX:
        pack(project, scratch / platform.target, output / platform.archive)
    platforms = [*LINUX]
    if options.macos_archive:
        shutil.copy(options.macos_archive, output / MACOS.archive)
        platforms.append(MACOS)
    crates = project.dependencies(*platforms)
    (output / "dependencies.tsv").write_text("".join(f"{c['name']}\t{c['version']}\t{c['license']}\n" for c in crates))
    (output / "openbao-upgrade.yaml").write_text(krew_manifest(project.version, options.url, platforms, output))
    sums = "".join(f"{sha256(it)}  {it.name}\n" for it in sorted(output.iterdir()))
    (output / "SHA256SUMS").write_text(sums)


def own_platforms() -> list[Platform]:
    system = os.uname()
    return [it for it in LINUX if it.target.startswith(f"{system.machine}-") and system.sysname == "Linux"]


def has_macos_binary(archive: Path) -> bool:
    try:
        with tarfile.open(archive, "r:gz") as tar:
            binary = tar.extractfile("baoctl")
            return binary is not None and binary.read(len(_MACH_O_ARM64)) == _MACH_O_ARM64
    except OSError, KeyError, EOFError, tarfile.TarError:
        return False


def release_url(text: str) -> str:
    # A file name is appended to it.
    if not re.fullmatch(r"https://[A-Za-z0-9][A-Za-z0-9._~:/%+@-]*", text):
        raise argparse.ArgumentTypeError(f"{text!r} is not an HTTPS URL without a query or fragment")
    return text.rstrip("/")


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog=".ci/release.py", description=__doc__)
    parser.add_argument("output", type=Path, help="the directory to create")
    task = parser.add_mutually_exclusive_group(required=True)
    task.add_argument("--url", type=release_url, help="build the release, which users will download from this URL")
    task.add_argument("--image", action="store_true", help="build only the image, for this machine's architecture")
    task.add_argument("--macos", action="store_true", help="on a Mac, build only its archive")
    parser.add_argument("--macos-archive", type=Path, metavar="FILE", help="include the archive that --macos built")
    parser.add_argument("--shell-base", metavar="IMAGE", help="also build an image on this base, which has a shell")
    options = parser.parse_args()
    if options.output.exists():
        parser.error(f"{options.output} already exists")
    if options.macos_archive and not options.url:
        parser.error("--macos-archive requires --url")
    if options.macos and options.shell_base:
        parser.error("--shell-base requires --url or --image")
    if options.image and not own_platforms():
        parser.error("--image requires Linux on x86-64 or arm64")
    if options.macos_archive and not has_macos_binary(options.macos_archive):
        parser.error(f"{options.macos_archive} is not an archive with a baoctl for macOS")
    if not options.output.resolve().parent.is_dir():
        parser.error(f"the directory of {options.output} does not exist")
    required = ("cargo", "rustup", "git", *(() if options.macos else ("buildah",)))
    if missing := [it for it in required if not shutil.which(it)]:
        parser.error(f"these programs are not on PATH: {', '.join(missing)}")
    return options


def main() -> None:
    options = parse()
    try:
        project = Project()
        with tempfile.TemporaryDirectory() as scratch:
            # A failed build must leave no directory that looks like a release.
            output = Path(scratch, "output")
            output.mkdir()
            if options.macos:
                build_macos(project, Path(scratch), output)
            elif options.image:
                build_linux(project, own_platforms(), options.shell_base, Path(scratch), output)
            else:
                build_release(project, options, Path(scratch), output)
            shutil.copytree(output, options.output)
    except subprocess.CalledProcessError as error:
        sys.exit(f".ci/release.py: `{' '.join(error.cmd)}` exited with code {error.returncode}. No file was written.")


if __name__ == "__main__":
    main()
