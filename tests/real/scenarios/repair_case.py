"""Steps shared by the scenarios of `baoctl repair` and `baoctl restore`."""

import base64
import json
import os
import re
import signal
import subprocess
from collections import Counter
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from fixture.chart import ChartCluster
from fixture.cluster import OpenBaoCluster
from fixture.node import Node
from fixture.waiting import until
from stack.scenarios_run import Context

from .base import PLAIN_ADMIN, Baoctl, check
from .chart import access
from .chart_case import installed
from .rest import lease_holder
from .secrecy import leaks

HALTED = (5, 6)
ACCEPT = "--accept-data-loss"
_RUN = "baoctl.openbao.org/run"
_SECRET_PATH = "kv/data/kept"
_STEP = re.compile(r"\[\d+/\d+\] (.*)")
_WRITE = re.compile(r"wrote: (the record|the helper pod|\w+)")


def advice(result: dict[str, Any]) -> list[dict[str, Any]]:
    """Return the next steps of a result, beginning with those of its error."""
    return [*(result.get("error") or {}).get("nextSteps", ()), *result.get("nextSteps", ())]


def reach(run: Baoctl, text: str) -> None:
    """Wait until a run prints this text, such as the description of a step, after its plan."""

    def is_printed() -> bool:
        progress = run.stderr
        first = _STEP.search(progress)
        return first is not None and text in progress[first.start() :]

    until(lambda: is_printed() or not run.running, 240, f"baoctl prints {text!r}", every=0.05)
    check(is_printed(), f"{run.name} ended before {text!r}; {run.account()}")


def self_joining(ctx: Context, version: str = "2.6.2", **values: Any) -> tuple[Case, ChartCluster]:
    """Install a release whose pods start in parallel, and whose `retry_join` names pods 0 and 1."""
    cluster = installed(ctx, version, **{"policy": "Parallel", "retry_join": (0, 1), "http_readiness": True, **values})
    return Case(ctx, cluster), cluster


