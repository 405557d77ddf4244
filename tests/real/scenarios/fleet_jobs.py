"""The Jobs that `baoctl fleet manifests` prints upgrade three clusters in two waves."""

import os
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any

from fixture import names
from fixture.api import ApiError
from fixture.waiting import until
from stack import baoctl_image
from stack.scenarios_run import Context

from .base import Baoctl, Scenario, Stage, check, image_of
from .fleet_case import (
    CA_FILE,
    FIRST_WAVE,
    FLEET,
    FROM,
    GENERATION,
    SECOND_WAVE,
    TO,
    TOKEN_FILE,
    Fleet,
    build_fleet,
    chart_run_id,
    check_snapshots,
    check_soak,
    untouched,
    upgraded_under_load,
    write_fleet_file,
)
from .locked import locked
from .rest import pod_uids

Manifest = dict[str, Any]

_NAMESPACE, _CLAIM, _SECRET = "fleet-jobs", "snapshots", "fleet-access"
_IMAGE_USER = 65532
_PREFLIGHT_FAILED = 3
_CHART_INDEX = 1


class _Jobs:
    """Observes the Jobs. Every poll saves the pods' logs, because a deleted pod's log is lost."""

    def __init__(self, ctx: Context, fleet: Fleet) -> None:
        self._workdir, self._api = ctx.workdir, fleet.canary.api

    def status(self, wave: str) -> Manifest:
        return self._api.get(names.path("jobs", _NAMESPACE, f"baoctl-{FLEET}-{wave}"))["status"]

    def have_condition(self, kind: str) -> bool:
        """Return whether the Jobs of both waves have this condition."""
        conditions = [self.status(wave).get("conditions", ()) for wave in (FIRST_WAVE, SECOND_WAVE)]
        return all(any(it["type"] == kind and it["status"] == "True" for it in own) for own in conditions)

    def pods(self, wave: str, index: int | None = None) -> list[Manifest]:
        selector = f"batch.kubernetes.io/job-name=baoctl-{FLEET}-{wave}"
        if index is not None:
            selector += f",batch.kubernetes.io/job-completion-index={index}"
        return self._api.get(names.path("pods", _NAMESPACE), labelSelector=selector)["items"]

    def log(self, pod: Manifest) -> str:
        return self._api.get(names.path("pods", _NAMESPACE, pod["metadata"]["name"], "log")) or ""

    def delete(self, pod: Manifest) -> None:
        self._api.delete(names.path("pods", _NAMESPACE, pod["metadata"]["name"]))

    def wait(self, probe: Callable[[], Any], seconds: float, what: str, failures_allowed: bool = False) -> Any:
        """Poll until `probe` returns a true value. Unless failures are allowed, a failed index ends the wait."""

        def poll() -> Any:
            failed = [wave for wave in (FIRST_WAVE, SECOND_WAVE) if self.status(wave).get("failedIndexes")]
            result = probe()
            self._save_logs()
            check(failures_allowed or not failed, f"an index failed in {failed} while waiting until {what}")
            return result

        return until(poll, seconds, what, every=1, tolerate=())

    def _save_logs(self) -> None:
        statuses = [f"{wave}: {self.status(wave)}" for wave in (FIRST_WAVE, SECOND_WAVE)]
        (self._workdir / "jobs.stdout").write_text("\n".join(statuses))
        for pod in self.pods(FIRST_WAVE) + self.pods(SECOND_WAVE):
            name, status = pod["metadata"]["name"], pod["status"]
            # A container that has not started has no log; its state then shows the cause.
            with suppress(ApiError):
                if log := self.log(pod):
                    (self._workdir / f"{name}.stdout").write_text(log)
            states = [container["state"] for container in status.get("containerStatuses", ())]
            (self._workdir / f"{name}.stderr").write_text(f"{status['phase']}: {states or status.get('conditions')}")


def upgraded(ctx: Context) -> dict[str, Any]:
    """Fail the first wave, apply corrected manifests, and delete a Job's pod during its upgrade."""
    fleet = build_fleet(ctx)
    ctx.stack.ensure_image(baoctl_image.REFERENCE)
    jobs = _Jobs(ctx, fleet)
    with _jobs_namespace(ctx) as snapshots, locked(fleet.canary, GENERATION), upgraded_under_load(ctx, fleet):
        # The tag of this image contradicts the target version.
        with untouched(fleet.clusters), _applied(ctx, fleet, image_of(FROM)):
            jobs.wait(lambda: jobs.have_condition("Failed"), 90, "both Jobs fail", failures_allowed=True)
            _check_refused(jobs, FIRST_WAVE, 1, "version.image-tag")
            _check_refused(jobs, SECOND_WAVE, 2, "was not started")
        ctx.say("  the first wave failed preflight, and the second wave did not start")

        with _applied(ctx, fleet, image_of(TO)):
            _interrupt_chart_upgrade(ctx, fleet, jobs)
            jobs.wait(lambda: jobs.have_condition("Complete"), 240, "both Jobs complete")
            failures = {wave: jobs.status(wave).get("failed", 0) for wave in (FIRST_WAVE, SECOND_WAVE)}
        check_soak(ctx, fleet)
        # A replacement that started a new run would have taken a second snapshot.
        check_snapshots(fleet, snapshots)
    check(not any(failures.values()), f"these pod failures count against the backoff limit: {failures}")
    return fleet.entry()


