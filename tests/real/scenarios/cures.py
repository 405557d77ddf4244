"""The command of baoctl's chart meets a server that does not serve. Its cure passes the usual checks and gates."""

from collections.abc import Callable, Sequence
from functools import partial
from typing import Any

from fixture.chart_values import PROBE_PATH
from fixture.key_holder import KeyHolder
from fixture.waiting import until
from stack.scenarios_run import Context

from .base import NAMESPACE, ON, Baoctl, Scenario, Stage, check, entry, image_of
from .chart_case import FROM, TO, Entry, check_secret
from .events import on
from .everyday import Pipeline, new_pipeline
from .outage_case import (
    BAD_AUDIT_DEVICE,
    assessment,
    await_symptom,
    check_only_restarted,
    check_refused,
    drain,
    restart,
)
from .repair_case import HALTED
from .rest import pod_uids

_MINOR = "2.7.2"
_ONLY_POD = "prod-0"
# The chart passes these flags with `maxVersion: "2.6"` and `allowDowntime: true`.
_CHART = ("--accept-one-way=2.6", "--allow-downtime")
_CRASHES = "CrashLoopBackOff"
# No client has the authorized address, not even a port-forward.
_SILENT_LISTENER = """listener "tcp" {
  address = "[::]:8200"
  cluster_address = "[::]:8201"
  tls_disable = true
  proxy_protocol_behavior = "deny_unauthorized"
  proxy_protocol_authorized_addrs = "192.0.2.1"
}
"""
_MEMORY_LIMIT = {"limits": {"memory": "256Mi"}}
# Each of these processes is smaller than the server, so the kernel kills the server.
_FILL_MEMORY = "for _ in $(seq 40); do (text=$(yes | head -c 8000000); sleep 30; :) & done; wait"


def _crash(pipeline: Pipeline, pod: str) -> dict[str, str]:
    """Restart a pod into a fatal log format, and return the UIDs of all pods."""
    pipeline.cluster.helm_upgrade(log_format="text")
    restart(pipeline, pod)
    await_symptom(pipeline, pod, _CRASHES)
    return dict(pod_uids(pipeline.cluster))


def _standby(pipeline: Pipeline) -> str:
    return str(max(set(pipeline.cluster.shape.pods()) - {pipeline.cluster.leader()}))


def _check_version(pipeline: Pipeline, version: str) -> None:
    versions = pipeline.cluster.versions()
    check(set(versions.values()) == {version}, f"the servers run {versions}")


def _check_halt(run: Baoctl, *reasons: str) -> None:
    halt = run.finish(HALTED).result.get("halt") or {}
    check(halt.get("reason") in reasons, f"expected a halt for {reasons}: {run.result}")


def _check_outage_reported(run: Baoctl) -> None:
    """Check that the result names the replaced pod, and the snapshot that needs a leader."""
    warnings = run.result.get("warnings") or ()
    check(run.saw(on("podReplaced", pod=_ONLY_POD)), f"no event reports the replacement: {run.events}")
    check(any(it.startswith(f"{_ONLY_POD} did not serve") for it in warnings), f"the warnings are {warnings}")
    check(any("no snapshot" in it for it in warnings), f"the warnings are {warnings}")


def _revert_after_drain(pipeline: Pipeline) -> Baoctl:
    """2.7 has never started, however long its pod was Pending, so the revert is no downgrade."""
    cluster = pipeline.cluster
    cluster.helm_upgrade(image_of(_MINOR), log_format="text")
    drain(pipeline, _ONLY_POD)
    await_symptom(pipeline, _ONLY_POD, _CRASHES)
    before = pod_uids(cluster)
    cluster.helm_upgrade(image_of(FROM), log_format="")
    run = pipeline.upgrade(*_CHART).finish()
    _check_outage_reported(run)
    check(_ONLY_POD in str(run.result.get("pods")), f"the result lacks the replaced pod: {run.result}")
    check_only_restarted(pipeline, before, _ONLY_POD)
    _check_version(pipeline, FROM)
    return run


def _revert_after_failed_setup(pipeline: Pipeline) -> Baoctl:
    """2.7 has changed the data without recording its version, so only a correction that keeps 2.7 can work."""
    cluster, config = pipeline.cluster, pipeline.cluster.values.extra_config
    cluster.helm_upgrade(image_of(_MINOR), extra_config=BAD_AUDIT_DEVICE)
    restart(pipeline, _ONLY_POD)
    await_symptom(pipeline, _ONLY_POD, "cannot-lead")
    before = pod_uids(cluster)
    cluster.helm_upgrade(image_of(FROM), extra_config=config)
    refusal = check_refused(pipeline, "version.no-downgrade", *_CHART)
    check("restore" in str(refusal.result["error"]), f"no restore is advised: {refusal.result['error']}")
    cluster.helm_upgrade(image_of(_MINOR))
    run = pipeline.upgrade(*_CHART).finish()
    check_only_restarted(pipeline, before, _ONLY_POD)
    _check_version(pipeline, _MINOR)
    return run


