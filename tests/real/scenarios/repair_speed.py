"""Benchmarks of `repair quorum` and `restore` against the bare manual steps, which protect nothing."""

import json
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from itertools import pairwise

from fixture import Writer
from fixture.chart import ChartCluster
from fixture.waiting import until
from stack.scenarios_run import Context

from .base import Baoctl, Scenario, Stage, built, check, entry
from .chart_case import Entry
from .repair_case import Case, self_joining

VERSION = "2.6.2"
_TEXT, _LATER = "written first", "written later"
_RUN_SECONDS = 180


def _longest_silence(run: Baoctl) -> float:
    """Wait until a run succeeds, and return the longest time in seconds for which its event stream was silent."""
    size, times = 0, [run.began]
    while run.running and time.monotonic() - run.began < _RUN_SECONDS:
        if (current := len(run.events)) != size:
            size = current
            times.append(time.monotonic())
        time.sleep(0.05)
    times.append(time.monotonic())
    run.finish(seconds=1)
    return float(round(max(late - early for early, late in pairwise(times)), 1))


def _empty(case: Case, ordinals: list[int]) -> None:
    """Restart these servers without data, but only once there is no leader for them to join."""
    cluster = case.cluster
    cluster.cordon(True)
    try:
        for ordinal in ordinals:
            case.shell(ordinal, "rm -r vault.db raft")
        old = {cluster.delete_pod(ordinal) for ordinal in ordinals}
        until(lambda: not old & {node.uid for node in cluster.nodes()}, 60, "the servers stop")
        until(lambda: cluster.leader() is None, 30, "the survivor steps down")
    finally:
        cluster.cordon(False)
    until(lambda: all(cluster.node(it).health() for it in ordinals), 60, "the empty servers start")


def _recovery(case: Case, cluster: ChartCluster, survivor: int, recover: Callable[[], None]) -> tuple[float, float]:
    """Empty the other servers and recover. Return the seconds to the first write, and to three healthy voters."""
    _empty(case, [it for it in range(3) if it != survivor])
    check(cluster.leader() is None, "quorum is not lost")

    def first_write() -> float:
        cluster.admin("POST", "kv/data/first", {"data": {}}, seconds=_RUN_SECONDS)
        return time.monotonic()

    with ThreadPoolExecutor(1) as pool:
        began, written = time.monotonic(), pool.submit(first_write)
        recover()
        cluster.wait()
        times = round(written.result() - began, 1), round(time.monotonic() - began, 1)
    case.check_whole(_TEXT)
    return times


def quorum(ctx: Context) -> Entry:
    """Two servers lose their data twice. Autopilot has its default timing, as in production."""
    case, cluster = self_joining(ctx, set_node_id=True, retry_join=(0, 1, 2), fast_autopilot=False)
    case.store(_TEXT)
    silences = []

    def manually() -> None:
        peers = json.dumps([{"id": "prod-1", "address": "prod-1.prod-internal:8201", "non_voter": False}])
        case.shell(1, f"echo '{peers}' >raft/peers.json; kill $(pidof bao)")

    def with_baoctl() -> None:
        words = case.words("repair quorum", "--survivor", "prod-2", "--lost", "prod-0,prod-1")
        silences.append(_longest_silence(case.start(*words, output="ndjson")))

    # The survivors differ, because the kubelet delays the second restart of a container.
    bare_first, bare_total = _recovery(case, cluster, 1, manually)
    first, total = _recovery(case, cluster, 2, with_baoctl)
    figures = {
        "first_write_s": first,
        "bare_first_write_s": bare_first,
        "first_write_ratio": round(first / bare_first, 3),
        "total_s": total,
        "bare_total_s": bare_total,
        "total_ratio": round(total / bare_total, 3),
        "silence_s": silences,
    }
    return entry(VERSION, VERSION, case.runs, quorum=figures)


def restore(ctx: Context) -> Entry:
    """An operator cluster gets the same snapshot twice under write load."""
    cluster, _ = built(ctx, VERSION)
    case = Case(ctx, cluster)
    case.store(_TEXT)
    file = case.save("before.snap")
    case.store(_LATER)
    with Writer(cluster) as bare:
        cluster.admin("POST", "sys/storage/raft/snapshot", file.read_bytes())
        until(lambda: case.read() == _TEXT, 60, "the leader serves the snapshot")
        cluster.wait()
    case.store(_LATER)
    with Writer(cluster) as writer:
        silence = _longest_silence(case.start(*case.words("restore", file), output="ndjson"))
        cluster.wait()
    case.check_whole(_TEXT)
    gap, bare_gap = writer.report["longest_gap_ms"], bare.report["longest_gap_ms"]
    figures = {"gap_ms": gap, "bare_gap_ms": bare_gap, "gap_ratio": round(gap / bare_gap, 3), "silence_s": silence}
    # The longest gap alone would hide a second, shorter one.
    figures["all_gaps_ms"] = sum(it["ms"] for it in writer.report["gaps"])
    return entry(VERSION, VERSION, case.runs, restore=figures)


SCENARIOS = [
    Scenario(
        "repair-quorum-speed", Stage.BENCH, "the time of a quorum recovery, and of the bare steps", quorum, alone=True
    ),
    Scenario("restore-write-gap", Stage.BENCH, "the write gap of a restore, and of a bare upload", restore, alone=True),
]
