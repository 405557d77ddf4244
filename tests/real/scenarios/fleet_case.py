"""The three clusters of the fleet scenarios, their fleet file, and the checks that both scenarios share."""

import json
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from datetime import datetime
from pathlib import Path
from typing import Any

from fixture import OpenBaoCluster, OperatorStandIn, Writer, build_chart, use_schema
from fixture.api import Access, Api
from fixture.chart import ChartCluster
from fixture.waiting import until
from stack.scenarios_run import Context

from .base import Before, at_rest, built, check, entry, image_of
from .rest import lease_holder, pod_uids
from .restarted import renewed
from .secrecy import leaks
from .snapshots import members

FROM, TO = "2.6.1", "2.6.2"
FLEET = "test"
FIRST_WAVE, SECOND_WAVE = "canary", "production"
# Longer than the time from the last Ready pod to the end of an upgrade, so that a skipped soak is detected.
SOAK_SECONDS = 20
TOKEN_FILE, CA_FILE = "chart.token", "chart-ca.crt"
GENERATION = "since0.4"
_RUN = "baoctl.openbao.org/run"
# Nine servers and three writers at the default rate would saturate two cores.
_WRITE_PERIOD = 0.1


@dataclass
class Fleet:
    """One operator cluster in the first wave, and an operator cluster and a chart cluster in the second."""

    canary: OpenBaoCluster
    operated: OpenBaoCluster
    chart: ChartCluster
    writes: list[dict[str, Any]] = field(default_factory=list)

    @property
    def second_wave(self) -> list[OpenBaoCluster]:
        return [self.operated, self.chart]

    @property
    def clusters(self) -> list[OpenBaoCluster]:
        return [self.canary, *self.second_wave]

    def entry(self) -> dict[str, Any]:
        """Return the scenario's entry for the report."""
        totals = {key: sum(report[key] for report in self.writes) for key in ("acknowledged", "lost")}
        gap = max(report["longest_gap_ms"] for report in self.writes)
        return entry(FROM, TO, exit_code=0, longest_gap_ms=gap, **totals)


def build_fleet(ctx: Context) -> Fleet:
    """Build the clusters concurrently, label each with its wave, and run `helm upgrade` on the chart."""
    # The builders would race to do these.
    ctx.stack.ensure_images(image_of(FROM), image_of(TO))
    use_schema(ctx.stack, Api(Access.of(ctx.stack)), GENERATION)
    operated = {"shape": GENERATION, "read_replicas": 0}
    settings: dict[str, dict[str, Any]] = {"fleet-a": operated, "fleet-b": operated, "fleet-c": {"make": build_chart}}
    with ThreadPoolExecutor(len(settings)) as pool:
        fleet = Fleet(*pool.map(lambda name: built(ctx, FROM, namespace=name, **settings[name])[0], settings))
    fleet.chart.helm_upgrade(image_of(TO))
    for cluster in fleet.clusters:
        labels = {"stage": FIRST_WAVE if cluster is fleet.canary else SECOND_WAVE}
        plural = "statefulsets" if cluster is fleet.chart else "openbaoclusters"
        cluster.patch(plural, cluster.name, {"metadata": {"labels": labels}})
    (ctx.workdir / TOKEN_FILE).touch(mode=0o600)
    (ctx.workdir / TOKEN_FILE).write_text(fleet.chart.token())
    (ctx.workdir / CA_FILE).write_text(fleet.chart.ca)
    return fleet


def write_fleet_file(ctx: Context, fleet: Fleet, canary_image: str, **operator_access: object) -> Path:
    """Write the fleet file, and return its path."""
    canary = {"namespace": fleet.canary.namespace, "name": fleet.canary.name, "image": canary_image}
    operated = {"kind": "openbaocluster", "selector": f"stage={SECOND_WAVE}", "access": operator_access}
    chart = {
        "kind": "statefulset",
        "namespace": fleet.chart.namespace,
        "name": fleet.chart.name,
        "access": {"tokenFile": TOKEN_FILE, "caCert": CA_FILE},
    }
    waves = [
        {"name": FIRST_WAVE, "soak": f"{SOAK_SECONDS}s", "access": operator_access, "clusters": [canary]},
        {"name": SECOND_WAVE, "parallelism": 2, "clusters": [operated, chart]},
    ]
    document = {"apiVersion": "baoctl.openbao.org/v1", "kind": "Fleet", "name": FLEET, "to": TO, "waves": waves}
    path = ctx.workdir / "fleet.yaml"
    path.write_text(json.dumps(document, indent=2) + "\n")
    return path


