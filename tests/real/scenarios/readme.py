"""Owns the scenario that types every baoctl command of the README, word for word, at a terminal."""

import re
from pathlib import Path

from .base import Scenario, built, check, entry, watched
from .terminal import Terminal, shell

README = Path(__file__).resolve().parents[3] / "README.md"
# Set-up and checks of the repository itself: other stages run them.
_ELSEWHERE = ("tests/real/run", "cargo ")
# OpenBao's own client, which this machine does not have.
_BAO = "| bao "
_APPLIED = "| kubectl apply -f -"
# Where the template says the version: of clusters of the plain Helm chart.
OF_THE_CHART = re.compile(r"^baoctl upgrade rolling (?!.* --to )").match
# Of clusters under the strategy BlueGreen.
_COLOURS = re.compile(r"^baoctl upgrade (bluegreen|promote|abort|rollback) ").match


def commands():
    """The lines of the README's console blocks, in their order."""
    blocks = re.findall(r"^```console\n(.*?)^```$", README.read_text(), re.M | re.S)
    return [line for block in blocks for line in block.splitlines() if line.strip()]


def _typed(line, folder, environment):
    """Types one line, says yes when asked; returns (code, screen)."""
    terminal = Terminal(line, folder, environment)
    if terminal.until("[y/N]"):
        terminal.press("y\n")
    return terminal.ended(), terminal.seen


def _body(ctx):
    cluster, _ = built(ctx, to="2.7.2")
    folder, environment = shell(ctx)
    typed = [line for line in commands()
             if not line.startswith(_ELSEWHERE) and _BAO not in line and not _COLOURS(line)
             and not OF_THE_CHART(line)]
    check(len(typed) >= 8, f"the README has only {len(typed)} commands")
    with watched(ctx, cluster, "2.7.2") as beside:
        for line in typed:
            code, screen = _typed(line, folder, environment)
            with open(folder / "terminal.txt", "a") as record:
                record.write(f"$ {line}\n{screen}\n[{code}]\n")
            check(code == 0, f"`{line}` exits {code}: {screen[-600:]}")
            check("panicked" not in screen, f"`{line}` panics")
        # The Role that a line has given goes again: the cluster is to be found as it was.
        for line in [line for line in typed if line.endswith(_APPLIED)]:
            code, screen = _typed(line.replace(_APPLIED, "| kubectl delete -f -"), folder, environment)
            check(code == 0, f"`{line}` cannot be taken back: {screen[-600:]}")
    return entry("2.6.2", "2.7.2", (), beside)


SCENARIOS = [Scenario("readme", 9, "every command of the README, typed at a terminal", _body)]
