"""Measures the time and memory of one command.

Linux counts the memory of the spawning process toward a child's peak RSS. This file therefore also runs as a
small launcher, which spawns the command and reports its resource usage.
"""

import json
import os
import sys
import time
from typing import Any, NamedTuple


class Measurement(NamedTuple):
    """The JSON output of a successful command, and what the command cost."""

    result: dict[str, Any]
    wall_seconds: float
    cpu_seconds: float
    peak_rss_kib: int


def measure(command: list[str], directory: str) -> Measurement:
    """Run a command in a directory, without the caller's kubeconfig or OpenBao settings. Exit if it fails."""
    # The launcher must not pay for this import.
    import subprocess

    environment = {"HOME": directory, "TMPDIR": directory}
    launcher = [sys.executable, "-I", "-S", __file__, *command]
    done = subprocess.run(launcher, cwd=directory, env=environment, capture_output=True, text=True)
    if done.returncode:
        sys.exit(f"{' '.join(command)} exited with code {done.returncode}:\n{done.stdout[-4000:]}{done.stderr[-4000:]}")
    return Measurement(json.loads(done.stdout), *json.loads(done.stderr.splitlines()[-1]))


def _launch(command: list[str]) -> int:
    began = time.monotonic()
    _, status, usage = os.wait4(os.posix_spawn(command[0], command, os.environ), 0)
    costs = [time.monotonic() - began, usage.ru_utime + usage.ru_stime, usage.ru_maxrss]
    print(f"\n{json.dumps(costs)}", file=sys.stderr)
    return os.waitstatus_to_exitcode(status)


if __name__ == "__main__":
    sys.exit(_launch(sys.argv[1:]))
