"""Steps shared by the scenarios of `baoctl migrate`."""

import hashlib
import os
import shlex
import stat
import subprocess
from pathlib import Path
from typing import Any

from fixture import chart_release
from fixture.chart import ChartCluster
from fixture.chart_values import standalone_config
from fixture.node_faults import volume_path
from fixture.waiting import until
from stack.scenarios_run import Context

from . import readme
from .base import PLAIN_ADMIN, check, entry
from .chart_case import Entry, installed
from .drill_case import NEWER, TEXT, VERSION, Document, problems
from .repair_case import HALTED, Case, advice

Command = list[str]

REFUSED = 3
NEW_VERSION, OLD_IMAGE = "--accept-new-version", "server.image.tag"
CRITICAL = 6
_LOCKS = {"file": "core/_migration", "pebbledb": "pebbledb/marker.locked-by-baoctl"}
_COMMAND_SECONDS = 120
_MOST_ATTEMPTS = 5


class Printed(list[str]):
    """A command, with the description that says what to change before running it."""

    def __init__(self, step: Document) -> None:
        super().__init__([step["command"]["program"], *step["command"]["args"]])
        self.description: str = step["description"]


def instruction(command: Command) -> str:
    """Return the description of a printed command."""
    return command.description if isinstance(command, Printed) else ""


def printed(result: Document, describing: str = "") -> list[Command]:
    """Return the commands of the next steps whose descriptions contain this text."""
    steps = [step for it in problems(result) for step in it.get("nextSteps", ())] if result.get("assessment") else []
    return [Printed(it) for it in steps + advice(result) if "command" in it and describing in it["description"]]


def suggested(result: Document, word: str) -> Command:
    """Return the first printed command that has this argument."""
    matching = [it for it in printed(result) if word in it]
    check(matching, f"no command with {word} is printed: {printed(result)}")
    return matching[0]


