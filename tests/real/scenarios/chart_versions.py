"""Upgrades between OpenBao versions that the other scenarios do not use."""

from collections.abc import Sequence
from itertools import pairwise

from stack import servers, wheels
from stack.errors import NotAvailable
from stack.scenarios_run import Context

from .base import ON, Baoctl, Scenario, Stage, entry, image_of
from .chart import served, token
from .chart_case import Entry, check_secret, installed
from .rest import pod_uids
from .restarted import renewed

_IRREVERSIBLE = (2, 7, 0)


def _numbers(version: str) -> tuple[int, ...]:
    return tuple(map(int, version.split(".")))


def _through(ctx: Context, versions: Sequence[str]) -> Entry:
    """Upgrade one cluster under write load from each version to the next."""
    cluster = installed(ctx, versions[0], versions[1])
    runs = []
    for old, new in pairwise(versions):
        ctx.say(f"  upgrading from {old} to {new}")
        ctx.stack.ensure_images(image_of(new))
        cluster.helm_upgrade(image_of(new))
        pods = pod_uids(cluster)
        flags = ["--yes", "--allow-plain-http"]
        if _numbers(old) < _IRREVERSIBLE <= _numbers(new):
            flags += ["--accept-one-way", "--snapshot", str(ctx.workdir / f"{old}.snap")]
        with served(ctx, cluster, new) as beside:
            runs.append(Baoctl(ctx, "upgrade", "rolling", *ON, *flags, environment=token(cluster)).finish())
        renewed(pods, cluster)
        cluster.wait()
        check_secret(cluster)
        result: Entry = entry(versions[0], new, runs, beside)
        if result.get("lost"):
            break
    return result


def within_2_7(ctx: Context) -> Entry:
    """Upgrades within 2.7 are reversible, so they need no waiver and no snapshot."""
    return _through(ctx, ["2.7.0", "2.7.1", "2.7.2"])


def given_servers(ctx: Context) -> Entry:
    """Upgrade through the versions of --servers and the newest pinned one, in ascending order."""
    versions = sorted({*servers.given(), max(wheels.pins(), key=_numbers)}, key=_numbers)
    if len(versions) < 2:
        raise NotAvailable("another version of OpenBao is required; pass --servers DIR")
    return _through(ctx, versions)


SCENARIOS = [
    Scenario("chart-within-2.7", Stage.REAL, "2.7.0 to 2.7.1 to 2.7.2, without a waiver", within_2_7),
    Scenario("chart-given-servers", Stage.CHART, "upgrades through the versions of --servers", given_servers),
]
