"""Runs the checks that are too long for .ci/run, except those that have already passed on this code."""

import argparse
import contextlib
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Iterator
from enum import Enum
from pathlib import Path

from checks import GROUPS, REPOSITORY, Check, all_checks, named
from passes import FILE, Passes
from release_set import release_set

_RELEASE_SET = "release-set"
_SKIPPED = 77
_USAGE = 2
# These stages need their own call of the harness. Each scenario of a fleet runs nine servers.
_OPTIONS = {
    "conformance": ("--conformance",),
    "conformance_long": ("--conformance",),
    "bench": ("--bench",),
    "fleet": ("--lanes", "1"),
}
# Scenarios mostly wait, so two cores are enough for three clusters.
_OTHER_OPTIONS = ("--lanes", "3")


class Result(Enum):
    PASSED = "passed"
    FAILED = "failed"
    SKIPPED = "skipped"
    NOT_RUN = "not run"


class Run:
    """Runs checks until a signal arrives, and records each result at once."""

    def __init__(self, passes: Passes) -> None:
        self.results: dict[Check, tuple[Result, str]] = {}
        self._passes = passes
        self._is_stopped = False
        self._process: subprocess.Popen[bytes] | None = None
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            signal.signal(number, self._stop)

    def perform(self, checks: list[Check]) -> None:
        for check in checks:
            if not check.scenario and not self._is_stopped:
                self._commands(check)
        # The harness deletes old logs when it starts, so the largest call comes last.
        for options in (*dict.fromkeys(_OPTIONS.values()), _OTHER_OPTIONS):
            scenarios = [it for it in checks if it.scenario and _OPTIONS.get(it.stage, _OTHER_OPTIONS) == options]
            if scenarios and not self._is_stopped:
                self._scenarios(scenarios, options)

    def _stop(self, *_: object) -> None:
        self._is_stopped = True
        if self._process and self._process.returncode is None:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(self._process.pid, signal.SIGINT)

    def _start(self, title: str, *arguments: str) -> subprocess.Popen[bytes]:
        print(f"== {title}", flush=True)
        # If this process is killed, nothing records the stage's results, so the stage must end too.
        launcher = ("setpriv", "--pdeathsig", "TERM") if shutil.which("setpriv") else ()
        command = [*launcher, str(REPOSITORY / ".ci/stage"), *arguments]
        self._process = subprocess.Popen(command, stdin=subprocess.DEVNULL, start_new_session=True)
        return self._process

    def _commands(self, check: Check) -> None:
        began = time.monotonic()
        code = self._start(check.stage, check.stage).wait()
        result = {0: Result.PASSED, _SKIPPED: Result.SKIPPED}.get(code, Result.FAILED)
        print(f"== {check}: exit code {code} after {time.monotonic() - began:.0f} s", flush=True)
        self._note(check, result, f"exit code {code}")

    def _scenarios(self, checks: list[Check], options: tuple[str, ...]) -> None:
        stages = " ".join(dict.fromkeys(it.stage for it in checks))
        waiting = {it.scenario: it for it in checks}
        # The harness starts an operator only for the scenarios that need it, and refuses it for conformance.
        if "--conformance" not in options:
            for directory in filter(None, os.environ.get("BAOCTL_OPERATOR", "").split(os.pathsep)):
                options += ("--operator", directory)
        with tempfile.TemporaryDirectory() as folder:
            title = f"{len(checks)} scenarios of {stages}"
            harness = self._start(title, "scenarios", stages, "--results", folder, *options, *waiting)
            for _ in _polled(harness):
                for file in Path(folder, "entries").glob("*.json"):
                    if check := waiting.pop(file.stem, None):
                        self._note(check, *_result_of(file))
        reason = "interrupted" if self._is_stopped else f"the harness exited with {harness.returncode} and no result"
        self.results.update(dict.fromkeys(waiting.values(), (Result.NOT_RUN, reason)))

    def _note(self, check: Check, result: Result, reason: str) -> None:
        if self._is_stopped and result is not Result.PASSED:
            self.results[check] = Result.NOT_RUN, "interrupted"
            return
        self.results[check] = result, reason
        if result is not Result.SKIPPED and not _obstacle([check], self._passes):
            self._passes.record(check, result is Result.PASSED)


