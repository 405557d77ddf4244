"""Owns clusters of the plain Helm chart: a StatefulSet that nobody operates, after `helm upgrade`."""

import contextlib

from fixture import build_chart

from .base import NAMESPACE, ON, PLAIN_ADMIN, Audit, Baoctl, Beside, Scenario, Stage, built, check, entry, image_of
from .events import done
from .kubernetes_auth import login_flags
from .rest import lease_holder, pod_uids

# The Helm chart guide's command uses this name.
_CA = "ca.pem"
_RUN = "baoctl.openbao.org/run"


def upgraded(ctx, frm, to, leader=None, **values):
    """A cluster of `frm` whose template `helm upgrade` has just changed to `to`."""
    cluster, _ = built(ctx, frm, to, leader=leader, make=build_chart, **values)
    cluster.helm_upgrade(image_of(to))
    return cluster


def run_on(ctx, cluster, *words, **how):
    """Start baoctl with what a cluster of the chart needs: the CA, and a token."""
    return Baoctl(ctx, *words, *ON, *access(ctx, cluster), environment=token(cluster), **how)


def access(ctx, cluster):
    """The flags by which its servers are reached; the CA is in the scenario's folder then."""
    if not cluster.values.tls:
        return ("--allow-plain-http",)
    return "--ca-cert", ca_file(ctx, cluster)


def ca_file(ctx, cluster):
    """Write the cluster's CA certificate to the scenario's directory, and return its path."""
    (ctx.workdir / _CA).write_text(cluster.ca)
    return ctx.workdir / _CA


def token(cluster):
    """The environment that has the administrator's token."""
    return {"BAO_TOKEN": cluster.token()}


@contextlib.contextmanager
def served(ctx, cluster, to, led_early=False):
    """Writer and watch over leaders beside the block; then all run `to`, and nothing is lost or left."""
    beside = Beside(cluster, operator=False)
    beside.led_early, beside.audit = led_early, Audit(ctx.stack, PLAIN_ADMIN)
    with beside:
        yield beside
        versions = cluster.versions()
        check(set(versions.values()) == {to}, f"the servers say {versions}")
    check(not (problems := beside.problems()), "; ".join(problems))
    writers = {one["manager"] for one in cluster.object("statefulsets", cluster.name)["metadata"]["managedFields"]}
    check("baoctl" not in writers, f"the StatefulSet was written by {writers}")
    lease = cluster.api.get(f"/apis/coordination.k8s.io/v1/namespaces/{NAMESPACE}/leases/baoctl-{cluster.name}")
    check(_RUN not in lease["metadata"].get("annotations", {}), "the record of the run is left")
    check(lease_holder(cluster) is None, f"the lease is held by {lease_holder(cluster)}")


def rolled(ctx, kill_at=None):
    """Every pod is brought to the template, the leader last, and nothing of it is written."""
    frm, to = "2.6.2", "2.7.2"
    cluster = upgraded(ctx, frm, to, leader=1)
    before = pod_uids(cluster)
    typed = ("upgrade", "rolling", "-n", NAMESPACE, "--to", to, "--accept-one-way", "--snapshot", "prod.snap", "--yes",
             *login_flags(ctx, cluster))
    runs = []
    with served(ctx, cluster, to) as beside:
        runs.append(Baoctl(ctx, *typed, kill_at=kill_at))
        if kill_at:
            runs[-1].killed()
            runs.append(run_on(ctx, cluster, "resume", "--yes"))
        # The new leader cannot renew the token, and client writes would hide that.
        runs[-1].until(done("release", "prod-1"), seconds=300)
        beside.stop_writes()
        runs[-1].finish(seconds=120)
        again = run_on(ctx, cluster, "upgrade", "rolling", "--yes").finish()
    check("already" in (again.result["message"] or ""), f"a second run says {again.result['message']}")
    now = pod_uids(cluster)
    check(not set(now.values()) & set(before.values()), f"pods that were not replaced: {now}")
    return entry(frm, to, [*runs, again], beside)


def away(ctx):
    """Every pod is new, and one is away: this is not done before that one serves."""
    version = "2.6.2"
    cluster, _ = built(ctx, version, leader=1, make=build_chart)
    # The cordon keeps the pod away for as long as baoctl runs.
    cluster.cordon(True)
    try:
        cluster.delete_pod(2)
        refused = run_on(ctx, cluster, "upgrade", "rolling", "--yes").finish(expect=3)
    finally:
        cluster.cordon(False)
    check(f"{cluster.name}-2" in str(refused.result["error"]), f"the refusal is {refused.result['error']}")
    cluster.wait()
    run = run_on(ctx, cluster, "upgrade", "rolling", "--yes").finish()
    check("already" in (run.result["message"] or ""), f"once it serves: {run.result['message']}")
    return entry(version, version, [refused, run])


SCENARIOS = [
    Scenario("chart-rolling", Stage.REAL, "a cluster of the plain Helm chart, after `helm upgrade`", rolled),
    Scenario("chart-killed", Stage.CHART, "the same, killed once a pod was let go, and resumed",
             lambda ctx: rolled(ctx, kill_at=done("release", "prod-2"))),
    Scenario("chart-pod-away", Stage.CHART, "every pod is new and one is away: that is not called done", away)]
