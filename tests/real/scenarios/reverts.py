"""A pod restarts into a bad commit, and the example pipeline applies the revert."""

import base64
import contextlib
import secrets
import time
from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import Any

from fixture.key_holder import KeyHolder
from fixture.transit import key_service_down, transit_seal
from fixture.waiting import until
from stack.scenarios_run import Context

from .base import NAMESPACE, Baoctl, Scenario, Stage, check, entry, image_of
from .chart_case import FROM, Entry
from .events import on
from .everyday import Pipeline, check_applied, new_pipeline
from .outage_case import (
    BAD_AUDIT_DEVICE,
    assessment,
    await_symptom,
    check_only_restarted,
    check_refused,
    drain,
    restart,
)
from .rest import pod_uids


@dataclass(frozen=True)
class Mistake:
    """`symptom` appears in the status of a pod that has these values, or else in the problems that baoctl reports."""

    values: dict[str, Any]
    symptom: str
    is_killed: bool = False


_FORMAT = Mistake({"log_format": "text"}, "CrashLoopBackOff")
_TLS = 'listener "tcp" {\naddress = "[::]:8200"\ntls_cert_file = "/none.crt"\ntls_key_file = "/none.key"\n}\n'
_NO_CERTIFICATE = Mistake({"listeners": _TLS}, "CrashLoopBackOff")
_MISTAKES = (
    _FORMAT,
    Mistake({"image": image_of("2.6.99")}, "ImagePullBackOff"),
    Mistake({"image": image_of("2.7.2"), "log_format": "text"}, "CrashLoopBackOff", is_killed=True),
)
_AGAINST_THE_DATA = (
    Mistake({"raft_path": "/openbao/data/new"}, "CrashLoopBackOff"),
    Mistake({"shamir": True}, "CrashLoopBackOff"),
    Mistake({"extra_config": BAD_AUDIT_DEVICE}, "cannot-lead"),
)
_OF_SHAMIR = (
    Mistake({"shamir": False}, "seal-migration"),
    Mistake({"liveness_probe": True, "liveness_delay": 10}, "'restartCount': 2"),
)


def _printed_upgrade(pipeline: Pipeline) -> list[str]:
    steps = (step for it in assessment(pipeline)["problems"] for step in it["nextSteps"])
    return next((it["command"]["args"] for it in steps if "rolling" in str(it.get("command"))), [])


def _revert(pipeline: Pipeline, mistake: Mistake, pod: str) -> Baoctl:
    cluster, good = pipeline.cluster, pipeline.cluster.values
    cluster.helm_upgrade(**mistake.values)
    restart(pipeline, pod)
    await_symptom(pipeline, pod, mistake.symptom)
    before = pod_uids(cluster)
    pipeline.review(good)
    cluster.helm_upgrade(**{name: getattr(good, name) for name in mistake.values})
    flags = ["--wait-for-unseal"] if good.shamir else []
    if mistake.is_killed:
        pipeline.upgrade(kill_at=on("podReplaced")).finish(-9)
        run = pipeline.upgrade("--allow-downtime").finish()
    else:
        printed = until(partial(_printed_upgrade, pipeline), 30, "status prints the upgrade")
        run = Baoctl(pipeline.ctx, *printed, "--yes", *flags, **pipeline.writer)
        until(lambda: pod_uids(cluster).get(pod) != before[pod] or not run.running, 120, f"{pod} is deleted")
        with KeyHolder(cluster) if good.shamir else contextlib.nullcontext():
            run.finish()
    check_only_restarted(pipeline, before, pod)
    pipeline.ctx.say(f"  {', '.join(mistake.values)}: cured in {run.seconds:.1f} s")
    return run


def reverted(ctx: Context, mistakes: Sequence[Mistake], **values: Any) -> Entry:
    """The check passes each revert, and the step replaces only the broken pod."""
    pipeline = new_pipeline(ctx, **values)
    cluster = pipeline.cluster
    ctx.stack.ensure_images(image_of("2.7.2"))
    runs = [_revert(pipeline, it, f"prod-{cluster.values.replicas // 2}") for it in mistakes]
    return entry(FROM, FROM, runs, replicas=cluster.values.replicas)


