"""A user who reads baoctl's questions on a terminal, and answers them."""

import re
import shlex
from collections.abc import Mapping
from pathlib import Path

from fixture import chart_release
from fixture.chart import ChartCluster
from stack.scenarios_run import Context

from .base import check
from .terminal import Terminal

ENTER, CTRL_C = "\r", "\x03"
COLUMNS = 100
_LONGEST_COMMAND = 200
_SECONDS = 420
_CONTROL = re.compile(r"\x1b\[[0-9;?]*[A-Za-z]")
_CONFIRMATION = re.compile(r"\[y/N\]|\[type (\S+) to accept\]")
_SETTINGS = "stty -g"


class Dialogue(Terminal):
    """One command. An unexpected question gets no answer, so the scenario fails."""

    def __init__(self, ctx: Context, folder: Path, environment: Mapping[str, str], line: str = "baoctl upgrade"):
        ctx.say(f"  $ {line}")
        columns = environment.get("TEST_COLUMNS", COLUMNS)
        # The trap keeps the shell alive after Ctrl-C, so that it can print the terminal's settings.
        script = f"stty cols {columns} rows 50; trap : INT; {_SETTINGS}; {line}; code=$?; {_SETTINGS}; exit $code"
        super().__init__(script, folder, environment, _SECONDS)
        self._ctx, self._folder, self._read_to = ctx, folder, 0
        self.questions = 0
        self.unasked: dict[str, str] = {}

    @property
    def text(self) -> str:
        """Everything that the terminal has shown, without colors."""
        return _CONTROL.sub("", self.seen).replace("\r\n", "\n")

    def read_to(self, wanted: str) -> str:
        """Wait for new text, and return what appeared up to it."""
        while (at := self.text.find(wanted, self._read_to)) < 0:
            for question in [it for it in self.unasked if it in self.text[self._read_to :]]:
                self.questions += 1
                self.press(self.unasked.pop(question) + ENTER)
            if not self._read():
                self._save()
                raise AssertionError(f"baoctl never printed {wanted!r}: {self.text[-2500:]}")
        start, self._read_to = self._read_to, at + len(wanted)
        return self.text[start : self._read_to]

    def answer(self, question: str, keys: str) -> str:
        """Answer the next question, and return what preceded it."""
        before = self.read_to(question)
        self.questions += 1
        self.press(keys if keys == CTRL_C else keys + ENTER)
        return before

    def confirm(self, token: str = "") -> None:
        """Read up to the confirmation, if there is one, and give it. Before that, enter the token if it is wanted."""
        while not (prompt := _CONFIRMATION.search(self.text, self._read_to)):
            if token and "Token for" in self.text:
                self.answer("Token for", token)
                token = ""
            if not self._read():
                return
        self.questions += 1
        self.press((prompt[1] or "y") + ENTER)

    def answer_when_asked(self, answers: Mapping[str, str]) -> None:
        """Answer each of these questions once, in any order, while waiting for other text."""
        self.unasked.update(answers)

    def apply_values(self, cluster: ChartCluster, request: str = "") -> None:
        """Make the change that baoctl shows in the values, and run the Helm commands that it prints."""
        request = request or self.read_to("waiting until your values are applied")
        upgrade, get_values = commands(request, "helm")
        chart_release.run_read_only(self._ctx.stack, get_values[1:])
        cluster.values = chart_release.run_printed(
            self._ctx.stack, cluster.api, cluster.values, upgrade[1:], self._folder, request
        )

    def finish(self, expect: int = 0, secrets: tuple[str, ...] = ()) -> str:
        """Wait for the exit, check the terminal, and return the rest of the output."""
        code = self.ended()
        check(not any(it in self.seen for it in secrets), "a secret appeared on the terminal")
        self._save()
        check(code == expect, f"the exit code is {code}: {self.text[-2500:]}")
        lines = self.text.replace("^C", " ").split()
        check(lines[0] == lines[-1], f"the terminal's settings changed from {lines[0]} to {lines[-1]}")
        check(self.seen.rfind("\x1b[?25l") <= self.seen.rfind("\x1b[?25h"), "the cursor stays hidden")
        # The length of the scenario's home directory depends on where the checkout is. With the real operator,
        # the namespace has the scenario's long name, which baoctl cannot shorten either.
        text = self.text.replace(f"{self._folder}/home", "HOME").replace(self._ctx.name, "vault")
        too_long = [it for it in commands(text) if len(shlex.join(it)) > _LONGEST_COMMAND]
        check(not too_long, f"these commands are too long: {too_long}")
        return self.text[self._read_to :]

    def _save(self) -> None:
        with open(self._ctx.workdir / "terminal.txt", "a", newline="") as transcript:
            transcript.write(self.seen + "\r\n")


def commands(text: str, program: str = "baoctl|helm|kubectl|bao") -> list[list[str]]:
    """Return the commands that are printed on lines of their own."""
    return [shlex.split(it) for it in re.findall(rf"^ {{4,}}((?:{program}) .*)$", text, re.M)]
