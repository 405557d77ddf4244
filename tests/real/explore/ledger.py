"""A client that writes secrets and revokes tokens, and remembers what the servers acknowledged."""

from __future__ import annotations

import contextlib
import itertools
import re
import threading
import time
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from pathlib import Path

from fixture.api import ApiError
from fixture.node import Node

# Version 1 of the KV engine stores the names of secrets unencrypted, so a volume shows which writes it has.
MOUNT, ENGINE = "ledger", {"type": "kv", "options": {"version": "1"}}
_STORED_NAME = re.compile(rb"write-\d+-end")
_PERIOD, _LONGEST_REQUEST = 0.25, 1.5
_WRITES_PER_REVOCATION = 5


@dataclass(frozen=True)
class Change:
    """A write of the secret `key`, or the revocation of `token`."""

    at: float
    # For a revocation, the write before it.
    key: str
    token: str = ""

    def __str__(self) -> str:
        return f"the revocation after {self.key}" if self.token else self.key


def stored_in(volumes: Iterable[Path]) -> set[str]:
    """Return the writes that at least one of these volumes has, in a database or as a file."""
    found: set[bytes] = set()
    for file in (it for volume in volumes for it in volume.rglob("*")):
        with contextlib.suppress(OSError):
            found.update(_STORED_NAME.findall(file.read_bytes() if file.suffix == ".db" else file.name.encode()))
    return {it.decode() for it in found}


class Ledger:
    """Sends each request to the next server, as a Service would."""

    def __init__(self, servers: Callable[[], list[Node]], token: str) -> None:
        self._servers, self._token = servers, token
        self._changes: list[Change] = []
        self._forgiven: set[Change] = set()
        self._stop = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)

    def __enter__(self) -> Ledger:
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def stop(self) -> None:
        """Stop writing."""
        self._stop.set()
        self._thread.join()

    def forgive(self, since: float) -> None:
        """Stop expecting the changes from this time until now."""
        self._forgiven.update(it for it in list(self._changes) if it.at >= since)

    def forgive_all_but(self, writes: set[str], until: float) -> None:
        """Stop expecting the changes before this time that a volume with these writes can lack."""
        changes = [it for it in self._changes if it.at < until]
        # A revocation leaves no name, so only the next write shows that a volume has it.
        has_next = False
        for change in reversed(changes):
            has_next = has_next if change.token else change.key in writes
            if not has_next:
                self._forgiven.add(change)

    def expected(self) -> list[Change]:
        """Return the acknowledged changes that must still be in effect."""
        return [it for it in self._changes if it not in self._forgiven]

    def acknowledged(self, since: float = 0) -> int:
        """Return the number of changes since this time."""
        return sum(it.at >= since for it in self._changes)

    def first_write(self, since: float) -> str:
        """Return the name of the first secret that was written after this time, if there is one."""
        return next((it.key for it in self._changes if it.at > since + _LONGEST_REQUEST and not it.token), "")

    def longest_gap(self, since: float) -> float:
        """Return the most seconds without an acknowledged change, from this time until now."""
        times = [since, *(it.at for it in self._changes if it.at >= since), time.monotonic()]
        return max(late - early for early, late in zip(times, times[1:]))

    def missing(self, server: Node) -> list[str]:
        """Return the expected changes that this server lacks. Raises OSError if it cannot tell."""
        listed = server.ask("GET", f"{MOUNT}/?list=true", token=self._token, timeout=20)
        if listed.status not in (200, 403, 404):
            raise ConnectionError(f"{server.name} responds with {listed.status}")
        keys = set(listed.data.get("keys", ()))

        def holds(change: Change) -> bool:
            if not change.token:
                return change.key in keys
            status = server.ask("GET", "auth/token/lookup-self", token=change.token, timeout=10).status
            if status not in (200, 403):
                raise ConnectionError(f"{server.name} responds with {status}")
            return bool(status == 403)

        return [str(it) for it in self.expected() if not holds(it)]

    def _run(self) -> None:
        servers: list[Node] = []
        listed, live_token, due = 0.0, "", 0
        for number in itertools.count():
            if self._stop.wait(_PERIOD):
                return
            with contextlib.suppress(OSError, ValueError, ApiError):
                if time.monotonic() - listed > 1:
                    servers, listed = [it for it in self._servers() if it.address], time.monotonic()
                if not servers:
                    continue
                server = servers[number % len(servers)]
                key = f"write-{number}-end"
                if not self._post(server, f"{MOUNT}/{key}", {"number": number}):
                    continue
                self._changes.append(Change(time.monotonic(), key))
                # A standby that has not received a token yet can acknowledge its revocation, without effect.
                if number >= due and server.leads():
                    live_token, due = self._replace_token(server, live_token, key), number + _WRITES_PER_REVOCATION

    def _replace_token(self, server: Node, old: str, key: str) -> str:
        if old and self._post(server, "auth/token/revoke", {"token": old}):
            self._changes.append(Change(time.monotonic(), key, old))
        created = server.ask("POST", "auth/token/create", {"policies": ["default"]}, self._token, _LONGEST_REQUEST)
        return str(created.body["auth"]["client_token"]) if created.status == 200 else ""

    def _post(self, server: Node, path: str, body: object) -> bool:
        return server.ask("POST", path, body, self._token, _LONGEST_REQUEST).status in (200, 204)
