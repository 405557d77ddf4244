"""The Job of --step-down-via job: its permissions, and an image that it cannot pull."""

import signal
from typing import Any

from fixture.cluster import OpenBaoCluster
from fixture.shape import EXECUTOR
from fixture.waiting import until
from stack.scenarios_run import Context

from .base import Baoctl, Scenario, Stage, built, check, entry, resume, upgrade, watched
from .chart_case import Entry
from .events import on, started
from .printed_role import printed_role
from .typed import advised, type_in

_FROM, _TO = "2.6.2", "2.7.2"
_IMAGE = "localhost/executor:missing"


def _jobs(cluster: OpenBaoCluster) -> list[dict[str, Any]]:
    return list(cluster.api.get(cluster.shape.path("jobs"))["items"])


def _job_pods(cluster: OpenBaoCluster) -> list[dict[str, Any]]:
    pods = cluster.api.get(cluster.shape.path("pods"))["items"]
    return [pod for pod in pods if "job-name" in pod["metadata"]["labels"]]


def _waiting_for_job(ctx: Context, cluster: OpenBaoCluster) -> Baoctl:
    run: Baoctl = upgrade(ctx, _TO, "--step-down-via", "job")
    run.until(started("stepDown"))
    until(lambda: _job_pods(cluster), 30, "the Job has a pod")
    return run


def halts(ctx: Context) -> Entry:
    cluster, _ = built(ctx, _FROM, _TO, upgrade_spec={"image": _IMAGE})
    with watched(ctx, cluster, _TO) as beside:
        run = _waiting_for_job(ctx, cluster)
        run.signal(signal.SIGINT)
        run.until(on("stopping"), 30)
        halt = run.finish(expect=5, seconds=150).result["halt"]
        check((halt["reason"], halt.get("cause")) == ("StepDownFailed", "StepDownJob"), f"another halt: {halt}")
        check(_IMAGE in halt["message"], f"the halt does not name the image: {halt}")
        check("cannot write" not in run.stdout, "baoctl reported an outage")
        check(not _jobs(cluster), "the Job still exists")
        resumed = type_in(ctx, run, "resume --step-down-via direct").finish()
    return entry(_FROM, _TO, [run, resumed], beside)


def _set_image(cluster: OpenBaoCluster, image: str) -> None:
    change = {"spec": {"upgrade": {"image": image}}}
    cluster.patch("openbaoclusters", cluster.name, change, "kubectl-client-side-apply")


def resumes_after_fix(ctx: Context) -> Entry:
    cluster, _ = built(ctx, _FROM, (_TO, EXECUTOR), upgrade_spec={"image": EXECUTOR})
    with watched(ctx, cluster, _TO) as beside:
        _set_image(cluster, _IMAGE)
        run = _waiting_for_job(ctx, cluster).finish(expect=5, seconds=150)
        check("job" in advised(run, "resume"), f"the printed command omits the Job: {advised(run, 'resume')}")
        _set_image(cluster, EXECUTOR)
        resumed = type_in(ctx, run, "resume").finish()
    return entry(_FROM, _TO, [run, resumed], beside)


def expires(ctx: Context) -> Entry:
    cluster, _ = built(ctx, _FROM, _TO, upgrade_spec={"image": _IMAGE})
    with watched(ctx, cluster, _TO) as beside:
        run = _waiting_for_job(ctx, cluster)
        run.kill()
        until(lambda: not _job_pods(cluster), 150, "Kubernetes deletes the Job's pod", every=2)
        resumed = resume(ctx).finish()
        (job,) = _jobs(cluster)
        reasons = {it["reason"] for it in job["status"]["conditions"] if it["type"] == "Failed"}
        check(reasons == {"DeadlineExceeded"}, f"the Job has not expired: {job['status']}")
        # Kubernetes keeps a finished Job for an hour.
        cluster.api.delete(
            f"{cluster.shape.path('jobs')}/{job['metadata']['name']}", {"propagationPolicy": "Background"}
        )
    return entry(_FROM, _TO, [run, resumed], beside)


def with_printed_role(ctx: Context) -> Entry:
    cluster, _ = built(ctx, _FROM, (_TO, EXECUTOR), upgrade_spec={"image": EXECUTOR})
    via_job = ("--step-down-via", "job")
    with printed_role(ctx, *via_job) as kubeconfig, watched(ctx, cluster, _TO) as beside:
        run = upgrade(ctx, _TO, *via_job, kubeconfig=kubeconfig)
        run.until(started("stepDown"))
        until(lambda: _jobs(cluster), 30, "the Job exists")
        run.finish()
    return entry(_FROM, _TO, [run], beside)


SCENARIOS = [
    Scenario("step-down-job-role", Stage.PATHS, "the printed Role permits a step-down Job", with_printed_role),
    Scenario(
        "step-down-job-stuck", Stage.REAL, "a step-down Job that cannot start halts the run and is deleted", halts
    ),
    Scenario(
        "step-down-job-fixed", Stage.REAL, "the printed resume works after the image is corrected", resumes_after_fix
    ),
    Scenario("step-down-job-killed", Stage.REAL, "a step-down Job expires after baoctl is killed", expires),
]