def tls_turned_on(ctx: Context) -> Entry:
    """The listener or the release gets TLS without a certificate. The revert passes before and after a restart."""
    pipeline = new_pipeline(ctx, replicas=1, tls=False)
    cluster, good, pods = pipeline.cluster, pipeline.cluster.values, pod_uids(pipeline.cluster)
    ctx.stack.kubectl("delete", "secret", "prod-tls", "-n", NAMESPACE)
    no_secret = Mistake({"tls": True}, "ContainerCreating")
    for mistake in (_NO_CERTIFICATE, no_secret):
        cluster.helm_upgrade(**mistake.values)
        pipeline.upgrade("--allow-downtime").finish((3, 10))
        answer = pipeline.review(good)
        check("cannot log in" not in answer, answer)
        cluster.helm_upgrade(tls=False, listeners="")
        pipeline.upgrade().finish()
        check(pod_uids(cluster) == pods, "the server restarted")
        # No pipeline starts its next job within the second in which the last one has marked the pod.
        time.sleep(1)
    return entry(FROM, FROM, [_revert(pipeline, no_secret, "prod-0")], replicas=1)


def corrected(ctx: Context) -> Entry:
    """The volume shows whether 2.7 has led, which neither its template in the history nor its pod's age does."""
    pipeline = new_pipeline(ctx, replicas=1)
    cluster = pipeline.cluster
    ctx.stack.ensure_images(image_of("2.7.2"))
    cluster.helm_upgrade(image_of("2.7.2"))
    pipeline.upgrade("--allow-downtime").finish(3)
    cluster.helm_upgrade(**_MISTAKES[2].values)
    drain(pipeline, "prod-0")
    until(lambda: "CrashLoopBackOff" in str(cluster.object("pods", "prod-0")["status"]), 90, "prod-0 crashes")
    before = pod_uids(cluster)
    pipeline.review(replace(cluster.values, image=image_of(FROM), log_format=""))
    cluster.helm_upgrade(log_format="")
    for mode in ("--dry-run", "--unattended"):
        check_refused(pipeline, "version.one-way-pair", "--accept-one-way=2.6", "--allow-downtime", mode)
    for flags, expected in (((), "--accept-one-way"), (("--accept-one-way",), "--allow-no-snapshot")):
        error = str(pipeline.upgrade(*flags).finish(3).result["error"])
        check(expected in error and pod_uids(cluster) == before, error)
    run = pipeline.upgrade("--accept-one-way", "--allow-no-snapshot").finish()
    check_only_restarted(pipeline, before, "prod-0")

    cluster.helm_upgrade(log_format="text")
    restart(pipeline, "prod-0")
    await_symptom(pipeline, "prod-0", "CrashLoopBackOff")
    before = pod_uids(cluster)
    cluster.helm_upgrade(image_of(FROM), log_format="")
    error = str(pipeline.upgrade().finish(3).result["error"])
    check("version.no-downgrade" in error and pod_uids(cluster) == before, error)
    cluster.helm_upgrade(image_of("2.7.2"))
    pipeline.upgrade().finish()
    check_only_restarted(pipeline, before, "prod-0")
    return entry(FROM, "2.7.2", [run], replicas=1)


def may_recover(ctx: Context) -> Entry:
    """A pod that waits for its seal's service stays, although a bad commit is pending. Then a probe is reverted."""
    with transit_seal(ctx.stack, image_of(FROM)) as seal:
        pipeline = new_pipeline(ctx, replicas=1, seal=seal)
        cluster, pods = pipeline.cluster, pod_uids(pipeline.cluster)
        good = cluster.values
        cluster.helm_upgrade(log_format="text")
        with key_service_down(ctx.stack, has_endpoints=True):
            ctx.stack.kubectl("exec", "-n", NAMESPACE, "prod-0", "--", "sh", "-c", "kill $(pidof bao)", check=False)
            until(partial(_printed_upgrade, pipeline), 120, "the server is down", every=2)
            error = pipeline.upgrade().finish(3).result["error"]["message"]
            check("trial.server" in error, error)
        cluster.wait()
        check(pod_uids(cluster) == pods, "the pod was replaced")

        cluster.helm_upgrade(log_format="", readiness_path="/v1/sys/healthz")
        restart(pipeline, "prod-0")
        until(cluster.leader, 60, "the server leads")
        pipeline.review(good)
        cluster.helm_upgrade(readiness_path=good.readiness_path)
        run = pipeline.upgrade("--allow-downtime").finish()
        check_applied(cluster)
    return entry(FROM, FROM, [run], replicas=1)