class Migration(Case):
    """A standalone server with one secret, and a user who runs the printed commands."""

    cluster: ChartCluster

    def __init__(self, ctx: Context, source: str = "file", seal_key: str = "", **values: Any) -> None:
        config = standalone_config(source, seal_key) if seal_key or source != "file" else ""
        version = VERSION if source == "file" else NEWER
        server = installed(
            ctx, version, NEWER, standalone=True, replicas=1, shamir=not seal_key, standalone_config=config, **values
        )
        super().__init__(ctx, server)
        self.source = source
        self.source_path = "/openbao/data" if source == "file" else f"/openbao/data/{source}"
        self.volume = Path(volume_path(server, 0))
        self.lock = self.volume / _LOCKS[source]
        self.cluster_id = server.node(0).health()["cluster_id"]
        self.write(TEXT)

    def status(self, *flags: str, expect: int | tuple[int, ...] = (0, 10)) -> Document:
        """Return the result of `status`."""
        return dict(self.start("status", *self.on, *self.flags, *flags).finish(expect, seconds=60).result)

    def execute(self, command: Command) -> Document | None:
        """Run a printed command. If it is a baoctl command, confirm it and return its result."""
        self.ctx.say(f"  $ {' '.join(command)}")
        program, *words = command
        cluster, stack, directory = self.cluster, self.ctx.stack, self.ctx.workdir
        if program == "helm":
            change = instruction(command)
            cluster.values = chart_release.run_printed(stack, cluster.api, cluster.values, words, directory, change)
        elif program != "baoctl":
            environment = {**os.environ, "KUBECONFIG": str(stack.kubeconfig_for(PLAIN_ADMIN, ()))}
            subprocess.run(command, env=environment, stdin=subprocess.DEVNULL, check=True, timeout=_COMMAND_SECONDS)
        elif "--write-values" in words:
            self.start(*words).finish(seconds=60)
            mode = (directory / words[words.index("--write-values") + 1]).stat().st_mode
            check(stat.S_IMODE(mode) == 0o600, f"the values file has the mode {mode:o}")
        else:
            consent = () if {"--yes", "status", "preflight", "pause"} & set(words) else ("--yes",)
            return dict(self.start(*words, *consent).finish((0, REFUSED, *HALTED), _COMMAND_SECONDS).result)
        return None

    def execute_all(self, commands: list[Command]) -> None:
        """Run printed commands, except `status`."""
        for command in commands:
            result = None if "status" in command else self.execute(command)
            check(not result or result["exitCode"] == 0, f"{command} ended with {result}")

    def complete(self, commands: list[Command], declining: str = NEW_VERSION) -> Document:
        """Run the commands in order. If baoctl refuses or halts, continue with the commands that it prints."""
        for _ in range(_MOST_ATTEMPTS):
            # The key holder unseals the server.
            chosen = [it for it in commands if declining not in " ".join([*it, instruction(it)])]
            chosen = [it for it in chosen if "operator unseal" not in " ".join(it)]
            if any(NEW_VERSION in it for it in chosen):
                # That command is the alternative to the plain migration.
                chosen = [it for it in chosen if "migrate" not in it or {NEW_VERSION, "--write-values"} & set(it)]
            result = next(filter(None, map(self.execute, chosen)), None)
            if result is None:
                raise AssertionError(f"the steps do not end with a baoctl command: {commands}")
            if result["exitCode"] == 0:
                return result
            commands = printed(result)
        raise AssertionError(f"{_MOST_ATTEMPTS} attempts were not enough; the next steps are {commands}")

    def apply_raft_values(self) -> None:
        """Run the printed commands that precede the migration."""
        refusal = self.run("migrate", expect=REFUSED)
        for word in ("--write-values", "-f"):
            self.execute(suggested(refusal, word))

    def return_steps(self, result: Document) -> list[Command]:
        """Run the one command for the return to the old storage, and return the steps that remain."""
        (command,) = printed(result, "return")
        ended = self.execute(command) or {}
        check(ended["exitCode"] in (0, REFUSED), f"{command} ended with {ended}")
        return printed(ended) if ended["exitCode"] else []

    def remove_old_files(self) -> bool:
        """Run the manual's command for this storage, and return whether it succeeded."""
        page = (readme.README.parent / "docs/guides/migrate.md").read_text()
        *_, for_file, for_pebbledb = (it.partition("```")[0] for it in page.split("```shell\n"))
        words = shlex.split((for_file if self.source == "file" else for_pebbledb).replace("openbao-0", "prod-0"))
        return not self.ctx.stack.kubectl(*words[1:], check=False).returncode

    def source_files(self) -> dict[str, str]:
        """Return the checksum of each file of the old storage, except its lock."""
        directories = ("auth", "core", "logical", "sys") if self.source == "file" else (self.source,)
        files = [file for it in directories for file in (self.volume / it).rglob("*") if file.is_file()]
        return {
            str(it.relative_to(self.volume)): hashlib.sha256(it.read_bytes()).hexdigest()
            for it in files
            if it != self.lock
        }

    def files_after_stop(self, uid: str) -> dict[str, str]:
        """Return `source_files` as soon as this pod is gone. A server writes until it stops."""
        until(lambda: uid not in [it.uid for it in self.cluster.nodes()], 90, "the server stops", every=0.05)
        return self.source_files()

    def restart(self) -> dict[str, str]:
        """Delete the pod, and return the checksums of the files that its server left."""
        return self.files_after_stop(self.cluster.delete_pod(0))

    def restart_into_crash(self) -> dict[str, str]:
        """Like `restart`, and wait until the new server has exited."""
        files = self.restart()

        def restarts() -> int:
            return int(self.cluster.object("pods", "prod-0")["status"]["containerStatuses"][0]["restartCount"])

        until(restarts, 60, "the server crashes")
        return files

    def restart_on_lock(self) -> Document:
        """Restart the server, check that it exits on the lock, and return the result of the command of `status`."""
        self.restart_into_crash()

        def diagnosed() -> Document | None:
            status = self.status("--check", expect=CRITICAL)
            return status if "a migration has locked its storage" in str(problems(status)) else None

        status = until(diagnosed, 30, "status names the lock")
        result = self.execute(printed(status)[0])
        check(result and result["exitCode"] == REFUSED, f"the first command of status ended with {result}")
        return result or {}

    def check_unchanged(self, before: dict[str, str]) -> None:
        """Check that the old storage has exactly these files."""
        check(before, "the old storage had no files")
        changed = sorted({name for name, _ in before.items() ^ self.source_files().items()})
        check(not changed, f"files of the old storage changed: {changed}")

    def serves(self, storage: str, version: str, text: str = TEXT) -> Entry:
        """Check that the original cluster serves the secret from this storage, and return the report's entry."""
        self.cluster.wait(60)
        state = self.cluster.node(0).ask("GET", "sys/seal-status").body
        found = state["storage_type"], state["version"], state["cluster_id"]
        check(found == (storage, version, self.cluster_id), f"the server reports {found}")
        check(self.read() == text, f"the secret is not {text!r}")
        self.check_whole(text)
        if storage == "raft":
            check(self.cluster.peers() == {"prod-0": True}, f"Raft lists {self.cluster.peers()}")
        return entry(self.cluster.shape.version, version, replicas=1, exit_code=0, kills=self.kills)