def _polled(process: subprocess.Popen[bytes]) -> Iterator[None]:
    """Yield once a second, and once more after the process has exited."""
    while process.returncode is None:
        with contextlib.suppress(subprocess.TimeoutExpired):
            process.wait(1)
        yield


def _result_of(file: Path) -> tuple[Result, str]:
    entry = json.loads(file.read_text())
    # A conformance case ends normally even if its two runs differ.
    if entry["result"] == "passed" and not entry.get("agree", True):
        return Result.FAILED, "the simulated and the real cluster differ"
    return Result(entry["result"]), entry.get("reason", "").partition("\n")[0][:200]


def _obstacle(checks: list[Check], passes: Passes) -> str:
    """Return why the results of these checks cannot be recorded, or nothing."""
    if passes.is_tree_changed():
        return f"the working tree differs from commit {passes.head}"
    if any(it.scenario for it in checks) and not os.environ.get("BAOCTL_CHART"):
        return "BAOCTL_CHART does not name the real chart"
    return ""


def _report(results: dict[Check, tuple[Result, str]]) -> None:
    print()
    for check, (result, reason) in results.items():
        if result is not Result.PASSED and reason:
            print(f"{result.value}: {check}: {reason}")
    counts = Counter(result for result, _ in results.values())
    print(", ".join(f"{counts[it]} {it.value}" for it in Result))


def _options() -> argparse.Namespace:
    groups = "".join(f"\n  {group:13}{stages}" for group, stages in GROUPS.items())
    parser = argparse.ArgumentParser(
        prog=".ci/full",
        description=f"{__doc__}\n{FILE} has those passes. The exit code is 0 only if every selected check has passed.",
        epilog=f"groups and their stages:{groups}",
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    names = f"{_RELEASE_SET}, or groups, stages and scenarios, which can contain * (default: all)"
    parser.add_argument("names", nargs="*", metavar="NAME", help=names)
    parser.add_argument("--status", action="store_true", help="run nothing, and list what has not passed")
    options = parser.parse_args()
    if _RELEASE_SET in options.names and len(options.names) > 1:
        parser.error(f"{_RELEASE_SET} cannot be combined with other names")
    return options


def main() -> int:
    options = _options()
    is_release = options.names == [_RELEASE_SET]
    checks = all_checks()
    try:
        passes = Passes(checks)
        selected = release_set(checks, passes) if is_release else named(options.names or list(GROUPS), checks)
    except (LookupError, ValueError) as error:
        print(f".ci/full: {error}", file=sys.stderr)
        return _USAGE
    is_changed = passes.is_tree_changed()
    due = [it for it in selected if is_changed or not passes.has_passed(it)]
    results = dict.fromkeys(selected, (Result.PASSED, ""))
    if options.status:
        for check in due:
            failed = Result.FAILED, "in its last run"
            results[check] = failed if passes.has_failed(check) else (Result.NOT_RUN, "no pass on this code")
    else:
        if obstacle := _obstacle(due, passes):
            print(f".ci/full: no result can be recorded, because {obstacle}", file=sys.stderr)
            if is_release:
                return _USAGE
        print(f"{len(selected) - len(due)} of {len(selected)} checks have already passed.", flush=True)
        run = Run(passes)
        run.perform(due)
        results.update({it: run.results.get(it, (Result.NOT_RUN, "")) for it in due})
    _report(results)
    has_passed = all(result is Result.PASSED for result, _ in results.values())
    if is_release:
        # A result is not recorded if the files have changed during the run.
        has_passed = has_passed and not passes.is_tree_changed() and all(map(passes.has_passed, selected))
        print(f"The release set has {'passed' if has_passed else 'not passed'} at commit {passes.head}.")
    return 0 if has_passed else 1


if __name__ == "__main__":
    sys.exit(main())