def rejoined(ctx: Context) -> Entry:
    """A new server has the address of no server in its retry_join, and a commit corrects that."""
    pipeline = new_pipeline(ctx, replicas=1, retry_join=(7,))
    cluster = pipeline.cluster
    cluster.helm_upgrade(replicas=2)
    until(lambda: "has no data" in str(assessment(pipeline)["problems"]), 90, "prod-1 is empty")
    pipeline.review(replace(cluster.values, retry_join=(0,)))
    cluster.helm_upgrade(retry_join=(0,))
    run = pipeline.upgrade("--allow-downtime").finish()
    check_applied(cluster)
    return entry(FROM, FROM, [run], replicas=2)


def seal_key(ctx: Context) -> Entry:
    """An overwritten key is reported while the server runs. Once it is restored, the step replaces the sealed pod."""
    pipeline = new_pipeline(ctx, replicas=1)
    cluster = pipeline.cluster
    key = base64.b64decode(cluster.object("secrets", "prod-seal")["data"]["key"]).decode()

    def mount(value: str) -> None:
        cluster.patch("secrets", "prod-seal", {"stringData": {"key": value}})
        # A change of the pod makes the kubelet update its volumes at once.
        cluster.patch("pods", "prod-0", {"metadata": {"annotations": {"sync": secrets.token_hex(4)}}})
        read = partial(ctx.stack.kubectl, "exec", "-n", NAMESPACE, "prod-0", "--", "cat", "/seal/key")
        until(lambda: read().stdout == value, 120, "the pod has the key")

    mount(secrets.token_hex(32))
    check("/seal/key has changed" in str(assessment(pipeline).get("notes")), "status does not report the key")
    for flags in ((), ("--unattended",)):
        error = str(pipeline.upgrade(*flags).finish(3).result["error"])
        check("cannot decrypt" in error and "/seal/key has changed" in error, f"the step reports {error}")
    mount(key)
    pipeline.upgrade("--unattended").finish()
    mount(secrets.token_hex(32))

    restart(pipeline, "prod-0")
    until(lambda: "unseal-failing" in str(assessment(pipeline)["problems"]), 90, "prod-0 cannot unseal")
    before = pod_uids(cluster)
    pipeline.upgrade("--allow-downtime").finish(3)
    check(pod_uids(cluster) == before, "the pod was replaced although its key is the same")
    pipeline.review(cluster.values)
    cluster.patch("secrets", "prod-seal", {"stringData": {"key": key}})
    run = pipeline.upgrade().finish()
    check_only_restarted(pipeline, before, "prod-0")
    return entry(FROM, FROM, [run], replicas=1)


SCENARIOS = [
    Scenario(
        "everyday-revert-1", Stage.CHART, "the only server is cured", partial(reverted, mistakes=_MISTAKES, replicas=1)
    ),
    Scenario("everyday-revert-3", Stage.CHART, "one of three is cured", partial(reverted, mistakes=_MISTAKES)),
    Scenario(
        "everyday-revert-shamir",
        Stage.CHART,
        "the only Shamir server is cured, also after TLS was turned on",
        partial(reverted, mistakes=(_FORMAT, _NO_CERTIFICATE, *_OF_SHAMIR), replicas=1, shamir=True, tls=False),
    ),
    Scenario(
        "everyday-revert-data",
        Stage.CHART,
        "a path, a seal and an audit device are reverted",
        partial(reverted, mistakes=_AGAINST_THE_DATA, replicas=1),
    ),
    Scenario("everyday-may-recover", Stage.CHART, "a pod that has served needs a trial of its successor", may_recover),
    Scenario("everyday-revert-tls", Stage.CHART, "TLS without a certificate is reverted", tls_turned_on),
    Scenario("everyday-revert-forward", Stage.CHART, "a correction that keeps 2.7 needs consent", corrected),
    Scenario("everyday-retry-join", Stage.CHART, "an empty server gets the corrected retry_join", rejoined),
    Scenario("everyday-seal-key", Stage.CHART, "the static seal's key is overwritten and restored", seal_key),
]
