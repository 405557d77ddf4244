"""The figures of `tests/real/run --bench`. They depend on the machine, so a missed target never fails a run."""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from statistics import median
from typing import Any

Entry = dict[str, Any]

_OWN_MS = 250
_GAP_RATIO = 1.1
_RSS_KIB = 40 * 1024
_API_REQUESTS = 200
# A manual cutover paused writes for at most 1.2 s. A lost election adds 5 s or more.
_CUTOVER_GAP_MS = 4000
# The slowest measured election took 18.9 s.
_ELECTION_GAP_MS = 20_000
_UPLOAD_GAP_RATIO = 1
_SILENCE_SECONDS = 5
_DOWNTIME_RATIO = 1.5
_TRIAL_SECONDS = 20
_STATUS_SECONDS = 10
_RECOVERY_SECONDS = 20
# Allows for the noise of the allocator.
_MEMORY_RATIO = 1.05
_SHARE_OF_OPERATOR_TIME = {"rolling": 0.6, "bluegreen": 0.45}
_SEEN_BY_CLIENT = {
    "gap_ms": "write gap (ms)",
    "timeouts": "timeouts",
    "redirects": "redirects",
    "failed": "failed writes",
}

Row = tuple[str, Callable[[list[float]], float], list[float], float | None]


@dataclass(frozen=True)
class Figure:
    """One statistic over the samples of a run, and its upper target if it has one."""

    name: str
    statistic: str
    value: float
    samples: list[float]
    target: float | None

    def __str__(self) -> str:
        spread = f"{self.statistic} of {len(self.samples)}, {min(self.samples):g} to {max(self.samples):g}"
        line = f"{self.name:52} {self.value:>8g}  ({spread})"
        if self.target is None:
            return line
        return f"{line}  target {self.target:g}: {'met' if self.value <= self.target else 'MISSED'}"


