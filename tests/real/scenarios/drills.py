"""Incidents that must end with the commands that `status` prints.

Once it has broken the cluster, a drill supplies only choices, unseal keys and fixes outside the cluster.
"""

from __future__ import annotations

import contextlib
import json
from pathlib import Path
from typing import Any

from fixture.key_holder import KeyHolder
from fixture.node_faults import ResizableVolume
from fixture.waiting import until
from stack.scenarios_run import Context

from .base import Scenario, built, check, entry
from .chart_case import GROUP, Entry, installed
from .locked import locked
from .repair_case import Case, advice, self_joining
from .unhealthy import empty, initialize

VERSION = "2.6.2"
_TEXT = "written before the incident"
_MOST_COMMANDS = 3
_ANY_CODE = tuple(range(11))


def _problems(case: Case, *expected: str) -> list[dict[str, Any]]:
    """Return the problems, once `status` reports exactly these kinds."""

    def reported() -> list[dict[str, Any]]:
        status = case.start("status", *case.on, *case.flags).finish(_ANY_CODE).result
        problems: list[dict[str, Any]] = status["assessment"]["problems"]
        return problems if {it["id"] for it in problems} == set(expected) else []

    return list(until(reported, 90, f"status reports {expected}", every=2))


def _paste(case: Case, problems: list[dict[str, Any]], choice: str = "", file: Path | None = None) -> None:
    """Run the first printed repair, and then the one that it prints, until one succeeds."""
    steps = [step for problem in problems for step in problem["nextSteps"]]
    for _ in range(_MOST_COMMANDS):
        repairs = [it for it in steps if it.get("command", {}).get("args", [""])[0] in ("repair", "restore")]
        check(repairs, f"no repair is printed: {steps}")
        chosen = next((it for it in repairs if choice in it["description"]), repairs[0])
        words = [file if word == "FILE" else word for word in chosen["command"]["args"]]
        result = case.start(*words, "--yes").finish(_ANY_CODE).result
        if result["exitCode"] == 0:
            return
        steps = advice(result)
    raise AssertionError(f"{_MOST_COMMANDS} commands were not enough; the last one printed {steps}")


def _healthy(case: Case) -> Entry:
    case.check_whole(_TEXT)
    return entry(VERSION, VERSION, exit_code=0)


def root_token(ctx: Context) -> Entry:
    """The chart's defaults. The user has only the root token, and passes no flag to `status`."""
    tokens: list[str] = []
    cluster = installed(ctx, VERSION, shamir=True, keep_root_token=tokens.append)
    case = Case(ctx, cluster)
    case.store(_TEXT)
    case.token, case.flags = tokens[0], ()
    case.corrupt(2)
    with KeyHolder(cluster):
        _paste(case, _problems(case, "corrupt-data"))
    check("--allow-root-token" in case.runs[-1].arguments, "the root token was used without its flag")
    return _healthy(case)


def locked_quorum(ctx: Context) -> Entry:
    """An operator cluster with its admission lock and default login loses two volumes."""
    cluster, _ = built(ctx, VERSION)
    case = Case(ctx, cluster)
    case.store(_TEXT)
    case.lose_quorum(0)
    token, case.token = case.token, ""
    with locked(cluster, "before0.4"):
        _paste(case, _problems(case, "no-leader", "corrupt-data"))
    case.token = token
    return _healthy(case)


def new_release(ctx: Context) -> Entry:
    """Only the first pod exists, and it is empty."""
    case, cluster = self_joining(ctx)
    case.store(_TEXT)
    file = case.save("before.snap")
    cluster.reinstall(policy="OrderedReady")
    _paste(case, _problems(case, "no-leader", "empty", "unavailable"), file=file)
    return _healthy(case)


def two_clusters(ctx: Context) -> Entry:
    """The new cluster has the majority, a leader and the higher index. The user chooses the other one."""
    case, cluster = self_joining(ctx, retry_join=())
    case.store(_TEXT)
    empty(ctx, cluster, 0, 1)
    root = initialize(cluster, 0)
    cluster.join(1)
    leader = cluster.node(0)
    for _ in range(100):
        leader.ask("POST", "auth/token/create", {}, root)
    problems = _problems(case, "several-clusters")
    check(len(problems[0]["pods"]) == 3, f"status takes a side: {problems}")
    _paste(case, problems, choice="is on prod-2")
    return _healthy(case)


def one_voter(ctx: Context) -> Entry:
    """A quorum recovery was cancelled after its survivor had become the leader."""
    case, _ = self_joining(ctx)
    case.store(_TEXT)
    case.interrupt(case.run_until("[7/", "repair quorum", *case.lose_quorum(0)))
    case.run("repair cancel")
    while len(case.cluster.peers()) < 3:
        _paste(case, _problems(case, "blocked"))
    return _healthy(case)


def full_volume(ctx: Context) -> Entry:
    """The volumes of both standbys fill up, and the user expands them."""
    case, cluster = self_joining(ctx)
    with ResizableVolume(cluster, 1) as first, ResizableVolume(cluster, 2) as second:
        case.store(_TEXT)
        first.leave_free(0)
        case.fill(2)
        check(_problems(case, "volume-full")[0]["pods"] == ["prod-1"], "status names another server")
        second.leave_free(0)
        with contextlib.suppress(AssertionError):
            case.fill(2)
        problems = _problems(case, "no-leader", "volume-full")
        check('"repair"' not in json.dumps(problems), f"status suggests a repair: {problems}")
        for volume in (first, second):
            volume.leave_free(500)
        case.store(_TEXT)
        return _healthy(case)


SCENARIOS = [
    Scenario("drill-root-token", GROUP, "a corrupt member, and only the root token", root_token),
    Scenario("drill-locked-quorum", 7, "lost quorum under the admission lock", locked_quorum),
    Scenario("drill-new-release", GROUP, "a new release and a snapshot", new_release),
    Scenario("drill-two-clusters", GROUP, "two clusters, of which the original is unknown", two_clusters),
    Scenario("drill-one-voter", GROUP, "one voter beside two blocked servers", one_voter),
    Scenario("drill-full-volume", GROUP, "one full volume, and then two", full_volume),
]
