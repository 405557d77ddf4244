"""`baoctl support-bundle` on real clusters."""

import json
import tarfile

from fixture.cluster import OpenBaoCluster
from stack.scenarios_run import Context

from .base import ON, Baoctl, Scenario, Stage, built, check, entry
from .chart import access, token
from .chart_case import TO, Entry, installed

_PLANTED = "planted-credential-0123"


def _collect(
    ctx: Context, cluster: OpenBaoCluster, name: str, *flags: object, environment: dict[str, str] | None = None
) -> tuple[Baoctl, dict[str, str]]:
    """Collect a bundle, check that it contains no credential, and return its files."""
    path = ctx.workdir / f"{name}.tar.gz"
    run = Baoctl(ctx, "support-bundle", *ON, "--file", path, *flags, environment=environment or {}, output="json")
    run.finish(seconds=120)
    with tarfile.open(path) as archive:
        opened = {member.name.split("/", 1)[1]: archive.extractfile(member) for member in archive}
        files = {name: file.read().decode() for name, file in opened.items() if file}
    secrets = [line for text in (*cluster.secrets(), _PLANTED) if text for line in text.splitlines() if len(line) > 20]
    leaked = [name for name, text in files.items() if any(secret in text for secret in secrets)]
    check(not leaked, f"credentials were found in {leaked}")
    return run, files


def _check_healthy(cluster: OpenBaoCluster, files: dict[str, str]) -> None:
    for server in cluster.nodes():
        view = json.loads(files[f"raft/{server.name}.json"])
        check(view["leader"]["known"]["appliedIndex"] > 0, f"{server.name} has no Raft index: {view}")
        check("storage.raft" in files[f"logs/servers/{server.name}/openbao.log"], f"{server.name} has no Raft log")
    check(json.loads(files["preflight.json"])["findings"], "preflight has no findings")
    for resource in ("statefulsets", "pods", "configmaps", "services", "persistentvolumeclaims", "events"):
        check(json.loads(files[f"objects/{resource}.json"]), f"the bundle has no {resource}")


def of_operator_cluster(ctx: Context) -> Entry:
    """An operator's cluster at rest."""
    cluster, _ = built(ctx, TO)
    cluster.patch("openbaoclusters", cluster.name, {"metadata": {"annotations": {"example.com/note": _PLANTED}}})
    run, files = _collect(ctx, cluster, "healthy")
    _check_healthy(cluster, files)
    return entry(TO, TO, [run])


def of_chart_cluster(ctx: Context) -> Entry:
    """A chart cluster while it is healthy, and after it has lost its quorum."""
    cluster = installed(ctx, TO, extra_config=f'telemetry {{\n  circonus_check_tags = "{_PLANTED}"\n}}\n')
    flags, environment = access(ctx, cluster), token(cluster)
    first, files = _collect(ctx, cluster, "healthy", *flags, environment=environment)
    _check_healthy(cluster, files)
    check("circonus_check_tags" in files["objects/configmaps.json"], "the planted setting is not listed")

    pods = [server.name for server in cluster.nodes()]
    cluster.patch("statefulsets", cluster.name, {"spec": {"replicas": 1}})
    cluster.until_gone(pods[1:])
    second, files = _collect(ctx, cluster, "down", *flags, environment=environment)
    check(f"raft/{pods[0]}.json" in files, f"the remaining server is missing: {second.result['missing']}")
    check(pods[2] in files["objects/events.json"], "the events of a deleted pod are missing")
    return entry(TO, TO, [first, second])


SCENARIOS = [
    Scenario("support-bundle", Stage.ROLLING, "a support bundle of an operator's cluster", of_operator_cluster),
    Scenario("chart-support-bundle", Stage.CHART, "a support bundle with and without a quorum", of_chart_cluster),
]
