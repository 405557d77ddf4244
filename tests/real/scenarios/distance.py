"""Times each command beside the same job by hand, near the API server and 100 ms from it."""

import contextlib
import json
import os
import re
import subprocess
import time
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from statistics import median
from typing import Any

from fixture.chart import ChartCluster, build_chart
from fixture.cluster import OpenBaoCluster
from fixture.operated import build_operated
from fixture.slow_link import slow_link
from stack import images
from stack.operator import Operator
from stack.scenarios_run import Context

from .audit import Audit
from .base import PLAIN_ADMIN, Baoctl, Scenario, Stage, built, check, entry
from .blue_green import PATCH
from .chart import access
from .chart_case import FROM, Entry, installed
from .events import entered
from .repair_case import Case

ROUND_TRIP_MS = 100
_RUNS = 3

Row = dict[str, Any]
# Does a job with this kubeconfig.
ByHand = Callable[[Path], None]


@dataclass
class _Bench:
    ctx: Context
    cluster: OpenBaoCluster
    # The kubeconfigs without and with the delay.
    places: dict[str, Path]

    def timed(self, name: str, command: str, *flags: object, runs: int = _RUNS) -> Row:
        """Time a command on the cluster."""
        cluster = self.cluster
        words = [*command.split(), cluster.name, "-n", cluster.namespace, *flags]
        login = {}
        if isinstance(cluster, ChartCluster):
            words += access(self.ctx, cluster)
            login = {"BAO_TOKEN": cluster.token()}
        return self.timed_line(name, words, login, runs)

    def timed_line(
        self, name: str, words: Sequence[object], login: dict[str, str] | None = None, runs: int = _RUNS
    ) -> Row:
        """Return the median time of a command line in each place, with its requests and memory far away."""
        row: Row = {"name": name}
        for place, kubeconfig in self.places.items():
            times = []
            for _ in range(runs):
                audit = Audit(self.ctx.stack, PLAIN_ADMIN)
                run = Baoctl(self.ctx, *words, "-vv", output="json", kubeconfig=kubeconfig, environment=login).finish()
                times.append(run.output_seconds)
                row |= {"requests": len(audit.requests()), "peak_rss_kib": run.peak_rss_kib}
                for file in (*self.ctx.workdir.glob("*.snap"), *self.ctx.workdir.glob("*.tar.gz")):
                    file.unlink()
            row[place] = round(median(times), 2)
        row["round_trips"] = round((row["far"] - row["near"]) * 1000 / ROUND_TRIP_MS)
        self.ctx.say(f"  {row}")
        return row

    def by_hand(self, job: ByHand) -> Row:
        """Return the median time of a job in each place, after one run that fills kubectl's caches."""

        def seconds(kubeconfig: Path) -> float:
            began = time.monotonic()
            job(kubeconfig)
            return time.monotonic() - began

        return {
            f"by_hand_{place}": round(median([seconds(it) for _ in range(_RUNS + 1)][1:]), 2)
            for place, it in self.places.items()
        }

    def kubectl(self, kubeconfig: Path, *words: str) -> subprocess.Popen[str]:
        cache = f"--cache-dir={self.ctx.workdir / 'kubectl'}"
        command = ["kubectl", f"--kubeconfig={kubeconfig}", cache, "-n", self.cluster.namespace, *words]
        return subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)

    def look(self, kubeconfig: Path) -> None:
        """List the StatefulSet and its pods, and then ask all servers at once."""
        _finish([self.kubectl(kubeconfig, "get", "statefulset,pods")])
        names = [f"{self.cluster.name}-{it}" for it in range(self.cluster.shape.replicas)]
        status = ("--", "bao", "status", "-tls-skip-verify")
        _finish([self.kubectl(kubeconfig, "exec", it, "-c", "openbao", *status) for it in names])

    def save(self, leader: str, token: str, kubeconfig: Path) -> None:
        """Save a snapshot through `kubectl port-forward`."""
        with self.kubectl(kubeconfig, "port-forward", f"pod/{leader}", ":8200") as forward:
            try:
                port = re.findall(r":(\d+) ->", next(iter(forward.stdout or ())))[0]
                login = {**os.environ, "BAO_ADDR": f"http://127.0.0.1:{port}", "BAO_TOKEN": token}
                words = ["./bao", "operator", "raft", "snapshot", "save", "by-hand.snap"]
                subprocess.run(words, cwd=self.ctx.workdir, env=login, check=True)
            finally:
                forward.kill()

    def reads(self) -> list[Row]:
        """Time the commands that change nothing."""
        look = self.by_hand(self.look)
        # Otherwise, the first idle run would have the daily trial.
        idle = ("upgrade rolling", "--unattended", "--no-trial", "--allow-downtime")
        rows = [
            self.timed("status", "status"),
            self.timed("preflight", "preflight", "--no-trial"),
            self.timed("idle run", *idle),
            self.timed("support-bundle", "support-bundle"),
        ]
        return [it | look for it in rows]