def _check_refused(jobs: _Jobs, wave: str, indexes: int, cause: str) -> None:
    """Check that each index ran one pod, which failed for this cause and was not retried."""
    pods = jobs.pods(wave)
    codes = [pod["status"]["containerStatuses"][0]["state"]["terminated"]["exitCode"] for pod in pods]
    check(codes == [_PREFLIGHT_FAILED] * indexes, f"the pods of wave {wave} exited with {codes}")
    for pod in pods:
        check(cause in jobs.log(pod), f"the log of {pod['metadata']['name']} does not contain {cause!r}")


def _interrupt_chart_upgrade(ctx: Context, fleet: Fleet, jobs: _Jobs) -> None:
    """Delete the Job's pod once the first server is being replaced, and check that its run is resumed."""
    chart, servers = fleet.chart, pod_uids(fleet.chart)

    def is_replacing() -> bool:
        return {node.name: node.uid for node in chart.nodes() if not node.leaving} != servers

    jobs.wait(is_replacing, 300, "the chart's first server is replaced")
    run_id = chart_run_id(chart)
    check(run_id, "a server of the chart is being replaced, but no run is recorded")
    (deleted,) = jobs.pods(SECOND_WAVE, _CHART_INDEX)
    jobs.delete(deleted)
    ctx.say(f"  deleted pod {deleted['metadata']['name']} during run {run_id}")

    def is_replaced() -> bool:
        started = [pod for pod in jobs.pods(SECOND_WAVE, _CHART_INDEX) if pod["status"]["phase"] != "Pending"]
        return any(pod["metadata"]["uid"] != deleted["metadata"]["uid"] for pod in started)

    jobs.wait(is_replaced, 180, "the deleted pod's replacement starts")
    check(chart_run_id(chart) == run_id, f"the replacement found run {chart_run_id(chart)}, not {run_id}")

    def is_finished() -> bool:
        current = chart_run_id(chart)
        check(current in (run_id, None), f"the replacement started run {current} instead of resuming {run_id}")
        return current is None

    jobs.wait(is_finished, 240, "the replacement finishes the run")


@contextmanager
def _applied(ctx: Context, fleet: Fleet, canary_image: str) -> Iterator[None]:
    """Apply the printed manifests unchanged, and delete them after the block."""
    file = write_fleet_file(ctx, fleet, canary_image, asOperator=True)
    flags = ("--image", baoctl_image.REFERENCE, "-n", _NAMESPACE, "--snapshot-claim", _CLAIM, "--secret", _SECRET)
    manifests = Baoctl(ctx, "fleet", "manifests", file, *flags, output="yaml").finish(seconds=60).stdout
    try:
        ctx.stack.kubectl("apply", "-f", "-", input=manifests)
        yield
    finally:
        ctx.stack.kubectl("delete", "--ignore-not-found", "-f", "-", input=manifests)
        # After a failure, a running pod would use its long grace period to reach a safe point.
        ctx.stack.kubectl("delete", "pods", "--all", "-n", _NAMESPACE, "--grace-period=1")


@contextmanager
def _jobs_namespace(ctx: Context) -> Iterator[Path]:
    """Create the namespace, the Secret and the claim that the Jobs need, and yield the volume's directory."""
    stack = ctx.stack
    stack.kubectl("create", "namespace", _NAMESPACE)
    try:
        files = [f"--from-file={ctx.workdir / name}" for name in (TOKEN_FILE, CA_FILE)]
        stack.kubectl("create", "secret", "generic", _SECRET, "-n", _NAMESPACE, *files)
        claims = names.path("persistentvolumeclaims", _NAMESPACE)
        spec = {"accessModes": ["ReadWriteMany"], "resources": {"requests": {"storage": "1Gi"}}}
        stack.api("POST", claims, {"metadata": {"name": _CLAIM}, "spec": spec})
        volume = until(lambda: stack.api("GET", f"{claims}/{_CLAIM}")["spec"]["volumeName"], 30, "the claim is bound")
        directory = Path(stack.api("GET", f"/api/v1/persistentvolumes/{volume}")["spec"]["hostPath"]["path"])
        # The kubelet does not apply fsGroup to a hostPath volume.
        os.chown(directory, -1, _IMAGE_USER)
        yield directory
    finally:
        stack.kubectl("delete", "namespace", _NAMESPACE, "--wait=false")


SCENARIOS = [
    Scenario("fleet-jobs", Stage.FLEET, "the Jobs of `fleet manifests` upgrade three clusters in waves", upgraded)
]
