"""The cluster of an episode, what its user intends it to be, and what is wrong outside it."""

from __future__ import annotations

import contextlib
import re
import shutil
import subprocess
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from pathlib import Path

from fixture.api import ApiError
from fixture.chart import ChartCluster
from fixture.chart_values import Values
from fixture.cluster import OpenBaoCluster
from fixture.node import Node, Refused, context
from fixture.node_faults import volume_path
from fixture.outages import VOLUMES
from fixture.waiting import NotInTime
from stack.errors import StackError
from stack.scenarios_run import Context

from .episode import Setup
from .ledger import Ledger

DATABASE_FILES = ("vault.db", "raft/raft.db")
_NOT_POSSIBLE = (NotInTime, Refused, ApiError, StackError, OSError, ValueError, TypeError, subprocess.SubprocessError)


@dataclass(frozen=True)
class Fault:
    """Something that only the user or the infrastructure can undo."""

    description: str
    # Output that matches this pattern points to the fault.
    clue: str
    undo: Callable[[], None]
    # Whether a user who sees the cause undoes it before trying the printed commands.
    is_undone_first: bool = True


@dataclass
class World:
    """The state of one episode."""

    ctx: Context
    setup: Setup
    cluster: OpenBaoCluster
    ledger: Ledger = field(init=False)
    faults: list[Fault] = field(default_factory=list)
    harms: list[str] = field(default_factory=list)
    # The values of the release's revisions, oldest first.
    revisions: list[Values] = field(default_factory=list)
    # The servers whose data an action has destroyed since the cluster was last healthy.
    damaged: set[int] = field(default_factory=set)
    # When the user's backups were taken. No earlier change may ever be lost.
    backed_up_at: float = 0.0

    def __post_init__(self) -> None:
        self._tls = context(self.cluster.ca)
        self.ledger = Ledger(self.servers, self.cluster.token())
        self.snapshot = self.ctx.workdir / "backup.snap"
        self.volume_backups = self.ctx.stack.workdir / f"{self.ctx.name}-volumes"

    @property
    def release(self) -> ChartCluster:
        """The cluster, which must be a release of the chart."""
        if not isinstance(self.cluster, ChartCluster):
            raise ValueError("this action needs the Helm chart")
        return self.cluster

    @property
    def is_chart(self) -> bool:
        return isinstance(self.cluster, ChartCluster)

    def say(self, text: str) -> None:
        """Add a line to the episode's log."""
        self.ctx.say(f"  {self.ctx.name}: {text}")
        with open(self.ctx.workdir / "episode.log", "a") as log:
            log.write(f"{time.strftime('%H:%M:%S')} {text}\n")

    def harm(self, kind: str, evidence: str) -> None:
        """Record a loss, an outage or a false success."""
        self.say(f"HARM, {kind}: {evidence}")
        self.harms.append(f"{kind}: {evidence}")

    @contextlib.contextmanager
    def if_possible(self) -> Iterator[None]:
        """Log the failure of a step that needs something which an earlier action has removed."""
        try:
            yield
        except _NOT_POSSIBLE as error:
            self.say(f"  not completed: {type(error).__name__}: {str(error)[:300]}")

    def undo(self, fault: Fault) -> None:
        """End a fault outside baoctl."""
        self.say(f"undoing {fault.description}")
        self.faults.remove(fault)
        with self.if_possible():
            fault.undo()

    def kubectl(self, *words: str) -> None:
        self.ctx.stack.kubectl("-n", self.cluster.namespace, *words)

    def servers(self) -> list[Node]:
        """Return the servers' pods, even if their StatefulSet is gone."""
        pods = self.cluster.api.get(self.cluster.shape.path("pods"))["items"]
        pattern = re.compile(rf"{self.cluster.name}-\d+")
        return [Node(it, self._tls) for it in pods if pattern.fullmatch(it["metadata"]["name"])]

    def volumes(self) -> set[str]:
        """Return the PersistentVolumes of this cluster that have data."""

        def has_data(directory: Path) -> bool:
            return any(directory.rglob("vault.db")) or (directory / "core").is_dir()

        volumes = self.cluster.api.get(VOLUMES)["items"]
        own = [it for it in volumes if it["spec"].get("claimRef", {}).get("namespace") == self.cluster.namespace]
        return {it["metadata"]["name"] for it in own if has_data(Path(it["spec"]["hostPath"]["path"]))}

    def back_up_volumes(self) -> None:
        """Copy each server's database, as a volume snapshot would."""
        for ordinal in range(self.setup.replicas):
            for name in DATABASE_FILES:
                copy = self.volume_backups / str(ordinal) / name
                copy.parent.mkdir(parents=True, exist_ok=True)
                shutil.copyfile(Path(volume_path(self.cluster, ordinal), name), copy)

    def note_damage(self, ordinals: list[int]) -> None:
        """Record that an action has destroyed the data of these servers."""
        self.damaged.update(ordinals)
        # A write is acknowledged once a majority has it, so only damage to a majority can destroy it.
        if len(self.damaged) > self.cluster.shape.replicas // 2:
            self.ledger.forgive(self.backed_up_at)