def _revert_before_unseal(pipeline: Pipeline) -> Baoctl:
    """Unsealing 2.7 would be the irreversible step. Until then, the revert works."""
    cluster = pipeline.cluster
    cluster.helm_upgrade(image_of(_MINOR))
    check_refused(pipeline, "version.one-way-pair", *_CHART)
    restart(pipeline, _ONLY_POD)
    until(lambda: cluster.node(0).health()["sealed"], 60, "2.7 waits for its keys")
    before = pod_uids(cluster)
    for words, exit_codes in ((("status",), (0, 10)), (("upgrade", "rolling", "--unattended", *_CHART), 3)):
        shown = Baoctl(pipeline.ctx, *words, *ON, *pipeline.trust, output="human", **pipeline.writer).finish(exit_codes)
        text = " ".join(f"{shown.stdout} {shown.stderr}".split())
        check("irreversible" in text.partition("operator unseal")[0], f"no warning precedes the unseal: {text}")
    check(pod_uids(cluster) == before, "the pod was replaced before the revert")

    cluster.helm_upgrade(image_of(FROM))
    _check_halt(pipeline.upgrade(*_CHART), "Sealed")
    # The keys must not reach 2.7.
    _check_version(pipeline, FROM)
    with KeyHolder(cluster):
        cluster.wait()
    run = pipeline.upgrade(*_CHART).finish()
    check_only_restarted(pipeline, before, _ONLY_POD)
    return run


def _revert_silent_listener(pipeline: Pipeline) -> Baoctl:
    """The run halts, because its new server closes every connection. The revert replaces that pod."""
    cluster = pipeline.cluster
    cluster.helm_upgrade(listeners=_SILENT_LISTENER)
    waivers = ("--no-trial", "--ignore-check=config.changes")
    halted = pipeline.upgrade(*_CHART, *waivers, "--start-timeout=25s").finish(HALTED)
    check(cluster.node(0).health() is None, f"the server responds: {halted.result}")
    before = pod_uids(cluster)
    cluster.helm_upgrade(listeners="")
    run = pipeline.upgrade(*_CHART).finish(seconds=150)
    check_only_restarted(pipeline, before, _ONLY_POD)
    return run


def _failing_smoke_test(pipeline: Pipeline) -> Baoctl:
    """The correction also has a new patch version, and --verify fails on its server."""
    before = _crash(pipeline, _ONLY_POD)
    pipeline.cluster.helm_upgrade(image_of(TO), log_format="")
    halted = pipeline.upgrade(*_CHART, "--verify=false")
    _check_halt(halted, "VerifyFailed")
    _check_version(pipeline, TO)
    _check_outage_reported(halted)
    run = Baoctl(pipeline.ctx, "resume", *ON, *pipeline.trust, "--yes", "--verify=true", **pipeline.writer).finish()
    check_only_restarted(pipeline, before, _ONLY_POD)
    return run


def _wrong_liveness_path(pipeline: Pipeline) -> Baoctl:
    """The correction has a probe that stops the server after it has become Ready."""
    cluster = pipeline.cluster
    _crash(pipeline, _ONLY_POD)
    cluster.helm_upgrade(log_format="", liveness_probe=True, liveness_path="/v1/sys/healthz", liveness_delay=15)
    halted = pipeline.upgrade(*_CHART, "--start-timeout=60s")
    _check_halt(halted, "PodNotReady", "CrashLoop")
    _check_outage_reported(halted)
    before = pod_uids(cluster)
    cluster.helm_upgrade(liveness_path=PROBE_PATH)
    run = pipeline.upgrade(*_CHART).finish()
    check_only_restarted(pipeline, before, _ONLY_POD)
    return run


def _container_status(pipeline: Pipeline) -> dict[str, Any]:
    return dict(pipeline.cluster.object("pods", _ONLY_POD)["status"]["containerStatuses"][0])


def _exhaust_memory(pipeline: Pipeline) -> None:
    """Make the kernel kill the server for its memory limit."""
    container = _container_status(pipeline)["containerID"]
    pipeline.ctx.stack.kubectl("exec", "-n", NAMESPACE, _ONLY_POD, "--", "sh", "-c", _FILL_MEMORY, check=False)

    def is_killed() -> bool:
        status = _container_status(pipeline)
        exits = (status[it].get("terminated", {}) for it in ("state", "lastState"))
        return any((it.get("containerID"), it.get("reason")) == (container, "OOMKilled") for it in exits)

    until(is_killed, 30, "the server is OOM-killed", every=0.5)


