"""Steps shared by the scenarios that install the chart with particular values."""

from collections.abc import Mapping, Sequence
from typing import Any

from fixture.chart import ChartCluster, build_chart
from stack.scenarios_run import Context

from .base import ON, PLAIN_ADMIN, Audit, Baoctl, built, check, entry, image_of
from .chart import access, served, token
from .rest import pod_uids
from .restarted import renewed

Entry = dict[str, Any]

FROM, TO = "2.6.1", "2.6.2"
_SECRET_PATH = "kv/data/before-upgrade"
_SECRET = {"value": "written before the upgrade"}


def installed(ctx: Context, version: str = FROM, to: str = TO, **values: Any) -> ChartCluster:
    """Install a release without TLS, which is the chart's default, and store one secret in it."""
    cluster, _ = built(ctx, version, to, **{"make": build_chart, "tls": False, **values})
    cluster.admin("POST", _SECRET_PATH, {"data": _SECRET})
    return cluster


def pending(ctx: Context, **values: Any) -> ChartCluster:
    """Install a release of FROM, then change only its image to TO."""
    cluster = installed(ctx, **values)
    cluster.helm_upgrade(image_of(TO))
    return cluster


def check_secret(cluster: ChartCluster) -> None:
    """Check that the secret that `installed` stored is still readable."""
    stored = cluster.admin("GET", _SECRET_PATH).data["data"]
    check(stored == _SECRET, f"the secret is now {stored}")


def verdicts(run: Baoctl, check_id: str) -> set[str]:
    """Return the verdicts of one preflight check."""
    return {finding["verdict"] for finding in run.result.get("findings") or () if finding["id"] == check_id}


def refused(
    ctx: Context,
    cluster: ChartCluster,
    *flags: str,
    failing: str | None = None,
    environment: Mapping[str, str] | None = None,
) -> Baoctl:
    """Check that an upgrade exits 3, changes nothing and, if `failing` is given, fails that check."""
    pods, audit = pod_uids(cluster), Audit(ctx.stack, PLAIN_ADMIN)
    arguments = ("upgrade", "rolling", *ON, "--yes", *access(ctx, cluster), *flags)
    run = Baoctl(ctx, *arguments, environment=token(cluster) if environment is None else environment)
    run.finish(expect=3, seconds=60)
    if failing:
        check("fail" in verdicts(run, failing), f"{failing} did not fail: {run.result['error']}")
    check(not (changes := audit.changes()), f"the refused upgrade wrote: {changes}")
    check(pod_uids(cluster) == pods, "the refused upgrade replaced a pod")
    check_secret(cluster)
    return run


def upgrades(
    ctx: Context,
    cluster: ChartCluster,
    *flags: object,
    environment: Mapping[str, str] | None = None,
    earlier: Sequence[Baoctl] = (),
) -> Entry:
    """Check that an upgrade under write load exits 0, replaces every pod with TO, and loses no data."""
    pods = pod_uids(cluster)
    variables = {**token(cluster), **(environment or {})}
    with served(ctx, cluster, TO) as beside:
        run = Baoctl(ctx, "upgrade", "rolling", *ON, "--yes", *flags, environment=variables).finish()
    renewed(pods, cluster)
    cluster.wait()
    check_secret(cluster)
    return entry(cluster.shape.version, TO, [*earlier, run], beside, replicas=cluster.values.replicas)
