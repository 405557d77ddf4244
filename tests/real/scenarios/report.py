"""Owns the shape of a scenario's entry in the report."""

from collections import Counter

from . import own_time

_TIMES = ("settle", "budget", "terminate", "start", "catch_up", "own")


def entry(frm, to, runs=(), beside=None, replicas=3, leader_ordinal=None, bare=None, **more):
    """One scenario's entry; `runs` are its baoctl processes in their order, the last one decides."""
    results = [run.result for run in runs if run.result and run.result["kind"] == "UpgradeResult"]
    finished = [run for run in runs if run.exit_code is not None and run.exit_code >= 0]
    writer = beside.writer if beside else {}
    gap = beside.gap_at_moves() if beside else None
    return {
        "from": frm, "to": to, "replicas": replicas,
        "order": next((result["order"] for result in results if result.get("order")), None),
        "leader_ordinal": leader_ordinal,
        "exit_code": finished[-1].exit_code if finished else None,
        "acknowledged": writer.get("acknowledged"), "lost": writer.get("lost"),
        "longest_gap_ms": writer.get("longest_gap_ms"), "longest_gap_after": told_before(runs, writer),
        "bare_step_down_gap_ms": bare,
        "leader_moves": beside.leaders["leader_moves"] if beside else None,
        "pods": [pod(*done) for run in runs for done in pods_done(run)],
        "api_requests": requests(beside, results),
        "bao_requests": sum(result["requests"]["bao"] for result in results),
        "peak_rss_kib": max((run.peak_rss_kib for run in runs), default=None),
        "gap_at_leader_move_ms": gap,
        "gap_ratio": round(gap / bare, 3) if gap and bare else None,
        "leaderless_ms": beside.leaders["longest_leaderless_ms"] if beside else None,
        "baoctl_seconds": [run.seconds for run in runs],
        "exit_codes": [run.exit_code for run in runs], **more}


def told_before(runs, writer):
    """What baoctl had told last when the writer's longest gap began."""
    before = [event for run in runs for event in run.events if event.seen <= writer.get("longest_gap_at", 0)]
    return max(before, key=lambda event: event.seen).label if before else None


def requests(beside, results):
    """{verb: requests} of all runs: as the API server saw them, killed runs included, or as told."""
    seen = beside.audit.by_verb() if beside else None
    return added(result["requests"]["api"] for result in results) if seen is None else seen


def pods_done(run):
    """(pod, timings, own time as seen) of every pod this run itself brought through."""
    own = own_time.seen(run)
    return [(event.pod, event.body["timings"], own.get(event.pod)) for event in run.events
            if event.type == "podDone" and any(event.body["timings"].values())]


def pod(name, timings, own):
    """One pod's account in the report's own spelling."""
    camel = {"catch_up": "catchUp"}
    return {"pod": name, **{f"{part}_ms": timings[f"{camel.get(part, part)}Ms"] for part in _TIMES},
            "own_seen_ms": own}


def added(counts):
    """{verb: requests} summed over runs."""
    total = Counter()
    for count in counts:
        total.update(count)
    return dict(total)
