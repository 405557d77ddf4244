"""The changes that the servers have acknowledged, and which of them must still be in effect."""

import contextlib
import gzip
import re
import time
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

from fixture.node import Answer, Node, exchange

# Version 1 of the KV engine stores the names of secrets unencrypted, so a volume shows which writes it has.
MOUNT, ENGINE = "ledger", {"type": "kv", "options": {"version": "1"}}
_STORED_NAME = re.compile(rb"write-\d+-end")


@dataclass(frozen=True)
class Change:
    """A write of the secret `key`, or the revocation of `token`."""

    at: float
    # For a revocation, the write before it.
    key: str
    token: str = ""
    value: str = ""

    def __str__(self) -> str:
        return f"the revocation after {self.key}" if self.token else self.key


def stored_in(volumes: Iterable[Path]) -> set[str]:
    """Return the writes that at least one of these volumes has, in a database or as a file."""
    found: set[bytes] = set()
    for file in (it for volume in volumes for it in volume.rglob("*")):
        with contextlib.suppress(OSError):
            found.update(_STORED_NAME.findall(file.read_bytes() if file.suffix == ".db" else file.name.encode()))
    return {it.decode() for it in found}


def stored_in_snapshot(file: Path) -> set[str]:
    """Return the writes that a Raft snapshot has."""
    return {it.decode() for it in _STORED_NAME.findall(gzip.decompress(file.read_bytes()))}


@dataclass(frozen=True)
class Consent:
    """The user's consent to return to a snapshot or a survivor."""

    kept: set[str]
    # A write that is not among them. The recovery has happened once it is gone.
    witness: str


class Ledger:
    """Records changes in the order in which they were acknowledged."""

    def __init__(self) -> None:
        self.changes: list[Change] = []
        self.consent: Consent | None = None
        self._forgiven: set[Change] = set()

    def accept_loss(self, kept: set[str]) -> None:
        """Excuse the changes that a source with these writes lacks, up to the call of `recovered`."""
        lacking = [it.key for it in self.changes if it.key not in kept and it not in self._forgiven]
        self.consent = Consent(kept, lacking[-1] if lacking else "")
        if not lacking:
            self.recovered()

    def recovered(self) -> None:
        """Record that the accepted loss has happened. No later change is excused."""
        if consent := self.consent:
            self.forgive_all_but(consent.kept, time.monotonic())
            self.consent = None

    def forgive_all_but(self, writes: set[str], until: float) -> None:
        """Stop expecting the changes before this time that a volume with these writes can lack."""
        self._forgiven |= self._lacking(writes, until)

    def _lacking(self, writes: set[str], until: float) -> set[Change]:
        # A revocation leaves no name, so only the next write shows that a volume has it.
        lacking, has_next = set(), False
        for change in reversed([it for it in self.changes if it.at < until]):
            has_next = has_next if change.token else change.key in writes
            if not has_next:
                lacking.add(change)
        return lacking

    def expected(self) -> list[Change]:
        """Return the acknowledged changes that must still be in effect."""
        changes, consent = list(self.changes), self.consent
        excused = self._lacking(consent.kept, float("inf")) if consent else set()
        return [it for it in changes if it not in self._forgiven and it not in excused]

    def acknowledged(self, since: float = 0) -> int:
        """Return the number of changes since this time."""
        return sum(it.at >= since for it in self.changes)


def missing(changes: list[Change], server: Node, token: str) -> list[Change]:
    """Return the changes that a server lacks, or has with another value. Raises OSError if it cannot tell."""
    with contextlib.closing(server.connect(10)) as connection:

        def read(path: str, credential: str) -> Answer:
            answer: Answer = exchange(connection, "GET", path, token=credential)
            if answer.status not in (200, 403, 404):
                raise ConnectionError(f"{server.name} responds with {answer.status}")
            return answer

        def holds(change: Change) -> bool:
            if change.token:
                return bool(read("auth/token/lookup-self", change.token).status == 403)
            return bool(read(f"{MOUNT}/{change.key}", token).data == {"value": change.value})

        return [it for it in changes if not holds(it)]
