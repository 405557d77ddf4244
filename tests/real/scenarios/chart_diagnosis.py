"""Chart releases that baoctl cannot use as requested, and for which it must report the real reason."""

import re

from stack.scenarios_run import Context

from .base import Scenario, Stage, check, entry, image_of
from .chart import run_on
from .chart_case import FROM, TO, Entry, check_secret, installed
from .rest import pod_uids

# The labels with which baoctl's text output marks a degraded or unavailable cluster.
_OUTAGE = re.compile(r"\b(AT RISK|DOWN)\b")
# Every exit code except those of a usage error and a panic.
_ANSWERED = tuple(code for code in range(100) if code != 2)


def standalone(ctx: Context) -> Entry:
    """The chart's default is one healthy server without Raft."""
    cluster = installed(ctx, standalone=True, replicas=1, shamir=True)
    cluster.helm_upgrade(image_of(TO))
    pods = pod_uids(cluster)
    status = run_on(ctx, cluster, "status", output="human").finish(expect=_ANSWERED, seconds=60)
    upgrade = run_on(ctx, cluster, "upgrade", "rolling", "--yes", output="human").finish(expect=3, seconds=60)
    for run in (status, upgrade):
        output = run.stdout + run.stderr
        check(not _OUTAGE.search(output), f"{run.name} reports an outage: {output}")
        # Check IDs such as raft.quorum are not an explanation.
        check(re.search(r"\braft\b(?!\.\w)", output, re.IGNORECASE), f"{run.name} does not mention Raft: {output}")
    check(pod_uids(cluster) == pods, "the pod was replaced")
    check_secret(cluster)
    return entry(FROM, FROM, [status, upgrade], replicas=1)


SCENARIOS = [
    Scenario("chart-standalone", Stage.CHART, "the chart's default mode has no Raft", standalone, needs_chart=True),
]