def _finish(processes: Sequence[subprocess.Popen[str]]) -> None:
    for process in processes:
        output = process.communicate()[0]
        check(process.returncode == 0, f"{process.args!r} has failed: {output}")


@contextlib.contextmanager
def _bench(ctx: Context, cluster: OpenBaoCluster) -> Iterator[_Bench]:
    near = ctx.stack.kubeconfig_for(PLAIN_ADMIN, ())
    with slow_link(ctx.stack, near, ROUND_TRIP_MS) as (_, far):
        yield _Bench(ctx, cluster, {"near": near, "far": far})


def reads(ctx: Context, **values: Any) -> Entry:
    """The commands that change nothing, on a chart cluster with these values, or else on an operator's."""
    cluster = installed(ctx, **values) if values else built(ctx, FROM)[0]
    with _bench(ctx, cluster) as bench:
        return entry(FROM, FROM, replicas=cluster.shape.replicas, exit_code=0, distance=bench.reads())


def restart(ctx: Context) -> Entry:
    """Three servers are restarted."""
    with _bench(ctx, installed(ctx)) as bench:
        row = bench.timed("restart", "upgrade rolling", "--restart", "--yes", runs=1)
    return entry(FROM, FROM, exit_code=0, distance=[row])


def snapshots(ctx: Context) -> Entry:
    """Snapshots of 2 MB, 200 MB and 2 GB are saved."""
    cluster, rows = installed(ctx, replicas=1), []
    images.extract_bao(FROM, ctx.workdir / "bao")
    with _bench(ctx, cluster) as bench:
        for added, total in ((2, 2), (198, 200), (1800, 2000)):
            Case(ctx, cluster).fill(added)
            by_hand = bench.by_hand(partial(bench.save, cluster.leader(), cluster.token()))
            rows.append(bench.timed(f"snapshot save, {total} MB", "snapshot save", "baoctl.snap") | by_hand)
    (ctx.workdir / "bao").unlink()
    return entry(FROM, FROM, replicas=1, exit_code=0, distance=rows)


