"""Steps shared by the drills: incidents that must end with the commands that `status` prints.

Once it has broken the cluster, a drill supplies only choices, unseal keys and fixes outside the cluster.
"""

import os
import subprocess
import time
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from fixture.waiting import until

from .base import PLAIN_ADMIN, check, entry
from .chart_case import Entry
from .repair_case import Case, advice

Document = dict[str, Any]

VERSION, NEWER = "2.6.2", "2.7.2"
TEXT = "written before the incident"
_ANY_CODE = tuple(range(11))
_COMMAND_SECONDS = 300


def read_status(case: Case) -> Document:
    """Run `status`, and return its result."""
    result: Document = case.start("status", *case.on, *case.flags).finish(_ANY_CODE, seconds=60).result
    return result


def problems(status: Document) -> list[Document]:
    """Return the problems that `status` reports."""
    check(status.get("assessment"), f"status has no assessment: {status}")
    return list(status["assessment"]["problems"])


def affected(status: Document, problem_id: str) -> list[str]:
    """Return the pods that have this problem."""
    return sorted(pod for it in problems(status) if it["id"] == problem_id for pod in it["pods"])


def diagnosed(case: Case, *expected: str, tolerated: tuple[str, ...] = ()) -> Document:
    """Return the result of `status`, once it reports exactly these kinds of problems."""

    def reported() -> Document:
        status = read_status(case)
        found = {it["id"]: it["message"] for it in problems(status) if it["id"] not in tolerated}
        check(set(found) == set(expected), f"{case.runs[-1].name} reports {found}")
        return status

    return dict(until(reported, 60, f"status reports {expected}", every=2))


def rerouted(case: Case, tolerated: tuple[str, ...] = ()) -> Document:
    """Run the printed steps that keep clients away from a lost node, and return the next result of `status`."""
    status = diagnosed(case, "node-lost", tolerated=("dead-endpoint", *tolerated))
    for step in (step for it in problems(status) if it["id"] == "dead-endpoint" for step in it["nextSteps"]):
        case.ctx.stack.kubectl(*step["command"]["args"])
    return diagnosed(case, "node-lost", tolerated=tolerated)


def remedies(result: Document) -> list[Document]:
    """Return the printed steps whose commands change the cluster, except those that unseal."""

    def is_remedy(program: str, words: list[str]) -> bool:
        if program == "baoctl":
            return words[0] in ("repair", "restore", "upgrade", "resume")
        if "operator unseal" in " ".join(words):
            return False
        return "kubectl" in (program, *words) and not {"describe", "get", "logs"} & set(words)

    steps = [step for it in problems(result) for step in it.get("nextSteps", ())] if result.get("assessment") else []
    steps = [it for it in (*steps, *advice(result)) if "command" in it]
    return [it for it in steps if is_remedy(it["command"]["program"], it["command"]["args"])]


@dataclass
class Incident:
    """Runs printed commands, and fails if one incident needs too many."""

    case: Case
    # If several commands are printed, the user picks the one whose description has this text.
    choice: str = ""
    # The user's values for words such as FILE.
    placeholders: Mapping[str, object] = field(default_factory=dict)
    # The most commands that the incident may need.
    limit: int = 3
    # Servers that have just started can show a problem that ends without another command.
    settle_seconds: float = 8
    commands: list[list[str]] = field(default_factory=list)
    # The result of the last baoctl command.
    result: Document = field(default_factory=dict)

    def chosen(self, result: Document) -> list[str]:
        """Return the printed command that the user picks, beginning with its program."""
        steps = remedies(result)
        check(steps, f"no command is printed after {self.commands}: {result.get('error') or result}")
        command = next((it for it in steps if self.choice in it["description"]), steps[0])["command"]
        return [command["program"], *(str(self.placeholders.get(word, word)) for word in command["args"])]

    def run(self, command: list[str]) -> bool:
        """Run one command, and return whether it succeeded."""
        check(len(self.commands) < self.limit, f"{self.commands} were not enough; the next one is {command}")
        self.commands.append(command)
        self.case.ctx.say(f"  $ {' '.join(command)}")
        program, *words = command
        if program != "baoctl":
            environment = {**os.environ, "KUBECONFIG": str(self.case.ctx.stack.kubeconfig_for(PLAIN_ADMIN, ()))}
            subprocess.run(command, env=environment, stdin=subprocess.DEVNULL, check=True, timeout=_COMMAND_SECONDS)
            return True
        consent = () if "--yes" in words else ("--yes",)
        self.result = self.case.start(*words, *consent).finish(_ANY_CODE, _COMMAND_SECONDS).result
        return bool(self.result["exitCode"] == 0)

    def resolve(self, result: Document) -> Incident:
        """Follow the printed commands, starting from this result, until `status` reports no problem."""
        while True:
            if not self.run(self.chosen(result)):
                result = self.result
                continue
            result = self._settled()
            if not problems(result):
                return self

    def resolve_remaining(self) -> None:
        """Follow the printed commands if the cluster does not recover without them."""
        if problems(status := self._settled()):
            self.resolve(status)

    def check_used(self, word: str) -> None:
        """Check that one of the commands had this word."""
        check(any(word in " ".join(it) for it in self.commands), f"{word} is not in {self.commands}")

    def _settled(self) -> Document:
        """Return the result of `status`, once it reports no problem or keeps printing a command."""
        first_seen: dict[str, float] = {}

        def settled() -> Document | None:
            status = read_status(self.case)
            if not problems(status):
                return status
            check(remedies(status), f"no command is printed for {problems(status)}")
            since = first_seen.setdefault(str(self.chosen(status)), time.monotonic())
            return status if time.monotonic() - since >= self.settle_seconds else None

        return dict(until(settled, 60 + self.settle_seconds, f"the cluster recovers after {self.commands}", every=2))


def healthy(case: Case, version: str = VERSION) -> Entry:
    """Check the data and the version of every server, and return the drill's entry for the report."""
    cluster = case.cluster
    # The readiness probe lags behind the servers.
    until(lambda: all(node.ready for node in cluster.nodes()), 20, "every pod is Ready", every=0.5)
    case.check_whole(TEXT)
    check(set(cluster.versions().values()) == {version}, f"the servers run {cluster.versions()}")
    return entry(VERSION, version, replicas=cluster.shape.replicas, exit_code=0)