@contextmanager
def upgraded_under_load(ctx: Context, fleet: Fleet) -> Iterator[None]:
    """Write to every cluster during the block, then check that all are idle on TO and lost nothing."""
    operated = [Before(cluster) for cluster in (fleet.canary, fleet.operated)]
    chart_pods = pod_uids(fleet.chart)
    with _output_on_failure(ctx), ExitStack() as running:
        operators = [running.enter_context(OperatorStandIn(before.cluster)) for before in operated]
        writers = [running.enter_context(Writer(cluster, _WRITE_PERIOD)) for cluster in fleet.clusters]
        until(lambda: all(operator.applies for operator in operators), 30, "the operator updates each status")
        yield
        for before in operated:
            at_rest(ctx, before, TO)
        _check_chart(ctx, fleet.chart, chart_pods)
    fleet.writes = [writer.report for writer in writers]
    for cluster, report in zip(fleet.clusters, fleet.writes, strict=False):
        check(report["acknowledged"], f"{cluster.namespace} acknowledged no write")
        check(not report["lost"], f"{cluster.namespace} lost these acknowledged writes: {report['lost_numbers']}")
    problems = [text for operator in operators for text in (*operator.conflicts, *operator.hazards)]
    check(not problems, f"the operator had conflicts or would have started an upgrade: {problems}")


@contextmanager
def untouched(clusters: list[OpenBaoCluster]) -> Iterator[None]:
    """Check that the block changes no pod, StatefulSet, OpenBaoCluster or Lease of these clusters."""
    before = _object_versions(clusters)
    yield
    changed = sorted({name for name, _ in before.items() ^ _object_versions(clusters).items()})
    check(not changed, f"these objects were changed: {changed}")


def check_soak(ctx: Context, fleet: Fleet) -> None:
    """Check that baoctl locked no cluster of the second wave until the first wave had soaked."""
    pods = [fleet.canary.object("pods", name) for name in fleet.canary.shape.pods()]
    conditions = [condition for pod in pods for condition in pod["status"]["conditions"]]
    ready = max(_seconds(condition["lastTransitionTime"]) for condition in conditions if condition["type"] == "Ready")
    for cluster in fleet.second_wave:
        waited = _seconds(_lease(cluster)["metadata"]["creationTimestamp"]) - ready
        message = f"{cluster.namespace} started {waited:g} s after the first wave was Ready"
        check(waited >= SOAK_SECONDS, f"{message}, but the soak is {SOAK_SECONDS} s")
        ctx.say(f"  {message}")


def check_snapshots(fleet: Fleet, directory: Path) -> list[Path]:
    """Check that the directory has exactly one Raft snapshot for each cluster, and return them in order."""
    files = sorted(directory.iterdir())
    owners = [file.name.rpartition("_")[0] for file in files]
    expected = [f"{cluster.namespace}_{cluster.name}" for cluster in fleet.clusters]
    check(owners == expected, f"expected one snapshot for each of {expected}, found {[file.name for file in files]}")
    for file in files:
        check("state.bin" in members(file), f"{file.name} is not a Raft snapshot")
    return files


def chart_run_id(chart: ChartCluster) -> str | None:
    """Return the ID of a chart cluster's unfinished run."""
    record = _lease(chart).get("metadata", {}).get("annotations", {}).get(_RUN)
    return json.loads(record)["id"] if record else None


def _check_chart(ctx: Context, chart: ChartCluster, pods_before: dict[str, str]) -> None:
    renewed(pods_before, chart)
    versions = chart.versions()
    check(versions == dict.fromkeys(pods_before, TO), f"the chart's servers run {versions}")
    check(not chart_run_id(chart) and not lease_holder(chart), f"the chart's run is unfinished: {_lease(chart)}")
    check(not (found := leaks(ctx, chart)), f"secrets were exposed: {found}")


def _lease(cluster: OpenBaoCluster) -> dict[str, Any]:
    path = f"/apis/coordination.k8s.io/v1/namespaces/{cluster.namespace}/leases/baoctl-{cluster.name}"
    return cluster.api.get(path) or {}


def _object_versions(clusters: list[OpenBaoCluster]) -> dict[str, str]:
    """Leave out the status, which changes whenever a readiness probe times out."""
    versions = {}
    for cluster in clusters:
        plurals = ("pods", "statefulsets", "openbaoclusters")
        objects = {plural: cluster.api.get(cluster.shape.path(plural))["items"] for plural in plurals}
        objects["leases"] = [lease] if (lease := _lease(cluster)) else []
        for plural, items in objects.items():
            for meta in (item["metadata"] for item in items):
                parts = [meta.get(key) for key in ("uid", "generation", "deletionTimestamp", "annotations")]
                versions[f"{cluster.namespace}/{plural}/{meta['name']}"] = json.dumps(parts)
    return versions


def _seconds(timestamp: str) -> float:
    return datetime.strptime(timestamp, "%Y-%m-%dT%H:%M:%S%z").timestamp()


@contextmanager
def _output_on_failure(ctx: Context) -> Iterator[None]:
    """If the block fails, print the end of each command's output and of each Job pod's log."""
    try:
        yield
    except Exception:
        for path in sorted([*ctx.workdir.glob("*.stdout"), *ctx.workdir.glob("*.stderr")]):
            if text := path.read_text(errors="replace").strip():
                ctx.say(f"--- {path.name}\n{text[-8000:]}")
        raise