def fleet(ctx: Context, size: int) -> Entry:
    """A fleet of chart clusters with one server each is listed, checked and found up to date."""
    # On two CPUs, the default readiness probes of 30 servers time out.
    values: dict[str, Any] = {"replicas": 1, "tls": False, "http_readiness": True}
    first = installed(ctx, **values)
    # The chart names its ClusterRoleBinding after the cluster, so no two can have the same name.
    names = [f"{ctx.name}-{it}" for it in range(1, size)]
    with ThreadPoolExecutor(4) as pool:
        others = pool.map(lambda it: build_chart(ctx.stack, name=it, namespace=it, version=FROM, **values), names)
        clusters = [first, *others]
    members = []
    for cluster in clusters:
        token = ctx.workdir / f"{cluster.namespace}.token"
        token.touch(mode=0o600)
        token.write_text(cluster.token())
        login = {"tokenFile": token.name, "allowPlainHttp": True}
        members.append({"namespace": cluster.namespace, "name": cluster.name, "access": login})
    waves = [{"name": "all", "waivers": ["allowDowntime"], "clusters": members}]
    document = {"apiVersion": "baoctl.openbao.org/v1", "kind": "Fleet", "name": "all", "to": FROM, "waves": waves}
    (ctx.workdir / "fleet.yaml").write_text(json.dumps(document))
    with _bench(ctx, first) as bench:

        def listing(kubeconfig: Path) -> None:
            _finish([bench.kubectl(kubeconfig, "get", "statefulset,pods", "-A")])

        def look(kubeconfig: Path) -> None:
            listing(kubeconfig)
            pods = [("-n", it.namespace, f"{it.name}-0") for it in clusters]
            _finish([bench.kubectl(kubeconfig, "exec", *it, "--", "bao", "status") for it in pods])

        by_hand = bench.by_hand(look)
        rows = [
            bench.timed_line("status -A", ["status", "-A"]) | bench.by_hand(listing),
            bench.timed_line("fleet plan", ["fleet", "plan", "fleet.yaml"]) | by_hand,
            bench.timed_line("idle fleet upgrade", ["fleet", "upgrade", "fleet.yaml", "--yes"]) | by_hand,
        ]
    for token in ctx.workdir.glob("*.token"):
        token.unlink()
    for cluster in clusters[1:]:
        cluster.delete()
    return entry(FROM, FROM, replicas=1, exit_code=0, distance=rows)


def resumed(ctx: Context) -> Entry:
    """A blue/green run is killed while green syncs, and resumed. The time is that until its first action."""
    cluster, _ = built(ctx, *PATCH, make=build_operated, namespace=ctx.name, blue_green=True)
    on = ("-n", cluster.namespace, "--as-operator", "--yes")
    Baoctl(ctx, "upgrade", "bluegreen", *on, "--to", PATCH[1], kill_at=entered("syncing")).killed()
    run = Baoctl(ctx, "resume", *on).finish()
    lease = next(it for it in run.events if it.type == "leaseAcquired")
    action = next(it for it in run.events if it.type == "actionStarted")
    rows = [
        {"name": f"resume, until {name}", "near": round(event.seen - run.began, 2)}
        for name, event in (("it has the Lease", lease), ("it acts", action))
    ]
    return entry(*PATCH, exit_code=0, distance=rows)


def table(entries: Sequence[Entry]) -> Iterator[str]:
    """Yield the lines of a Markdown table with the figures of these scenarios, if one has any."""
    rows = [(it["name"], row) for it in entries for row in it.get("distance", ())]
    if rows:
        yield "| Scenario | Command | Near | Far | By hand | By hand, far | Ratio | Requests | Chain | Memory |"
        yield "|" + " --- |" * 10
    for scenario, row in rows:
        times = [f"{row[it]} s" if it in row else "" for it in ("near", "far", "by_hand_near", "by_hand_far")]
        ratio = f"{row['far'] / row['by_hand_far']:.1f}" if "by_hand_far" in row else ""
        memory = f"{row['peak_rss_kib'] >> 10} MiB" if "peak_rss_kib" in row else ""
        cells = [scenario, row["name"], *times, ratio, row.get("requests", ""), row.get("round_trips", ""), memory]
        yield f"| {' | '.join(map(str, cells))} |"


SCENARIOS = [
    Scenario(
        f"distance-{name}",
        Stage.BENCH,
        f"{summary}, near and {ROUND_TRIP_MS} ms away",
        body,
        alone=True,
        operator=Operator.RELEASE if body is resumed else None,
    )
    for name, summary, body in (
        ("three", "three servers", partial(reads, replicas=3)),
        ("one-tls", "one server with TLS", partial(reads, replicas=1, tls=True)),
        ("five-tls", "five servers with TLS", partial(reads, replicas=5, tls=True)),
        ("operator", "an operator's cluster", reads),
        ("restart", "a restart of three servers", restart),
        ("snapshots", "snapshots", snapshots),
        ("fleet-3", "a fleet of 3", partial(fleet, size=3)),
        ("fleet-30", "a fleet of 30", partial(fleet, size=30)),
        ("resume", "a killed blue/green run", resumed),
    )
]
