"""The cluster of an episode, what its user intends it to be, and what is wrong outside it."""

import contextlib
import re
import shutil
import subprocess
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from fixture import chart_release
from fixture.api import ApiError
from fixture.audit_collector import AuditCollector
from fixture.chart import ChartCluster
from fixture.chart_values import Values
from fixture.cluster import OpenBaoCluster
from fixture.node import Node, Refused, context
from fixture.node_faults import volume_path
from fixture.outages import VOLUMES
from fixture.waiting import NotInTime
from stack.errors import StackError
from stack.scenarios_run import Context

from .client import Client
from .episode import Setup
from .ledger import Ledger, stored_in

DATABASE_FILES = ("vault.db", "raft/raft.db")
_NOT_POSSIBLE = (NotInTime, Refused, ApiError, StackError, OSError, ValueError, TypeError, subprocess.SubprocessError)


@dataclass(frozen=True)
class Fault:
    """Something that only the user or the infrastructure can undo."""

    description: str
    # Output that matches this pattern points to the fault.
    clue: str
    undo: Callable[[], object]
    # Whether a user who sees the cause undoes it before trying the printed commands.
    is_undone_first: bool = True
    # Whether the cluster must recover while the fault lasts.
    is_permanent: bool = False
    # Whether the user considers it harmless, and so never undoes it without a warning.
    needs_warning: bool = False


class Harm(Exception):
    """Ends an episode in which baoctl has failed its user."""

    def __init__(self, kind: str, evidence: str) -> None:
        super().__init__(f"{kind}: {evidence}")
        self.kind = kind