@dataclass
class Case:
    """A cluster, and how baoctl reaches it."""

    ctx: Context
    cluster: OpenBaoCluster
    flags: tuple[object, ...] = ()
    kubeconfig: Path | None = None
    # A token with the printed policy. `renew_token` replaces it.
    token: str = ""
    runs: list[Baoctl] = field(default_factory=list)
    kills: int = 0

    def __post_init__(self) -> None:
        if isinstance(self.cluster, ChartCluster):
            self.flags += access(self.ctx, self.cluster)
        policy = Baoctl(self.ctx, "rbac", "--for", "repair", "--openbao-policy", output="human").finish().stdout
        self.cluster.admin("PUT", "sys/policies/acl/repair", {"policy": policy})
        self.renew_token()

    @property
    def on(self) -> tuple[str, ...]:
        """The arguments that select the cluster."""
        return self.cluster.name, "-n", self.cluster.namespace

    def renew_token(self) -> None:
        """Use a new token, which no earlier snapshot contains."""
        request = {"policies": ["repair"], "no_default_policy": True}
        self.token = self.cluster.admin("POST", "auth/token/create", request).body["auth"]["client_token"]

    def start(self, *words: object, output: str = "json") -> Baoctl:
        """Start a complete command line."""
        environment = {"BAO_TOKEN": self.token} if self.token else {}
        self.runs.append(Baoctl(self.ctx, *words, output=output, environment=environment, kubeconfig=self.kubeconfig))
        return self.runs[-1]

    def words(self, command: str, *arguments: object) -> list[str]:
        """Return the command line for this cluster."""
        return [*command.split(), *self.on, *map(str, (*arguments, *self.flags)), "--yes"]

    def run(self, command: str, *arguments: object, expect: int | tuple[int, ...] = 0) -> dict[str, Any]:
        """Run a command to its end, and return its result."""
        result: dict[str, Any] = self.start(*self.words(command, *arguments)).finish(expect).result
        return result

    def refused(self, command: str, *arguments: object, saying: str, expect: int = 3) -> dict[str, Any]:
        """Check that a command is refused for this reason, and leaves no record."""
        error: dict[str, Any] = self.run(command, *arguments, expect=expect)["error"]
        check(saying in json.dumps(error), f"the refusal does not mention {saying}: {error}")
        check(self.record() is None, "a refused command left a record")
        return error

    def run_until(self, text: str, command: str, *arguments: object) -> Baoctl:
        """Start a command, and return it as soon as it prints this text."""
        run = self.start(*self.words(command, *arguments), "-vv")
        reach(run, text)
        return run

    def interrupt(self, run: Baoctl) -> None:
        """Press Ctrl-C."""
        run.signal(signal.SIGINT)
        run.finish(expect=130)

    def kill(self, run: Baoctl) -> None:
        """Kill a run, and release its Lease so that the next run does not wait."""
        run.kill()
        # A killed run has no result to report.
        self.runs.remove(run)
        self.kills += 1
        self._release_lease()

    def run_killed(self, command: str, *arguments: object) -> dict[str, Any]:
        """Kill the command after each write that it has not made before, until it finishes."""
        seen: set[tuple[str, str, int]] = set()
        words = self.words(command, *arguments)
        while (result := self._until_new_write(words, seen)) is None:
            self.kills += 1
            self._expire_lease()
            if self.record() is None and any(step for step, _, _ in seen):
                # The last write removed the record. Another run would start a new repair.
                return {}
        check(result["exitCode"] == 0, f"after {self.kills} kills, it ended with {result}")
        return result

    def _until_new_write(self, words: list[str], seen: set[tuple[str, str, int]]) -> dict[str, Any] | None:
        kubeconfig = self.kubeconfig or self.ctx.stack.kubeconfig_for(PLAIN_ADMIN, ())
        environment = {"PATH": os.environ["PATH"], "KUBECONFIG": str(kubeconfig), "BAO_TOKEN": self.token}
        step, counts = "", Counter[str]()
        with (
            (self.ctx.workdir / "killed.stderr").open("a") as log,
            subprocess.Popen(
                [str(self.ctx.baoctl), *words, "-vv", "-o", "json", "--step-timeout", "3m"],
                cwd=self.ctx.workdir,
                env=environment,
                stdout=subprocess.PIPE,
                stderr=subprocess.PIPE,
                text=True,
            ) as process,
        ):
            for line in process.stderr or ():
                if found := _STEP.match(line):
                    step, counts = found[1], Counter[str]()
                elif found := _WRITE.search(line):
                    counts[found[1]] += 1
                    if (write := (step, found[1], counts[found[1]])) not in seen:
                        process.kill()
                        seen.add(write)
                        log.write(f"{line}killed after {write}\n")
                        return None
                log.write(line)
            result: dict[str, Any] = json.loads(process.communicate()[0])
            return result

    def _lease_path(self) -> str:
        return f"/apis/coordination.k8s.io/v1/namespaces/{self.cluster.namespace}/leases/baoctl-{self.cluster.name}"

    def _expire_lease(self) -> None:
        """Save the next run the 15 s for which it would watch the Lease. The first one does wait."""
        if self.kills > 1 or self.record() is None:
            self._release_lease()

    def _release_lease(self) -> None:
        self.cluster.api.merge(self._lease_path(), {"spec": {"holderIdentity": None}})

    def record(self) -> dict[str, Any] | None:
        """Return the content of the run annotation."""
        is_chart = isinstance(self.cluster, ChartCluster)
        holder = self.cluster.api.get(self._lease_path()) if is_chart else self.cluster.resource()
        text = (holder or {}).get("metadata", {}).get("annotations", {}).get(_RUN)
        return json.loads(text) if text else None

    def expire_marker(self) -> None:
        """Change the record of a chart cluster's restore as if its marker had expired."""
        record = self.record() or {}
        record["repair"]["marker"]["expires"] = "2020-01-01T00:00:00Z"
        self.cluster.api.merge(self._lease_path(), {"metadata": {"annotations": {_RUN: json.dumps(record)}}})

    def shell(self, ordinal: int, script: str) -> str:
        """Run a script in the Raft path of a server."""
        path = "/openbao/data" if isinstance(self.cluster, ChartCluster) else "/bao/data"
        command = ("sh", "-ec", f"cd {path}; {script}")
        pod = f"{self.cluster.name}-{ordinal}"
        return str(self.ctx.stack.kubectl("exec", "-n", self.cluster.namespace, pod, "--", *command).stdout)

    def corrupt(self, *ordinals: int) -> None:
        """Damage the database of these servers, and restart their containers."""
        for ordinal in ordinals:
            # The running server keeps the intact file open.
            self.shell(ordinal, "cp vault.db copy; dd if=/dev/zero of=copy count=32 conv=notrunc; mv copy vault.db")
        for ordinal in ordinals:
            self.shell(ordinal, "kill $(pidof bao)")
        nodes = [self.cluster.node(ordinal) for ordinal in ordinals]
        until(lambda: not any(node.health() for node in nodes), 60, "the damaged servers exit")

    def lose_quorum(self, survivor: int) -> tuple[str, ...]:
        """Damage the other two servers, and return the arguments of the recovery."""
        lost = [ordinal for ordinal in range(3) if ordinal != survivor]
        self.corrupt(*lost)
        # Until a server has failed on its database, nothing shows that its data is lost.
        until(lambda: all(map(self._has_crashed, lost)), 60, "the damaged servers fail to start")
        until(lambda: not self.cluster.node(survivor).leads(), 60, "the survivor steps down")
        return "--survivor", f"prod-{survivor}", "--lost", ",".join(f"prod-{ordinal}" for ordinal in lost)

    def _has_crashed(self, ordinal: int) -> bool:
        server = self.cluster.object("pods", self.cluster.node(ordinal).name)["status"]["containerStatuses"][0]
        states = server["state"], server["lastState"]
        return not server["ready"] and any(it.get("terminated", {}).get("exitCode") for it in states)

    def read(self) -> str:
        """Return the secret that the leader serves."""
        return str(self.cluster.admin("GET", _SECRET_PATH).data["data"]["text"])

    def write(self, text: str) -> None:
        """Write the secret as soon as there is a leader."""
        self.cluster.admin("POST", _SECRET_PATH, {"data": {"text": text}}, seconds=90)

    def write_in_pod(self, pod: str, text: str) -> None:
        """Write the secret from a server's container."""
        script = 'BAO_TOKEN=$(cat) bao kv put kv/kept text="$0"'
        command = ("exec", "-i", "-n", self.cluster.namespace, pod, "--", "sh", "-c", script, text)
        self.ctx.stack.kubectl(*command, input=self.cluster.token())

    def fill(self, megabytes: int) -> None:
        """Add this much data."""
        for _ in range(megabytes * 2):
            text = base64.b64encode(os.urandom(375_000)).decode()
            self.cluster.admin("POST", f"kv/data/filling/{os.urandom(8).hex()}", {"data": {"text": text}})

    def store(self, text: str, capability: str = "read") -> str:
        """Write the secret, and return a token whose policy has this capability on it."""
        self.write(text)
        policy = f'path "{_SECRET_PATH}" {{ capabilities = ["{capability}"] }}'
        self.cluster.admin("PUT", "sys/policies/acl/reader", {"policy": policy})
        token = self.cluster.admin("POST", "auth/token/create", {"policies": ["reader"]}).body["auth"]["client_token"]
        self.cluster.wait()
        # Each standby caches the policy.
        for node in self.cluster.nodes():
            node.ask("GET", _SECRET_PATH, token=token)
        return str(token)

    def save(self, name: str) -> Path:
        """Save a snapshot."""
        file = self.ctx.workdir / name
        flags = [flag for flag in self.flags if flag not in ("--as-operator", "--maintenance-override")]
        self.start("snapshot", "save", *self.on, file, *flags).finish()
        return Path(file)

    def check_whole(self, text: str, denied: str | None = None) -> None:
        """Check, without waiting for a repair, that three voters serve the secret and nothing is left."""

        def serves(node: Node) -> bool:
            answer = node.ask("GET", _SECRET_PATH, token=self.cluster.token())
            is_denied = denied is None or node.ask("GET", _SECRET_PATH, token=denied).status == 403
            return bool(answer.status == 200 and answer.data["data"] == {"text": text} and is_denied)

        self.cluster.wait(seconds=5)
        wrong = [node.name for node in self.cluster.nodes() if not serves(node)]
        check(not wrong, f"{wrong} do not serve {text!r}")
        check(self.record() is None and lease_holder(self.cluster) is None, "the record or the Lease is left")
        pods = self.cluster.api.get(self.cluster.shape.path("pods"), labelSelector="baoctl.openbao.org/helper")
        left = [it["metadata"]["name"] for it in pods["items"] if "deletionTimestamp" not in it["metadata"]]
        check(not left, f"helper pods are left: {left}")
        # The audit log has the bodies of requests, and with them the marker of a restore.
        found = [it for it in leaks(self.ctx, self.cluster, [self.token]) if "audit log: a text like" not in it]
        check(not found, f"secrets were exposed: {found}")

    def follow(self, result: dict[str, Any], word: str, accepting_loss: bool = False) -> dict[str, Any]:
        """Run the first printed baoctl command that contains a word, and return its result."""
        commands = [step["command"]["args"] for step in advice(result) if "command" in step]
        matching = [words for words in commands if word in words and (ACCEPT in words) == accepting_loss]
        check(matching, f"no {word} command {'with' if accepting_loss else 'without'} {ACCEPT} in {commands}")
        followed: dict[str, Any] = self.start(*matching[0], "--yes").finish().result
        return followed

    def paste(self, steps: list[dict[str, Any]], containing: str) -> int:
        """Run the printed commands that contain a word, and return their number."""
        commands = [step["command"] for step in steps if containing in step.get("command", {}).get("args", ())]
        for command in commands:
            if command["program"] == "baoctl":
                self.start(*command["args"], "--yes").finish()
            else:
                self.ctx.stack.kubectl(*command["args"])
        return len(commands)
