"""The servers' CA is rotated during an upgrade. Each server gets its new certificate when it restarts."""

import ssl
import time

from fixture import pki
from fixture.chart import ChartCluster
from stack.scenarios_run import Context

from .base import ON, Baoctl, Scenario, Stage, check, entry
from .chart import ca_file, token
from .chart_case import FROM, TO, Entry, check_secret, pending
from .events import on


def _new_certificates(cluster: ChartCluster) -> dict[str, str]:
    """Return the content of a listener Secret with a new CA, which the fixture then also trusts."""
    shape = cluster.shape
    hosts = [f"*.{shape.service}", f"*.{shape.domain}", f"*.{shape.domain}.cluster.local", "127.0.0.1"]
    pems = pki.authority_and_servers("rotated", tls=hosts)
    context: ssl.SSLContext = cluster._tls
    context.load_verify_locations(cadata=pems["ca.crt"])
    return {file: pems[file] for file in ("ca.crt", "tls.crt", "tls.key")}


def _store(cluster: ChartCluster, certificates: dict[str, str]) -> None:
    cluster.patch("secrets", f"{cluster.name}-tls", {"stringData": certificates})


def _check_upgraded(cluster: ChartCluster) -> None:
    check(set(cluster.versions().values()) == {TO}, f"the servers run {cluster.versions()}")
    check_secret(cluster)


def secret(ctx: Context) -> Entry:
    """The listener's Secret, which provides baoctl's CA, changes after the first pod is replaced."""
    cluster = pending(ctx, tls=True)
    certificates = _new_certificates(cluster)
    run = Baoctl(ctx, "upgrade", "rolling", *ON, "--yes", environment=token(cluster))
    run.until(on("podDone"))
    _store(cluster, certificates)
    run.finish(seconds=180)
    check("the CA in Secret prod-tls has changed" in run.stderr + run.stdout, f"no rotation: {run.stderr}")
    _check_upgraded(cluster)
    return entry(FROM, TO, [run])


def outdated_file(ctx: Context) -> Entry:
    """The Secret has the new CA, but --ca-cert does not. The run halts, and resumes with the updated file."""
    cluster = pending(ctx, tls=True)
    certificates = _new_certificates(cluster)
    _store(cluster, certificates)
    file = ca_file(ctx, cluster)
    flags = (*ON, "--yes", "--ca-cert", file)
    began = time.monotonic()
    run = Baoctl(ctx, "upgrade", "rolling", *flags, environment=token(cluster)).finish(expect=5, seconds=200)
    ctx.say(f"the run halted after {time.monotonic() - began:.0f} s")
    halt = run.result["halt"]
    check("the current CA in --ca-cert does not verify it" in halt["message"], f"it halted for {halt}")
    check("--start-timeout" not in str(halt), f"it suggests waiting: {halt}")

    file.write_text(cluster.ca + certificates["ca.crt"])
    resumed = Baoctl(ctx, "resume", *flags, environment=token(cluster)).finish()
    _check_upgraded(cluster)
    return entry(FROM, TO, [run, resumed])


SCENARIOS = [
    Scenario("ca-rotation-secret", Stage.UNHEALTHY, "the CA in the listener's Secret is rotated during a run", secret),
    Scenario("ca-rotation-outdated-file", Stage.UNHEALTHY, "the CA is rotated, but --ca-cert is not", outdated_file),
]
