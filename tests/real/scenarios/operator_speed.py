"""Times the real operator's own upgrade and baoctl's, each on a new cluster, as a client of its Service sees them.

Each upgrade leaves a timeline of failed writes, endpoints, pods and baoctl's events in the scenario's directory.
"""

import contextlib
import threading
import time
from collections.abc import Callable, Iterator
from functools import partial
from itertools import pairwise

from fixture import node, service_client
from fixture.operated import OperatedCluster, build_operated
from fixture.real_operator import Manifest
from fixture.service_client import Write
from fixture.waiting import until
from stack.operator import Operator
from stack.scenarios_run import Context

from .base import Baoctl, Scenario, Stage, check, entry, image_of
from .operator_case import FROM, TO, Entry, User, beside_other, check_version, is_upgrading, operated_cluster

_LONGEST_SECONDS = 600
# The client also writes before and after the upgrade, so that it sees late effects.
_MARGIN_SECONDS = 3


class _Timeline:
    """What has happened to a cluster's pods and to the endpoints of its public Service."""

    def __init__(self, ctx: Context, cluster: OperatedCluster) -> None:
        self.lines: list[tuple[float, str]] = []
        self._stack, self._pod_names = ctx.stack, dict[str, str]()
        endpoints = f"{cluster.shape.path('endpointslices')}?labelSelector=kubernetes.io/service-name="
        watched = ((cluster.shape.path("pods"), self._pod), (f"{endpoints}{cluster.name}-public", self._endpoints))
        for arguments in watched:
            threading.Thread(target=self._watch, args=arguments, daemon=True).start()

    def _watch(self, path: str, describe: Callable[[Manifest], str]) -> None:
        last: dict[str, str] = {}
        for kind, found in self._stack.watch(path, _LONGEST_SECONDS):
            name = found["metadata"]["name"]
            state = "deleted" if kind == "DELETED" else describe(found)
            if last.get(name) != state:
                last[name] = state
                self.lines.append((time.monotonic(), f"{found['kind']} {name}: {state}"))

    def _pod(self, pod: Manifest) -> str:
        metadata, status = pod["metadata"], pod["status"]
        self._pod_names[status.get("podIP", "")] = metadata["name"]
        flags = {
            "ready": any(it["type"] == "Ready" and it["status"] == "True" for it in status.get("conditions", ())),
            "active": metadata["labels"].get("openbao-active") == "true",
            "terminating": "deletionTimestamp" in metadata,
        }
        return " ".join([status["phase"], *(name for name, is_set in flags.items() if is_set)])

    def _endpoints(self, found: Manifest) -> str:
        return " ".join(sorted(it["targetRef"]["name"] for it in found["endpoints"] or () if it["conditions"]["ready"]))

    def add_failures(self, writes: list[Write]) -> None:
        for it in (it for it in writes if it["status"] != 200):
            pod = self._pod_names.get(it["backend"], "an unknown pod")
            text = f"{it['status']} from {pod} in the {it['stage']} after {it['ended'] - it['at']:.2f} s"
            self.lines.append((it["at"], f"FAILED WRITE: {text} {it.get('detail') or ''}"))

    def add_events(self, run: Baoctl) -> None:
        for event in run.events:
            if event.type != "heartbeat":
                self.lines.append((event.seen, f"baoctl {event.label} {event.body.get('blockers', '')}"))


@contextlib.contextmanager
def _measured(ctx: Context, cluster: OperatedCluster, name: str, figures: Entry) -> Iterator[_Timeline]:
    """Time the block, and put what the client has seen into `figures[name]`."""
    timeline, client = _Timeline(ctx, cluster), service_client.start(cluster)
    time.sleep(_MARGIN_SECONDS)
    began = time.monotonic()
    try:
        yield timeline
        seconds = time.monotonic() - began
        time.sleep(_MARGIN_SECONDS)
    finally:
        writes: list[Write] = client.stop()
        timeline.add_failures(writes)
        lines = (f"{at - began:8.2f} {text}\n" for at, text in sorted(timeline.lines))
        (ctx.workdir / f"timeline-{name}.txt").write_text("".join(lines))
    marks = [writes[0]["at"], *(it["ended"] for it in writes if it["status"] == 200), writes[-1]["ended"]]
    figures[name] = {
        "seconds": round(seconds, 1),
        "gap_ms": round(max(late - early for early, late in pairwise(marks)) * 1000),
        "timeouts": sum(it["status"] == "timeout" for it in writes),
        "redirects": sum(it["status"] == 307 for it in writes),
        "failed": sum(it["status"] != 200 for it in writes),
    }
    ctx.say(f"  {name}: {figures[name]}")
    _check_stored(cluster, writes)


def _check_stored(cluster: OperatedCluster, writes: list[Write]) -> None:
    acknowledged = [number for number, it in enumerate(writes) if it["status"] == 200]
    check(acknowledged, "no write was acknowledged")
    (leader,) = (it for it in cluster.nodes() if it.leads())
    with contextlib.closing(leader.connect()) as connection:
        read = partial(node.exchange, connection, "GET", token=cluster.token())
        lost = [it for it in acknowledged if read(service_client.path_of(it)).data.get("data") != {"n": it}]
    check(not lost, f"acknowledged writes are lost: {lost}")


def compared(ctx: Context, strategy: str) -> Entry:
    figures: Entry = {"strategy": strategy}
    is_blue_green = strategy == "bluegreen"
    ctx.stack.ensure_image(image_of(TO))
    own = build_operated(ctx.stack, namespace=f"{ctx.name}-own", version=FROM, blue_green=is_blue_green)
    with _measured(ctx, own, "operator", figures):
        own.declare(TO)
        until(
            lambda: own.status()["currentVersion"] == TO and not is_upgrading(own),
            _LONGEST_SECONDS,
            "the operator finishes its upgrade",
            every=0.5,
        )
    own.delete()

    cluster = operated_cluster(ctx, blue_green=is_blue_green)
    user = User(ctx, cluster, "--for", strategy, "--as-operator")
    with _measured(ctx, cluster, "baoctl", figures) as timeline:
        run = user.start(f"upgrade {strategy}", "--to", TO, "--as-operator", "--yes")
        try:
            run.finish(seconds=_LONGEST_SECONDS)
        finally:
            timeline.add_events(run)
    check_version(cluster, TO)
    return entry(FROM, TO, exit_code=0, compared=figures)


SCENARIOS = [
    Scenario(
        f"operator-speed-{strategy}",
        Stage.BENCH,
        "a patch upgrade by the operator and by baoctl, with a plain client",
        partial(compared, strategy=strategy),
        alone=True,
        operator=Operator.RELEASE,
    )
    for strategy in ("rolling", "bluegreen")
]
SCENARIOS += beside_other(Operator.MAIN, SCENARIOS, "operator-speed-rolling")
