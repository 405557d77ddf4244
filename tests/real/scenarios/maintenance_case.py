"""A user who runs the commands of docs/guides/maintenance.md, and those that baoctl prints."""

import contextlib
import shlex
import time
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any

from fixture import KeyHolder, Writer, chart_release
from fixture.chart import ChartCluster
from fixture.waiting import until
from stack.scenarios_run import Context

from . import readme
from .base import ON, Baoctl, check
from .chart import access, token
from .dialogue import Dialogue
from .drill_case import Document, problems
from .migrate_case import REFUSED, Command
from .recorder import Recorder
from .service_case import commands
from .terminal import shell
from .trial_case import expect

NODES, SCALE, SEAL = "Drain or replace nodes", "Scale", "Move to auto-unseal"
WORKLOAD = "workload.statefulset"
UNHEALTHY = (5, 6, 10)
_ACTIONS = {"delete", "unseal", "step-down", "remove-peer", "join", "repair", "restore", "rolling"}
_MOST_COMMANDS = 8
# A server that has just started can show a problem that ends without a command.
_SETTLE_SECONDS = 5


def section(heading: str) -> str:
    """Return a section of the page."""
    page = (readme.README.parent / "docs/guides/maintenance.md").read_text()
    return page.split(f"\n## {heading}\n")[1].split("\n## ")[0]


def documented(heading: str, word: str) -> Command:
    """Return the section's first command with this word. Of a pipeline, return the last command."""
    lines = [shlex.split(it.rpartition("|")[2]) for it in readme.console_lines(section(heading))]
    return next(it for it in lines if word in it)


def steps_of(result: Document, check_id: str) -> list[Command]:
    """Return the commands that a preflight check prints."""
    return [command for it in result["findings"] if it["id"] == check_id for command in commands(it)]


def check_order(found: list[Command], *expected: str) -> None:
    """Check that each command has the words of the corresponding text. `status` may appear anywhere."""
    found = [it for it in found if "status" not in it]
    matches = all(set(words.split()) <= set(command) for command, words in zip(found, expected, strict=False))
    check(matches and len(found) == len(expected), f"the commands are {found}, not {expected}")


@contextlib.contextmanager
def writing(cluster: ChartCluster, longest_gap_seconds: float = 30) -> Iterator[dict[str, Any]]:
    """Check that writes continue during the block, and that none is lost. Yields the figures for the report."""
    figures: dict[str, Any] = {}
    with Writer(cluster, period=0.2) as writer:
        yield figures
    figures.update({key: writer.report[key] for key in ("acknowledged", "lost", "longest_gap_ms")})
    check(not figures["lost"], f"writes are lost: {figures}")
    check(figures["longest_gap_ms"] < longest_gap_seconds * 1000, f"writes stopped for too long: {figures}")