@dataclass
class World:
    """The state of one episode."""

    ctx: Context
    setup: Setup
    cluster: OpenBaoCluster
    audit_sink: AuditCollector
    # The credentials for upgrades, and for all other commands.
    upgrade_kubeconfig: Path
    kubeconfig: Path
    # A script that runs instead of baoctl.
    wrapper: Path | None = None
    ledger: Ledger = field(default_factory=Ledger)
    faults: list[Fault] = field(default_factory=list)
    # The goals of the commands that were killed or have halted. Each returns what is still missing.
    goals: dict[str, Callable[[], str]] = field(default_factory=dict)
    # The value of `--to`, possibly empty, if the last upgrade did not succeed.
    unfinished_upgrade: str | None = None
    # The result of the previous action, if that was a command which has halted.
    last_result: dict[str, Any] | None = None
    # The reasons for which a refusal was not put to the test.
    exemptions: list[str] = field(default_factory=list)
    # The values of the release's revisions, oldest first.
    revisions: list[Values] = field(default_factory=list)
    # The servers whose data an action has destroyed since the cluster was last healthy.
    damaged: set[int] = field(default_factory=set)
    # Those of them that have a volume from a backup.
    rolled_back: set[int] = field(default_factory=set)
    # The volumes that an action has made Kubernetes delete.
    deleted_volumes: set[str] = field(default_factory=set)
    # Whether a killed command has planned a downtime that only its continuation ends.
    has_unfinished_downtime: bool = False

    def __post_init__(self) -> None:
        self._tls = context(self.cluster.ca)
        self.client = Client(self.cluster, self.ledger)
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

    @contextlib.contextmanager
    def if_possible(self) -> Iterator[None]:
        """Log the failure of a step that needs something which an earlier action has removed.

        The block must contain no check, because an error inside a check has to fail the episode.
        """
        try:
            yield
        except _NOT_POSSIBLE as error:
            self.say(f"  not completed: {type(error).__name__}: {str(error)[:300]}")

    def undo(self, fault: Fault) -> None:
        """End a fault outside baoctl."""
        self.say(f"undoing {fault.description}")
        self.faults.remove(fault)
        with self.releasing_claims(), self.if_possible():
            fault.undo()

    def undo_all(self) -> None:
        for fault in reversed([it for it in self.faults if not it.needs_warning]):
            self.undo(fault)

    def kubectl(self, *words: str) -> str:
        return str(self.ctx.stack.kubectl("-n", self.cluster.namespace, *words).stdout)

    def apply_values(self, **changes: Any) -> None:
        """Edit the user's values, and run `helm upgrade`."""
        release = self.release
        values = replace(release.values, **changes)
        # Helm can refuse, for example because `kubectl scale` has taken over the number of replicas.
        chart_release.apply(self.ctx.stack, release.api, values)
        self.revisions.append(release.values)
        release.values, release.shape = values, replace(release.shape, replicas=values.replicas)

    def pods(self) -> dict[str, dict[str, Any]]:
        """Return the servers' pods, even if their StatefulSet is gone."""
        pods = self.cluster.api.get(self.cluster.shape.path("pods"))["items"]
        pattern = re.compile(rf"{self.cluster.name}(-[0-9a-f]{{16}})?-\d+")
        return {it["metadata"]["name"]: it for it in pods if pattern.fullmatch(it["metadata"]["name"])}

    def servers(self) -> list[Node]:
        return [Node(it, self._tls) for it in self.pods().values()]

    def volumes(self) -> dict[str, Path]:
        """Return the directory of each PersistentVolume of this cluster that has data."""

        def has_data(directory: Path) -> bool:
            return any(directory.rglob("vault.db")) or (directory / "core").is_dir()

        volumes = self.cluster.api.get(VOLUMES)["items"]
        own = [it for it in volumes if it["spec"].get("claimRef", {}).get("namespace") == self.cluster.namespace]
        directories = {it["metadata"]["name"]: Path(it["spec"]["hostPath"]["path"]) for it in own}
        return {name: it for name, it in directories.items() if has_data(it)}

    def back_up_volumes(self) -> None:
        """Copy each server's database, as a volume snapshot would."""
        for ordinal in range(self.setup.replicas):
            for name in DATABASE_FILES:
                copy = self.volume_backups / str(ordinal) / name
                copy.parent.mkdir(parents=True, exist_ok=True)
                shutil.copyfile(Path(volume_path(self.cluster, ordinal), name), copy)

    def claims(self) -> dict[int, dict[str, Any]]:
        """Return the data claim of each ordinal."""
        claims = self.cluster.api.get(self.cluster.shape.path("persistentvolumeclaims"))["items"]
        names = ((re.fullmatch(rf"data-{self.cluster.name}-(\d+)", it["metadata"]["name"]), it) for it in claims)
        return {int(name[1]): claim for name, claim in names if name}

    def doomed_claims(self) -> list[int]:
        """Return the servers whose claims Kubernetes deletes as soon as their pods stop."""
        return [ordinal for ordinal, it in self.claims().items() if "deletionTimestamp" in it["metadata"]]

    def _bound_volumes(self) -> dict[int, str]:
        return {ordinal: it["spec"].get("volumeName", "") for ordinal, it in self.claims().items()}

    @contextlib.contextmanager
    def releasing_claims(self) -> Iterator[None]:
        """Record the damage if the block makes Kubernetes delete a volume, such as by stopping a doomed claim's pod."""
        bound, had_doomed = self._bound_volumes(), bool(self.doomed_claims())
        try:
            yield
        finally:
            if had_doomed or self.doomed_claims() or bound.keys() - self.claims().keys():
                time.sleep(5)
                remaining = {it["metadata"]["name"] for it in self.cluster.api.get(VOLUMES)["items"]}
                if gone := {ordinal: name for ordinal, name in bound.items() if name and name not in remaining}:
                    self.deleted_volumes.update(gone.values())
                    self.note_damage(list(gone))

    def intact_writes(self) -> set[str]:
        """Return the writes on the volumes of the claims that no action has damaged."""
        intact = [name for ordinal, name in self._bound_volumes().items() if ordinal not in self.damaged]
        return stored_in(directory for name, directory in self.volumes().items() if name in intact)

    def note_damage(self, ordinals: list[int]) -> None:
        """Record that an action has destroyed the data of these servers, with the changes that only they had."""
        self.damaged.update(ordinals)
        now = time.monotonic()
        self.ledger.forgive_all_but(self.intact_writes(), now)
        # A majority with old data can elect a leader, which then replaces the newer data of the others.
        if len(self.rolled_back) > self.cluster.shape.replicas // 2:
            self.ledger.forgive_all_but(stored_in([self.volume_backups / "0"]), now)
