"""An application that writes secrets and revokes tokens through the cluster's Services."""

import contextlib
import http.client
import itertools
import secrets
import threading
import time
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from typing import NamedTuple

from fixture import names
from fixture.chart import ChartCluster
from fixture.cluster import OpenBaoCluster
from fixture.node import Answer, ByAddress, context, exchange

from .ledger import MOUNT, Change, Ledger

_PERIOD, _TIMEOUT = 0.3, 4
_WRITES_PER_REVOCATION = 5
# Fewer successes in a row do not end an interruption.
_STREAK = 3


class Request(NamedTuple):
    """When a write was sent, and whether it succeeded."""

    at: float
    is_served: bool


def interrupted_seconds(requests: Sequence[Request], end: float) -> float:
    """Return the total time from each failed request until the Service was reliable again."""
    total, since = 0.0, None
    for is_served, group in itertools.groupby(requests, lambda it: it.is_served):
        run = list(group)
        if not is_served and since is None:
            since = run[0].at
        elif is_served and since is not None and len(run) >= _STREAK:
            total, since = total + run[0].at - since, None
    return total if since is None else total + end - since


class Client:
    """Uses the Services in turn, with a new connection each time. The first one is meant to survive a restart."""

    def __init__(self, cluster: OpenBaoCluster, ledger: Ledger) -> None:
        suffixes, has_tls, host = ["-public"], True, f"{cluster.name}-public"
        if isinstance(cluster, ChartCluster):
            suffixes = [""] if cluster.values.standalone else ["-active", ""]
            has_tls, host = cluster.values.tls, cluster.name
        self.services = [cluster.name + it for it in suffixes]
        self._addresses = {it: cluster.object("services", it)["spec"]["clusterIP"] for it in self.services}
        self._tls, self._host = context(cluster.ca) if has_tls else None, f"{host}.{cluster.namespace}.svc"
        self._ledger, self._token = ledger, cluster.token()
        self._requests: dict[str, list[Request]] = {it: [] for it in self.services}
        self._live_token = ""
        self._stop, self._pool = threading.Event(), ThreadPoolExecutor(1)

    def __enter__(self) -> Client:
        self._writer = self._pool.submit(self._run)
        return self

    def __exit__(self, *_: object) -> None:
        self._stop.set()
        self._pool.shutdown()
        self._writer.result()

    def requests(self, service: str, since: float = 0) -> list[Request]:
        """Return the finished writes that were sent to a Service since this time."""
        return [it for it in self._requests[service] if it.at >= since]

    def serves(self, service: str, since: float, count: int = _STREAK) -> bool:
        """Return whether the last `count` writes to a Service were sent since this time, and have all succeeded."""
        return sum(it.is_served for it in self.requests(service, since)[-count:]) == count

    def failures(self) -> dict[str, int]:
        """Return the number of failed writes for each Service."""
        return {name: sum(not it.is_served for it in requests) for name, requests in self._requests.items()}

    def _connect(self, service: str) -> http.client.HTTPConnection:
        if self._tls:
            return ByAddress(self._addresses[service], self._host, self._tls, _TIMEOUT)
        return http.client.HTTPConnection(self._addresses[service], names.API_PORT, timeout=_TIMEOUT)

    def _run(self) -> None:
        for number, service in enumerate(itertools.cycle(self.services)):
            if self._stop.wait(_PERIOD):
                return
            key, began, is_served = f"write-{number}-end", time.monotonic(), False
            with contextlib.suppress(OSError, ValueError), contextlib.closing(self._connect(service)) as connection:
                ask = partial(exchange, connection, token=self._token)
                is_served = self._write(ask, key)
                if is_served and number % _WRITES_PER_REVOCATION == 0:
                    self._replace_token(ask, key)
            self._requests[service].append(Request(began, is_served))

    def _write(self, ask: Callable[..., Answer], key: str) -> bool:
        consent, value = self._ledger.consent, secrets.token_hex(8)
        has_recovered = consent and ask("GET", f"{MOUNT}/{consent.witness}").status == 404
        if ask("POST", f"{MOUNT}/{key}", {"value": value}).status not in (200, 204):
            return False
        # A server that is cut off can also lack the witness, but it takes no write.
        if has_recovered:
            self._ledger.recovered()
        self._ledger.changes.append(Change(time.monotonic(), key, value=value))
        return True

    def _replace_token(self, ask: Callable[..., Answer], key: str) -> None:
        # A standby that has not received a token yet can acknowledge its revocation, without effect.
        if ask("GET", "sys/health").status != 200:
            return
        old, self._live_token = self._live_token, ""
        if old and ask("POST", "auth/token/revoke", {"token": old}).status in (200, 204):
            self._ledger.changes.append(Change(time.monotonic(), key, old))
        body = ask("POST", "auth/token/create", {"policies": ["default"]}).body
        if isinstance(body, dict) and body.get("auth"):
            self._live_token = body["auth"]["client_token"]
