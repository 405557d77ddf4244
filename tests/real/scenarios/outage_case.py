"""Steps shared by the scenarios in which a pod restarts into a bad commit."""

import time
from typing import Any

from fixture.waiting import until

from .base import NAMESPACE, ON, Baoctl, check
from .chart_case import verdicts
from .everyday import Pipeline, check_applied
from .rest import pod_uids

BAD_AUDIT_DEVICE = 'audit "file" "log" { options { file_path = "/missing/audit.log" } }'
_PENDING_SECONDS = 15


def restart(pipeline: Pipeline, pod: str) -> None:
    """Delete a pod, and wait until its replacement exists."""
    pipeline.ctx.stack.kubectl("delete", "pod", "-n", NAMESPACE, pod)
    until(lambda: pod in pod_uids(pipeline.cluster), 30, f"{pod} is created")


def drain(pipeline: Pipeline, pod: str) -> None:
    """Restart a pod as a drain of its node does, so that its replacement is Pending at first."""
    pipeline.cluster.cordon(True)
    try:
        restart(pipeline, pod)
        time.sleep(_PENDING_SECONDS)
    finally:
        pipeline.cluster.cordon(False)


def assessment(pipeline: Pipeline) -> dict[str, Any]:
    """Return the assessment that `status` reports."""
    flags = (*ON, *pipeline.trust)
    return dict(Baoctl(pipeline.ctx, "status", *flags, **pipeline.writer).finish((0, 10)).result["assessment"])


def await_symptom(pipeline: Pipeline, pod: str, symptom: str) -> None:
    """Wait until this text appears in the status of the pod, or in baoctl's assessment."""

    def is_shown() -> bool:
        return symptom in str(pipeline.cluster.object("pods", pod)["status"]) or symptom in str(assessment(pipeline))

    until(is_shown, 180, f"{pod} shows {symptom}", every=2)


def check_refused(pipeline: Pipeline, check_id: str, *flags: str) -> Baoctl:
    """Check that the step exits 3 for this check, and replaces no pod."""
    before = pod_uids(pipeline.cluster)
    run = pipeline.upgrade(*flags).finish(3)
    error = str(run.result.get("error"))
    check("fail" in verdicts(run, check_id) or check_id in error, f"{check_id} did not fail: {error}")
    check(pod_uids(pipeline.cluster) == before, f"a pod was replaced although {check_id} failed")
    return run


def check_only_restarted(pipeline: Pipeline, before: dict[str, str], pod: str) -> None:
    """Check that the values are applied, that only this pod is new, and that repeating the step changes nothing."""
    restarted = [name for name, uid in pod_uids(pipeline.cluster).items() if uid != before[name]]
    check(restarted == [pod], f"{restarted} restarted")
    check_applied(pipeline.cluster)
    again = pipeline.upgrade().finish()
    check(not again.events, f"the repeated command did something: {again.stdout}")
    pipeline.cluster.wait()
