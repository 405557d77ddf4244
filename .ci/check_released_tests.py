"""Type-checks a release's integration tests against the current library.

Usage: cargo clippy --all-targets --message-format json | check_released_tests.py SOURCES

Cargo cannot share the library's metadata with a second package, and would check the library
again. This script instead passes the metadata that Clippy has produced directly to rustc.
"""

import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path

SUITES = ("it", "model")


def output(*command: str) -> str:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


def checked_libraries() -> dict[str, str]:
    """Reads Cargo's messages, and returns the metadata file of each checked library by package ID."""
    libraries = {}
    for message in map(json.loads, sys.stdin):
        if message["reason"] != "compiler-artifact" or message["profile"]["test"]:
            continue
        files = message["filenames"]
        # A dependency of a build script or macro is compiled separately, and also has an .rlib file.
        if "bin" not in message["target"]["kind"] and all(name.endswith(".rmeta") for name in files):
            libraries[message["package_id"]] = files[0]
    return libraries


def crates_for_tests() -> dict[str, str]:
    """Returns the package ID of each crate that a test can use, by crate name."""
    host = output("rustc", "--print", "host-tuple").strip()
    graph = json.loads(output("cargo", "metadata", "--locked", "--format-version=1", "--filter-platform", host))
    root = next(node for node in graph["resolve"]["nodes"] if node["id"] == graph["resolve"]["root"])
    return {"baoctl": root["id"], **{dependency["name"]: dependency["pkg"] for dependency in root["deps"]}}


def main(sources: Path) -> None:
    libraries, crates = checked_libraries(), crates_for_tests()
    if crates["baoctl"] not in libraries:
        sys.exit("Cargo did not check the library. Fix the errors of cargo clippy first.")
    command = ["rustc", "--edition=2024", "--test", "--emit=metadata", "--cap-lints=allow"]
    command += ["-L", f"dependency={Path(libraries[crates['baoctl']]).parent}"]
    command += [f"--extern={name}={libraries[package]}" for name, package in crates.items() if package in libraries]
    # The tests read these with env!(). They do not run, so the values do not matter.
    variables = ("CARGO_BIN_EXE_baoctl", "CARGO_MANIFEST_DIR", "CARGO_PKG_VERSION", "CARGO_TARGET_TMPDIR")
    environment = {**os.environ, **dict.fromkeys(variables, "unused")}
    with tempfile.TemporaryDirectory() as scratch:
        compilers = {
            suite: subprocess.Popen(
                [*command, f"--crate-name={suite}", f"--out-dir={scratch}", sources / "tests" / suite / "main.rs"],
                env=environment,
            )
            for suite in SUITES
        }
        failed = [f"tests/{suite}" for suite, compiler in compilers.items() if compiler.wait() != 0]
    if failed:
        sys.exit(
            f"Released tests no longer compile: {', '.join(failed)}. "
            "Restore the public API; see docs/development/contributing.md#public-rust-api."
        )


if __name__ == "__main__":
    main(Path(sys.argv[1]))