def _sealed_by_a_person(pipeline: Pipeline) -> Baoctl:
    """A new pod would unseal itself. An earlier OOM kill does not make the sealed server a failed one."""
    cluster = pipeline.cluster
    _exhaust_memory(pipeline)
    cluster.wait()
    cluster.admin("PUT", "sys/seal")
    before = pod_uids(cluster)
    cluster.helm_upgrade(image_of(TO))
    until(lambda: "sealed" in str(assessment(pipeline)["problems"]), 90, "status reports the seal", every=2)
    until(lambda: not cluster.node(0).ready, 30, "the sealed server is not Ready")
    run = pipeline.upgrade(*_CHART).finish(3)
    check(pod_uids(cluster) == before and cluster.node(0).health()["sealed"], "the server did not stay sealed")
    cluster.helm_upgrade(image_of(FROM))
    return run


def _missing_priority_class(pipeline: Pipeline) -> Baoctl:
    """A server that waits in its back-off can recover, but Kubernetes could not create its replacement."""
    cluster, before = pipeline.cluster, pod_uids(pipeline.cluster)
    cluster.patch("statefulsets", "prod", {"spec": {"template": {"spec": {"priorityClassName": "absent"}}}})
    # The third kill is followed by a back-off of 20 seconds.
    while _container_status(pipeline)["restartCount"] < 2:
        _exhaust_memory(pipeline)
        cluster.wait()
    _exhaust_memory(pipeline)
    run = check_refused(pipeline, "workload.replacement", *_CHART, "--start-timeout=30s")
    cluster.wait()
    check(pod_uids(cluster) == before, "the pod was replaced")
    check_secret(cluster)
    return run


def _removed_plugin(pipeline: Pipeline) -> Baoctl:
    """2.7 lacks the plugin of a mount, so not even a crashing standby gets that version."""
    cluster, pod = pipeline.cluster, _standby(pipeline)
    cluster.admin("POST", "sys/auth/corp", {"type": "ldap"})
    before = _crash(pipeline, pod)
    cluster.helm_upgrade(image_of(_MINOR), log_format="")
    for flags in (("--dry-run",), ()):
        check_refused(pipeline, "version.removed-plugins", "--accept-one-way=2.7", "--allow-downtime", *flags)
    cluster.helm_upgrade(image_of(FROM))
    run = pipeline.upgrade(*_CHART).finish()
    check_only_restarted(pipeline, before, pod)
    return run


def _removed_peer(pipeline: Pipeline) -> Baoctl:
    """The crashing standby was removed from Raft, so its replacement does not restore the third voter."""
    cluster, pod = pipeline.cluster, _standby(pipeline)
    server = cluster.server_id(pod)
    before = _crash(pipeline, pod)
    cluster.admin("POST", "sys/storage/raft/remove-peer", {"server_id": server})
    cluster.helm_upgrade(log_format="")
    run = pipeline.upgrade(*_CHART, "--start-timeout=45s")
    _check_halt(run, "NotVoter")
    restarted = [name for name, uid in pod_uids(cluster).items() if uid != before[name]]
    check(restarted == [pod], f"{restarted} restarted")
    return run


def _in_turn(steps: Sequence[Callable[[Pipeline], Baoctl]], ctx: Context, **values: Any) -> Entry:
    pipeline = new_pipeline(ctx, "--unattended", **values)
    ctx.stack.ensure_images(image_of(_MINOR))
    runs = [step(pipeline) for step in steps]
    applied = pipeline.cluster.values
    return entry(FROM, applied.image.rpartition(":")[2], runs, replicas=applied.replicas)


SCENARIOS = [
    Scenario(
        "everyday-cure-gates",
        Stage.CHART,
        "a smoke test and a liveness probe halt a cure",
        partial(_in_turn, (_failing_smoke_test, _wrong_liveness_path), replicas=1),
    ),
    Scenario(
        "everyday-cure-standby",
        Stage.CHART,
        "a removed plugin refuses a cure, and a removed peer halts one",
        partial(_in_turn, (_removed_plugin, _removed_peer)),
    ),
    Scenario(
        "everyday-cure-version",
        Stage.CHART,
        "2.7 is reverted only if it has not changed the data",
        partial(_in_turn, (_revert_after_drain, _revert_after_failed_setup), replicas=1),
    ),
    Scenario(
        "everyday-cure-refused",
        Stage.CHART,
        "a pod stays if a person has sealed it, or if it cannot be replaced",
        partial(_in_turn, (_sealed_by_a_person, _missing_priority_class), replicas=1, resources=_MEMORY_LIMIT),
    ),
    Scenario(
        "everyday-cure-shamir",
        Stage.CHART,
        "2.7 is reverted while it waits for its keys",
        partial(_in_turn, (_revert_before_unseal,), replicas=1, shamir=True),
    ),
    Scenario(
        "everyday-cure-silent",
        Stage.CHART,
        "a listener that closes every connection is reverted",
        partial(_in_turn, (_revert_silent_listener,), replicas=1, tls=False),
    ),
]