def figures(entries: Sequence[Entry]) -> list[Figure]:
    """Compute every figure for which a passed scenario has a sample."""
    passed = [entry for entry in entries if entry["result"] == "passed"]
    rolling = [entry for entry in passed if entry.get("measured")]
    pods = [pod for entry in rolling for pod in entry["pods"]]
    gaps, manual = _samples(rolling, "gap_at_leader_move_ms"), _samples(passed, "by_hand_gap_ms")
    blue_green = [entry for entry in passed if entry.get("order") == "bluegreen"]
    # Only the undisturbed blue/green upgrades measure a bare step-down first.
    undisturbed = [entry for entry in blue_green if entry.get("bare_step_down_gap_ms")]
    cutovers = [_client_gap(entry) for entry in blue_green if not entry.get("leader_killed")]
    elections = [_client_gap(entry) for entry in blue_green if entry.get("leader_killed")]
    pinned = [entry["pinned"] for entry in passed if "pinned" in entry]
    quorum = [entry["quorum"] for entry in passed if "quorum" in entry]
    lost_nodes = [entry["lost_nodes"] for entry in passed if "lost_nodes" in entry]
    restore = [entry["restore"] for entry in passed if "restore" in entry]
    migrate = [entry["migrate"] for entry in passed if "migrate" in entry]
    trial = [entry["trial"] for entry in passed if "trial" in entry]
    idle = [entry["idle"] for entry in passed if "idle" in entry]
    manual_ratios = [round(gap / median(manual), 3) for gap in gaps if manual]
    rows: list[Row] = [
        ("rolling: total time (s)", median, _samples(rolling, "baoctl_seconds"), None),
        ("rolling: own time per pod, reported (ms)", median, _samples(pods, "own_ms"), _OWN_MS),
        ("rolling: own time per pod, observed (ms)", median, _samples(pods, "own_seen_ms"), _OWN_MS),
        ("rolling: write gap (ms)", median, gaps, None),
        ("rolling: write gap of a bare step-down (ms)", median, _samples(rolling, "bare_step_down_gap_ms"), None),
        ("rolling: write gap / bare step-down", median, _samples(rolling, "gap_ratio"), _GAP_RATIO),
        ("rolling: write gap of a manual upgrade (ms)", median, manual, None),
        ("rolling: write gap / manual upgrade", median, manual_ratios, _GAP_RATIO),
        ("rolling: API requests", max, [sum(entry["api_requests"].values()) for entry in rolling], _API_REQUESTS),
        ("idle run: time (s)", median, _samples(passed, "idle_seconds"), None),
        ("idle run: API requests", max, _samples(idle, "api_requests"), None),
        ("idle run: lines in OpenBao's audit log", max, _samples(idle, "audit_lines"), None),
        ("blue/green: total time (s)", median, _samples(undisturbed, "baoctl_seconds"), None),
        ("blue/green: write gap / bare step-down", max, _samples(passed, "cutover_ratios"), _GAP_RATIO),
        ("blue/green: read or write gap (ms)", max, cutovers, _CUTOVER_GAP_MS),
        ("blue/green: read or write gap, leader killed (ms)", max, elections, _ELECTION_GAP_MS),
        ("blue/green: write gap of a pinned client (ms)", max, _samples(pinned, "longest_gap_ms"), _CUTOVER_GAP_MS),
        ("repair quorum: first write (s)", median, _samples(quorum, "first_write_s"), None),
        ("repair quorum: first write of the bare steps (s)", median, _samples(quorum, "bare_first_write_s"), None),
        ("repair quorum: first write / bare steps", median, _samples(quorum, "first_write_ratio"), None),
        ("repair quorum: total time (s)", median, _samples(quorum, "total_s"), None),
        ("repair quorum: total time of the bare steps (s)", median, _samples(quorum, "bare_total_s"), None),
        ("repair quorum: total time / bare steps", median, _samples(quorum, "total_ratio"), None),
        ("repair quorum: longest silence (s)", max, _samples(quorum, "silence_s"), _SILENCE_SECONDS),
        ("two nodes killed: status (s)", max, _samples(lost_nodes, "status_s"), _STATUS_SECONDS),
        (
            "two nodes killed: first write of a repair (s)",
            max,
            _samples(lost_nodes, "first_write_s"),
            _RECOVERY_SECONDS,
        ),
        ("restore: write gap (ms)", median, _samples(restore, "gap_ms"), None),
        ("restore: write gap of a bare upload (ms)", median, _samples(restore, "bare_gap_ms"), None),
        ("restore: write gap / bare upload", median, _samples(restore, "gap_ratio"), _UPLOAD_GAP_RATIO),
        ("restore: sum of write gaps over 500 ms (ms)", median, _samples(restore, "all_gaps_ms"), None),
        ("restore: longest silence (s)", max, _samples(restore, "silence_s"), _SILENCE_SECONDS),
        ("migrate: downtime (s)", max, _samples(migrate, "downtime_s"), None),
        ("migrate: downtime of the bare steps (s)", max, _samples(migrate, "bare_downtime_s"), None),
        ("migrate: downtime / bare steps", max, _samples(migrate, "downtime_ratio"), _DOWNTIME_RATIO),
        ("trial: added time (s)", max, _samples(trial, "added_s"), _TRIAL_SECONDS),
        ("trial: memory with 200 MB / with 20 MB", max, _samples(trial, "memory_ratio"), _MEMORY_RATIO),
        *(row for entry in passed if "compared" in entry for row in _compared_with_operator(entry["compared"])),
        ("peak memory (KiB)", max, _samples(passed, "peak_rss_kib"), _RSS_KIB),
    ]
    return [
        Figure(name, statistic.__name__, round(statistic(samples), 3), samples, target)
        for name, statistic, samples, target in rows
        if samples
    ]


def _compared_with_operator(measured: Entry) -> list[Row]:
    """Return the rows of one strategy. What a client sees during the operator's own upgrade is baoctl's target."""
    strategy, operator, baoctl = measured["strategy"], measured["operator"], measured["baoctl"]
    share = round(baoctl["seconds"] / operator["seconds"], 3)
    rows: list[Row] = [
        (f"{strategy} by the operator: time (s)", max, [operator["seconds"]], None),
        (f"{strategy} by baoctl: time (s)", max, [baoctl["seconds"]], None),
        (f"{strategy} by baoctl: time / operator's", max, [share], _SHARE_OF_OPERATOR_TIME[strategy]),
    ]
    for key, name in _SEEN_BY_CLIENT.items():
        # A redirect counts as a failed write, and has no target of its own.
        target = {"timeouts": 0, "redirects": None}.get(key, operator[key])
        rows.append((f"{strategy} by the operator: {name}", max, [operator[key]], None))
        rows.append((f"{strategy} by baoctl: {name}", max, [baoctl[key]], target))
    return rows


def _samples(entries: Iterable[Entry], key: str) -> list[float]:
    """Collect a field that holds one number, a list of numbers, or nothing."""
    values = [entry[key] for entry in entries if entry.get(key) is not None]
    return [sample for value in values for sample in (value if isinstance(value, list) else [value])]


def _client_gap(entry: Entry) -> float:
    return max(entry["longest_gap_ms"], entry["reads"]["longest_gap_ms"])
