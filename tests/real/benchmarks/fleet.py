"""Reports the time and memory of fleet commands. It fails on a wrong result, but not on a slow one."""

import argparse
import heapq
import json
import os
import sys
import tempfile
import threading
from collections.abc import Iterable
from pathlib import Path

from .listing_server import ListingServer, namespace_of
from .measure import measure

_SOAK_SECONDS = 120
_WAVES = ("first", "second")


def ideal_wave_seconds(durations: Iterable[int], parallelism: int) -> int:
    """Return the length of a wave that starts its longest upgrades first, each as soon as a slot is free."""
    slots = [0] * parallelism
    for duration in sorted(durations, reverse=True):
        heapq.heapreplace(slots, slots[0] + duration)
    return max(slots)


def waves(baoctl: str, directory: str) -> None:
    """Rehearse two equal waves with a soak between them."""
    _header("Clusters", "Parallelism", "Virtual time", "Ideal", "Overhead", "Wall time", "Peak RSS")
    for clusters, parallelism in ((10, 2), (10, 10), (100, 2), (100, 10)):
        Path(directory, "fleet.yaml").write_text(_fleet_file(parallelism))
        flags = ["--from", "2.6.1", "--matches", str(clusters // len(_WAVES)), "--speed", "max", "-o", "json"]
        run = measure([baoctl, "rehearse", "fleet", "fleet.yaml", *flags], directory)
        reports, seconds = run.result["clusters"], run.result["seconds"]
        states = [report["state"] for report in reports]
        if states != ["upgraded"] * clusters:
            sys.exit(f"expected {clusters} upgraded clusters, found {states}")
        durations = [[report["seconds"] for report in reports if report["wave"] == wave] for wave in _WAVES]
        ideal = _SOAK_SECONDS + sum(ideal_wave_seconds(wave, parallelism) for wave in durations)
        schedule = (f"{seconds:,} s", f"{ideal:,} s", f"{seconds / ideal - 1:.1%}")
        _row(clusters, parallelism, *schedule, f"{run.wall_seconds:.2f} s", f"{run.peak_rss_kib:,} KiB")


def listing(baoctl: str, directory: str) -> None:
    """Run `status -A` against a loopback server."""
    _header("Clusters", "Requests", "Wall time", "CPU time", "Peak RSS")
    for clusters in (100, 1_000, 10_000):
        with ListingServer(clusters) as server:
            Path(directory, "kubeconfig").write_text(server.kubeconfig())
            threading.Thread(target=server.serve_forever, daemon=True).start()
            try:
                run = measure([baoctl, "status", "-A", "--kubeconfig", "kubeconfig", "-o", "json"], directory)
            finally:
                server.shutdown()
        rows = run.result["clusters"]
        listed = sorted(row["cluster"]["namespace"] for row in rows if row["currentVersion"])
        if len(rows) != clusters or listed != [namespace_of(number) for number in range(clusters)]:
            sys.exit(f"expected {clusters} clusters, found {len(rows)} rows for {len(set(listed))} readable clusters")
        times = (f"{run.wall_seconds:.2f} s", f"{run.cpu_seconds:.2f} s")
        _row(f"{clusters:,}", len(server.requests), *times, f"{run.peak_rss_kib:,} KiB")


def _fleet_file(parallelism: int) -> str:
    first, second = (
        {"name": name, "parallelism": parallelism, "clusters": [{"namespace": name, "selector": f"wave={name}"}]}
        for name in _WAVES
    )
    fleet = {"apiVersion": "baoctl.openbao.org/v1", "kind": "Fleet", "name": "benchmark", "to": "2.6.2"}
    return json.dumps({**fleet, "waves": [{**first, "soak": f"{_SOAK_SECONDS}s"}, second]}, indent=2)


def _header(*titles: str) -> None:
    _row(*titles)
    _row(*["---"] * len(titles))


def _row(*cells: object) -> None:
    print(f"| {' | '.join(map(str, cells))} |", flush=True)


def main() -> None:
    parts = {"waves": waves, "listing": listing}
    parser = argparse.ArgumentParser(prog="tests/real/bench-fleet", description=__doc__)
    parser.add_argument("part", nargs="?", choices=list(parts), help="run only this part")
    chosen = parser.parse_args().part
    baoctl = Path(os.environ.get("BAOCTL", ""))
    if not baoctl.is_file():
        parser.error("set BAOCTL to the path of a release build of baoctl")
    with tempfile.TemporaryDirectory(prefix="baoctl-benchmark-") as directory:
        for name in [chosen] if chosen else parts:
            print(f"\n{parts[name].__doc__}\n")
            parts[name](str(baoctl.resolve()), directory)


if __name__ == "__main__":
    main()
