"""Healthy chart clusters with non-default values, which baoctl must upgrade."""

import shlex

from stack.scenarios_run import Context

from .base import NAME, Scenario, Stage, check, entry, image_of
from .chart import ca_file, run_on
from .chart_case import FROM, TO, Entry, installed, pending, refused, upgrades
from .chart_disturbed import roll, stopped

_PLAIN = "--allow-plain-http"


def shared_api_addr(ctx: Context) -> Entry:
    """All servers advertise the same API address."""
    cluster = pending(ctx, api_addr=f"http://{NAME}-active:8200")
    status = run_on(ctx, cluster, "status", output="json").finish(seconds=60)
    health = status.result["health"]
    check(health["leader"] == cluster.leader(), f"{cluster.leader()} is the leader, but status reports {health}")
    return upgrades(ctx, cluster, _PLAIN, earlier=[status])


def smoke_test(ctx: Context) -> Entry:
    """A failing --verify command halts the run after the first pod, and a passing one lets it finish."""
    cluster = pending(ctx)
    phases = ctx.workdir / "phases"
    record = f'echo "$BAOCTL_PHASE $BAOCTL_VERSION" >> {shlex.quote(str(phases))}'
    first = roll(ctx, cluster, "--verify", f'{record}; echo "login failed"; test "$BAOCTL_PHASE" = start')
    stopped(first, "VerifyFailed")
    check("login failed" in str(first.result["halt"]["evidence"]), f"the output is missing: {first.result['halt']}")
    last = run_on(ctx, cluster, "resume", "--yes", "--verify", record).finish()
    seen = phases.read_text().splitlines()
    check(seen == [f"start {FROM}", *[f"after-pod {TO}"] * 4, f"end {TO}"], f"the phases were {seen}")
    return entry(FROM, TO, [first, last])


def two_replicas(ctx: Context) -> Entry:
    """With fewer than three replicas, the chart's disruption budget never allows an eviction."""
    cluster = pending(ctx, replicas=2)
    budget = cluster.object("poddisruptionbudgets", cluster.name)
    check(budget["spec"]["maxUnavailable"] == 0, f"the budget allows a disruption: {budget['spec']}")
    result = upgrades(ctx, cluster, _PLAIN, "--allow-downtime", earlier=[refused(ctx, cluster)])
    after = cluster.object("poddisruptionbudgets", cluster.name)
    unchanged = after and all(after["metadata"][key] == budget["metadata"][key] for key in ("uid", "generation"))
    check(unchanged, f"the budget was changed or deleted: {after}")
    return result


def no_standby_reads(ctx: Context) -> Entry:
    """Standbys serve no reads, so the upgrade requires a waiver."""
    check_id = "bao.standby-reads"
    cluster = pending(ctx, extra_config="disable_standby_reads = true\n")
    first = refused(ctx, cluster, failing=check_id)
    return upgrades(ctx, cluster, _PLAIN, "--ignore-check", check_id, earlier=[first])


def tls_enabled(ctx: Context) -> Entry:
    """The running pods use plain HTTP, and the new template uses TLS."""
    cluster = installed(ctx, short_svc_name=False)
    cluster.helm_upgrade(image_of(TO), tls=True)
    return upgrades(ctx, cluster, _PLAIN, "--ca-cert", ca_file(ctx, cluster))


SCENARIOS = [
    Scenario("chart-verify", Stage.CHART, "a --verify command fails, then passes", smoke_test),
    Scenario("chart-shared-api-addr", Stage.CHART, "all servers advertise one API address", shared_api_addr),
    Scenario("chart-no-standby-reads", Stage.CHART, "standby reads disabled: requires a waiver", no_standby_reads),
    Scenario("chart-tls-enabled", Stage.CHART, "the upgrade switches from plain HTTP to TLS", tls_enabled),
    Scenario("chart-two-replicas", Stage.CHART, "two replicas: requires --allow-downtime", two_replicas),
]
