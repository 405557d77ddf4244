"""The scenario that runs the documented baoctl commands, word for word, in a terminal."""

import re
from pathlib import Path

from .base import Scenario, Stage, built, check, entry, watched
from .terminal import Terminal, shell

README = Path(__file__).resolve().parents[3] / "README.md"
# The pages whose console blocks run on one operator cluster, in this order.
_PAGES = ("docs/guides/operator.md", "docs/guides/rolling.md", "README.md", "docs/reference/permissions.md")
# Other CI steps build and test the repository.
_ELSEWHERE = ("tests/real/run", "cargo ", "helm ")
# OpenBao's own client, which this machine does not have.
_BAO = "| bao "
# The guided scenarios answer its questions.
_GUIDED = "baoctl upgrade"
_APPLIED = "| kubectl apply -f -"
# Where the template says the version: of clusters of the plain Helm chart.
OF_THE_CHART = re.compile(r"^baoctl upgrade rolling (?!.* --to )").match


def commands(page: Path = README) -> list[str]:
    """Return the lines of a page's console blocks, in order."""
    return console_lines(page.read_text())


def console_lines(text: str) -> list[str]:
    """Return the lines of the console blocks in a part of a page."""
    blocks = re.findall(r"^ *```console\n(.*?)^ *```$", text, re.M | re.S)
    return [line.strip() for block in blocks for line in block.splitlines() if line.strip()]


def _operator_commands() -> list[str]:
    """Return each documented command for an operator cluster once, in order."""
    lines = dict.fromkeys(line for page in _PAGES for line in commands(README.parent / page))
    return [line for line in lines if not line.startswith(_ELSEWHERE) and _BAO not in line and not OF_THE_CHART(line)
            and line != _GUIDED]


def _typed(line, folder, environment):
    """Types one line, says yes when asked; returns (code, screen)."""
    terminal = Terminal(line, folder, environment)
    if terminal.until("[y/N]"):
        terminal.press("y\n")
    return terminal.ended(), terminal.seen


def _body(ctx):
    cluster, _ = built(ctx, to="2.7.2")
    folder, environment = shell(ctx)
    environment["SNAPSHOTS"] = str(folder)
    typed = _operator_commands()
    check(len(typed) >= 9, f"the pages have only {len(typed)} commands")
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


SCENARIOS = [Scenario("readme", Stage.REAL, "the commands of the README and the main pages, in a terminal", _body)]