class Maintainer:
    """Has the administrator's token, the unseal keys, and values that may not be applied yet."""

    def __init__(self, ctx: Context, cluster: ChartCluster) -> None:
        self.ctx, self.cluster, self.values = ctx, cluster, cluster.values
        self._folder, self._environment = shell(ctx)
        # Maps the names in commands, such as the page's example node, to those of this cluster.
        self.names: dict[str, str] = {}

    def edit(self, **changes: Any) -> None:
        """Change the values, without applying them."""
        self.values = replace(self.cluster.values, **changes)

    def baoctl(self, command: Command, codes: int | tuple[int, ...] = 0, output: str = "json") -> Baoctl:
        """Run a baoctl command, and confirm it."""
        words = [self.names.get(it, it) for it in command[1:]]
        consent = ("--yes",) if words[0] in ("repair", "restore", "upgrade", "resume") else ()
        words += [it for it in (*access(self.ctx, self.cluster), *consent) if it not in words]
        run = Baoctl(self.ctx, *words, output=output, environment=token(self.cluster))
        run.finish(codes, seconds=300)
        return run

    def preflight(self, heading: str, code: int) -> Document:
        """Run the section's check on the edited values."""
        manifests = Path(self.ctx.workdir, "rendered.yaml")
        manifests.write_text(chart_release.rendered(self.ctx.stack, self.values))
        command = [manifests.name if it == "-" else it for it in documented(heading, "preflight")]
        return dict(self.baoctl(command, code).result)

    def run(self, *steps: Command) -> None:
        """Run commands in order, and wait for the effect of each."""
        for step in steps:
            command = [self.names.get(it, it) for it in step]
            self.ctx.say(f"  $ {shlex.join(command)}")
            if command[:2] == ["baoctl", "status"]:
                self.baoctl(command, (0, *UNHEALTHY))
            elif command[0] == "baoctl":
                with KeyHolder(self.cluster, after=2) if self.cluster.values.shamir else contextlib.nullcontext():
                    self.baoctl(command)
            elif command[0] == "helm":
                self._helm(command)
            elif "unseal" in command:
                self._unseal(command)
            elif "bao" in command:
                self._bao(command)
            else:
                check(command[0] == "kubectl", f"{command} runs an unexpected program")
                self.ctx.stack.kubectl(*command[1:])

    def follow(self, status: Command, settle_seconds: float = _SETTLE_SECONDS) -> list[Command]:
        """Run the first remedy that `status` prints until it reports no problem, and return those commands."""
        followed: list[Command] = []
        while command := self.next_remedy(status, settle_seconds):
            check(len(followed) < _MOST_COMMANDS, f"{followed} were not enough; the next one is {command}")
            followed.append(command)
            self.run(command)
        return followed

    def scale_up(self) -> list[Command]:
        """Apply the edited values by the printed steps, and return the commands that `status` added."""
        followed = []
        for step in steps_of(self.preflight(SCALE, 0), WORKLOAD):
            if "--check" in step:
                followed += self.follow(step)
            else:
                self.run(step)
        self.cluster.wait(30)
        check(len(self.cluster.voters()) == self.values.replicas, f"Raft lists {self.cluster.peers()}")
        return followed

    def migrate_seal(self) -> list[Command]:
        """Move to the static seal of the edited values, and return the commands that were needed."""
        result = self.preflight(SEAL, REFUSED)
        expect(result, "pass", "")
        steps = steps_of(result, "config.seal")
        check(steps, f"config.seal has no steps: {result}")
        self.run(*steps)
        status = [*documented(SEAL, "status"), *map(str, access(self.ctx, self.cluster))]
        check_order([self.next_remedy(status, 0)], "unseal -migrate")
        Recorder(self.ctx, self._folder, self._environment).show("seal", shlex.join(status), self.cluster.token())
        # Wrong advice could destroy the data, so it must be right at every moment.
        steps += self.follow(documented(SEAL, "status"), settle_seconds=0)
        self.check_seal("static")
        return steps

    def check_seal(self, kind: str) -> None:
        """Check that every server is unsealed with this type of seal."""
        self.cluster.wait(30)
        for server in self.cluster.nodes():
            state = server.ask("GET", "sys/seal-status").body
            found = state.get("type"), state.get("sealed"), state.get("migration")
            check(found == (kind, False, False), f"{server.name} reports {state}")

    def check_healthy(self) -> None:
        """Check that `status --check` passes soon, and that exactly the pods are voters."""
        until(lambda: self.baoctl(["baoctl", "status", *ON, "--check"]), 60, "status --check passes", every=2)
        self.cluster.wait(30)

    def next_remedy(self, status: Command, settle_seconds: float) -> Command:
        """Return the first remedy that `status` prints, or an empty command if it reports no problem."""
        first_seen: dict[str, float] = {}

        def settled() -> tuple[Command]:
            run = self.baoctl(status, (0, *UNHEALTHY))
            found = problems(run.result)
            if not found and run.exit_code == 0:
                return ([],)
            remedies = [command for it in found for command in commands(it) if _ACTIONS & set(command)]
            check(remedies, f"{run.name} prints no remedy for {found}")
            since = first_seen.setdefault(str(remedies[0]), time.monotonic())
            check(time.monotonic() - since >= settle_seconds, f"{run.name} has only begun to print {remedies[0]}")
            return (remedies[0],)

        return list(until(settled, 90, "status prints a remedy or passes", every=2)[0])

    def _helm(self, command: Command) -> None:
        cluster = self.cluster
        examples = {"prod": self.values.release, "openbao/openbao": "CHART", "values.yaml": "VALUES"}
        words = [{**examples, "CHART_VERSION": "0.29.2"}.get(it, it) for it in command[1:]]
        cluster.values = chart_release.run_printed(cluster.stack, cluster.api, self.values, words, self.ctx.workdir, "")
        cluster.shape = replace(cluster.shape, replicas=self.values.replicas)

    def _unseal(self, command: Command) -> None:
        (server,) = (it for it in self.cluster.nodes() if it.name in command)
        for key in self.cluster.keys:
            prompt = Dialogue(self.ctx, self._folder, self._environment, shlex.join(command))
            prompt.read_to("will be hidden")
            # `bao` turns the echo off only after it has printed the prompt.
            time.sleep(0.5)
            prompt.press(f"{key}\r")
            code = prompt.ended()
            # During a migration, the last key can unseal the server and still get this error.
            check(code == 0 or "barrier seal type" in prompt.text, f"the command exits {code}: {prompt.text}")
        until(lambda: server.ask("GET", "sys/leader").status == 200, 45, f"{server.name} is unsealed", every=0.5)

    def _bao(self, command: Command) -> None:
        cluster = self.cluster
        leader = until(cluster.leader, 30, "a server leads")
        pod = command[command.index("--") - 1] if command[0] == "kubectl" else leader
        with_token = ("sh", "-c", 'BAO_TOKEN=$(cat) "$@"', "sh", *command[command.index("bao") :])
        self.ctx.stack.kubectl("exec", "-i", "-n", cluster.namespace, pod, "--", *with_token, input=cluster.token())
        if "step-down" in command:
            until(lambda: cluster.leader() not in (None, leader), 45, "another server leads", every=0.5)
