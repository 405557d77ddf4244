"""Chart clusters that use the `RollingUpdate` strategy."""

import json
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from functools import partial
from threading import Event
from typing import Any

from fixture.chart import ChartCluster
from fixture.waiting import until
from stack.scenarios_run import Context

from .base import ON, Baoctl, Scenario, Stage, check, entry, image_of
from .chart import run_on, served, token
from .chart_case import Entry, check_secret, installed
from .chart_disturbed import released, roll
from .drill_case import Document, Incident, diagnosed, problems
from .events import done
from .migrate_case import printed, suggested
from .printed_role import printed_role
from .repair_case import Case, advice
from .rest import pod_uids
from .typed import type_in

FROM, TO = "2.6.2", "2.7.2"
_CONSENT = ("--accept-one-way", "--snapshot", "before.snap")
_PARALLEL = ("--ignore-check", "workload.statefulset")


def _installed(ctx: Context, **values: Any) -> ChartCluster:
    return installed(ctx, FROM, TO, update_strategy="RollingUpdate", http_readiness=True, **values)


def _pause(ctx: Context, expect: int = 0, **how: Any) -> Document:
    return dict(Baoctl(ctx, "pause", *ON, "--wait", output="json", **how).finish(expect).result)


def check_strategy_restored(cluster: ChartCluster) -> None:
    """Check that the StatefulSet has the strategy that the chart renders, and no trace of a hold."""
    found = cluster.object("statefulsets", cluster.name)
    strategy, annotations = found["spec"]["updateStrategy"], found["metadata"]["annotations"]
    check(strategy == {"type": "RollingUpdate"}, f"the strategy is {strategy}")
    check(not any("baoctl" in key for key in annotations), f"the annotations are {annotations}")


@contextmanager
def _one_pod_at_a_time(cluster: ChartCluster) -> Iterator[None]:
    """Check that at most one pod is missing, terminating or not Ready during the block."""
    stop = Event()

    def is_up(pod: Document) -> bool:
        conditions = {it["type"]: it["status"] for it in pod["status"].get("conditions", ())}
        return conditions.get("Ready") == "True" and "deletionTimestamp" not in pod["metadata"]

    def most_down() -> int:
        most = 0
        while not stop.wait(0.25):
            pods = cluster.api.get(cluster.shape.path("pods"))["items"]
            most = max(most, cluster.values.replicas - sum(map(is_up, pods)))
        return most

    with ThreadPoolExecutor(1) as pool:
        watch = pool.submit(most_down)
        try:
            yield
        finally:
            stop.set()
    check(watch.result() == 1, f"{watch.result()} pods were down at once")


def upgraded(ctx: Context, leader: int, is_killed: bool = False) -> Entry:
    """Pause, `helm upgrade`, and upgrade under write load."""
    cluster = _installed(ctx, leader=leader, policy="Parallel" if is_killed else "OrderedReady")
    with served(ctx, cluster, TO) as beside, _one_pod_at_a_time(cluster):
        _pause(ctx)
        cluster.helm_upgrade(image_of(TO))
        Baoctl(ctx, "resume", *ON, output="json").finish(expect=3)
        if is_killed:
            refusal = roll(ctx, cluster, *_CONSENT).finish(expect=3).result["error"]
            check(" ".join(_PARALLEL) in refusal["hint"], f"Parallel is not refused: {refusal}")
        flags = (*_CONSENT, *(_PARALLEL if is_killed else ()))
        kill_at = done("release", "prod-1") if is_killed else None
        runs = [run_on(ctx, cluster, "upgrade", "rolling", "--yes", *flags, kill_at=kill_at)]
        if is_killed:
            runs[0].killed()
            # Apply the same manifests again, as drift correction does.
            cluster.helm_upgrade()
            runs.append(run_on(ctx, cluster, "resume", "--yes"))
        if runs[-1].finish(expect=(0, 5)).exit_code:
            # A step-down cannot choose its successor.
            check(runs[-1].result["halt"]["reason"] == "LeaderNotFirst", runs[-1].account())
            runs.append(type_in(ctx, runs[-1], "baoctl resume", environment=token(cluster)).finish())
    order = [pod for run in runs for pod in released(run)]
    check(order == ["prod-2", "prod-1", "prod-0"], f"the pods were replaced in the order {order}")
    check_strategy_restored(cluster)
    check_secret(cluster)
    ctx.say(f"  write gaps at the leader changes: {beside.gaps_at_moves()} ms")
    return entry(FROM, TO, runs, beside, leader_ordinal=leader)


def rolled_back(ctx: Context) -> Entry:
    """Helm restores the old template after two pods are upgraded. Only baoctl replaces them."""
    cluster = _installed(ctx, leader=0)
    with served(ctx, cluster, FROM) as beside, _one_pod_at_a_time(cluster):
        _pause(ctx)
        cluster.helm_upgrade(image_of(TO))
        first = roll(ctx, cluster, *_CONSENT, "--until-point-of-no-return").finish(expect=7)
        cluster.helm_upgrade(image_of(FROM))
        last = run_on(ctx, cluster, "resume", "--yes").finish()
    check(released(last) == ["prod-2", "prod-1"], f"the rollback replaced {released(last)}")
    check_strategy_restored(cluster)
    return entry(FROM, FROM, [first, last], beside)


def pod_lost(ctx: Context) -> Entry:
    """After the point of no return, baoctl is killed and the leader returns on the old version."""
    cluster = _installed(ctx, leader=0)
    _pause(ctx)
    cluster.helm_upgrade(image_of(TO))
    roll(ctx, cluster, *_CONSENT, "--until-point-of-no-return").finish(expect=7)
    case = Case(ctx, cluster)
    case.token = cluster.token()
    run_on(ctx, cluster, "resume", "--yes", kill_at=done("stepDown")).killed()
    leader = until(lambda: next((it for it in (1, 2) if cluster.node(it).leads()), None), 30, "a new server leads")
    cluster.delete_pod(leader)
    until(lambda: cluster.node(leader).health()["version"] == FROM, 60, "the pod returns on the old version")

    def advised() -> Document | None:
        result = dict(case.start("status", *case.on, *case.flags).finish().result)
        return result if any("resume" in it for it in printed(result)) else None

    status = until(advised, 60, "the Lease of the killed run expires", every=2)
    check(not any("delete" in it for it in printed(status)), f"status suggests {printed(status)}")
    case.start(*suggested(status, "resume")[1:], "--yes").finish()
    check(set(cluster.versions().values()) == {TO}, f"the servers run {cluster.versions()}")
    check_strategy_restored(cluster)
    check_secret(cluster)
    return entry(FROM, TO, exit_code=0)


def too_old(ctx: Context) -> Entry:
    """An unchecked rollout is held after the new version has led, and then every pod returns on the old one."""
    cluster = _installed(ctx, leader=0, policy="Parallel")
    case = Case(ctx, cluster)
    _pause(ctx)
    cluster.helm_upgrade(image_of(TO))
    patch = {"spec": {"updateStrategy": {"rollingUpdate": {"partition": 1}}}}
    ctx.stack.kubectl("-n", cluster.namespace, "patch", "statefulset", cluster.name, "-p", json.dumps(patch))
    until(lambda: cluster.node(1).health()["version"] == TO, 90, "two pods are upgraded")
    cluster.wait()
    _pause(ctx)
    cluster.delete_pod(0)
    until(lambda: any(cluster.node(it).leads() for it in (1, 2)), 60, "a new server leads")
    for ordinal in (1, 2):
        cluster.delete_pod(ordinal)
    until(lambda: all(cluster.node(it).health()["version"] == FROM for it in range(3)), 90, "every pod is old")
    status = diagnosed(case, "no-leader", "cannot-lead", "rollout-held")
    for word in ("patch", "delete"):
        ctx.stack.kubectl(*suggested(status, word)[1:])
    cluster.wait()
    Incident(case).resolve(diagnosed(case, "rollout-held"))
    check_strategy_restored(cluster)
    check_secret(cluster)
    return entry(FROM, TO, exit_code=0)


def changed_config(ctx: Context) -> Entry:
    """A repair waits until the pods can get the template that belongs to a changed ConfigMap."""
    cluster = _installed(ctx, leader=0)
    case = Case(ctx, cluster)
    _pause(ctx)
    cluster.helm_upgrade(plugin_volume=True, extra_config='log_level = "debug"')
    ctx.stack.kubectl(*suggested(case.run("repair member", "prod-2", expect=3), "patch")[1:])
    result = case.run("repair member", "prod-2")
    case.start(*suggested(diagnosed(case, "rollout-held"), "pause")[1:]).finish()
    before = pod_uids(cluster)
    cluster.helm_upgrade()
    refusal = case.start(*suggested(result, "resume")[1:]).finish(3).result
    check(pod_uids(cluster) == before, "Helm replaced a pod")
    run = Baoctl(ctx, *suggested(refusal, "rolling")[1:], "--yes", environment=token(cluster)).finish()
    check_strategy_restored(cluster)
    return entry(FROM, FROM, [run])


def undone(ctx: Context) -> Entry:
    """The printed commands undo a finished, irreversible upgrade."""
    cluster = _installed(ctx, leader=0)
    case = Case(ctx, cluster)
    case.store("in the snapshot")
    _pause(ctx)
    cluster.helm_upgrade(image_of(TO))
    roll(ctx, cluster, *_CONSENT).finish()
    before = pod_uids(cluster)
    refusal = case.run("upgrade rollback", expect=3)
    case.start(*suggested(refusal, "pause")[1:]).finish()
    cluster.helm_upgrade(image_of(FROM))
    restore = ["before.snap" if it == "FILE" else it for it in suggested(refusal, "restore")[1:]]
    ctx.stack.kubectl(*suggested(case.start(*restore, "--yes").finish(3).result, "patch")[1:])
    check(pod_uids(cluster) == before, "Helm replaced a pod")
    case.start(*suggested(case.start(*restore, "--yes").finish().result, "resume")[1:]).finish()
    case.check_whole("in the snapshot")
    check_strategy_restored(cluster)
    return entry(TO, FROM, exit_code=0)


def moved_path(ctx: Context) -> Entry:
    """A hold does not cover the ConfigMap, so `status` reports a new Raft path."""
    cluster = _installed(ctx)
    _pause(ctx)
    cluster.helm_upgrade(raft_path="/openbao/data/moved")
    diagnosed(Case(ctx, cluster), "storage-change", "rollout-held")
    return entry(FROM, FROM, exit_code=0)


def in_a_fleet(ctx: Context) -> Entry:
    """A fleet upgrade applies the held template, and ends the hold."""
    cluster = _installed(ctx, leader=0)
    (ctx.workdir / "token").write_text(cluster.token())
    wave = {
        "name": "only",
        "waivers": ["acceptOneWay", "allowNoSnapshot"],
        "access": {"tokenFile": "token", "allowPlainHttp": True},
        "clusters": [{"namespace": cluster.namespace, "name": cluster.name}],
    }
    file = ctx.workdir / "fleet.yaml"
    file.write_text(
        json.dumps({"apiVersion": "baoctl.openbao.org/v1", "kind": "Fleet", "name": "all", "to": TO, "waves": [wave]})
    )
    with _one_pod_at_a_time(cluster):
        _pause(ctx)
        cluster.helm_upgrade(image_of(TO))
        Baoctl(ctx, "fleet", "upgrade", file, "--yes", output="json").finish()
    check(set(cluster.versions().values()) == {TO}, f"the servers run {cluster.versions()}")
    check_strategy_restored(cluster)
    return entry(FROM, TO, exit_code=0)


def stuck(ctx: Context) -> Entry:
    """Without a pause, a wrong tag leaves Kubernetes stuck. The commands from `status` finish the rollout."""
    cluster = _installed(ctx, leader=0)
    case, before = Case(ctx, cluster), pod_uids(cluster)
    cluster.helm_upgrade(image_of("2.6.99"))
    status = diagnosed(case, "rollout-unchecked", "start-failing")
    (problem,) = (it for it in problems(status) if it["id"] == "rollout-unchecked")
    pause, delete, upgrade = (it["command"]["args"] for it in problem["nextSteps"])
    case.start(*pause).finish()
    cluster.helm_upgrade(image_of(FROM), environment=(("CORRECTED", "true"),))
    ctx.stack.kubectl(*delete)
    cluster.wait()
    run = Baoctl(ctx, *upgrade, "--yes", environment=token(cluster)).finish()
    check(not set(before.values()) & set(pod_uids(cluster).values()), "a pod was not replaced")
    check_strategy_restored(cluster)
    return entry(FROM, FROM, [run])


def roles(ctx: Context) -> Entry:
    """A Role for `OnDelete` cannot hold, so `pause` fails. The Role that it then suggests can hold and restart."""
    cluster = _installed(ctx)
    with printed_role(ctx, "--kind", "statefulset") as kubeconfig:
        result = _pause(ctx, 3, kubeconfig=kubeconfig)
    check(result["warnings"], f"pause does not warn: {result}")
    check_strategy_restored(cluster)
    flags = [word for word in advice(result)[0]["command"]["args"] if word not in ("rbac", *ON)]
    with printed_role(ctx, *flags) as kubeconfig, _one_pod_at_a_time(cluster):
        check(not _pause(ctx, kubeconfig=kubeconfig).get("warnings"), "the rollout is not held")
        run = run_on(ctx, cluster, "upgrade", "rolling", "--restart", "--yes", kubeconfig=kubeconfig).finish()
    check_strategy_restored(cluster)
    return entry(FROM, FROM, [run])


def repaired(ctx: Context) -> Entry:
    """Under a hold, replace a member. Then discard a stopped upgrade by restoring a snapshot."""
    cluster = _installed(ctx, leader=0, policy="Parallel", retry_join=(0, 1))
    case = Case(ctx, cluster)
    case.store("in the snapshot")
    file = case.save("restore.snap")
    _pause(ctx)
    cluster.helm_upgrade(image_of(TO))
    case.run("repair member", "prod-2")
    check(set(cluster.versions().values()) == {FROM}, f"the servers run {cluster.versions()}")
    cluster.wait()
    roll(ctx, cluster, *_CONSENT, *_PARALLEL, "--until-point-of-no-return").finish(expect=7)
    cluster.helm_upgrade(image_of(FROM), environment=(("REVERTED", "true"),))
    incident = Incident(case)
    incident.run(incident.chosen(case.run("restore", file, "--reinitialize", expect=3)))
    case.run("restore", file, "--reinitialize")
    case.check_whole("in the snapshot")
    incident.resolve(diagnosed(case, "rollout-held"))
    check_strategy_restored(cluster)
    return entry(FROM, FROM, exit_code=0)


SCENARIOS = [
    *(
        Scenario(
            f"rolling-update-leader-{it}",
            Stage.ROLLING_UPDATE,
            f"RollingUpdate, led by ordinal {it}",
            partial(upgraded, leader=it),
        )
        for it in range(2)
    ),
    Scenario(
        "rolling-update-killed",
        Stage.ROLLING_UPDATE,
        "RollingUpdate, killed halfway",
        partial(upgraded, leader=0, is_killed=True),
    ),
    Scenario("rolling-update-rollback", Stage.ROLLING_UPDATE, "RollingUpdate, reverted with Helm", rolled_back),
    Scenario("rolling-update-pod-lost", Stage.ROLLING_UPDATE, "an upgraded pod is lost under a hold", pod_lost),
    Scenario("rolling-update-too-old", Stage.ROLLING_UPDATE, "no server under a hold can lead", too_old),
    Scenario(
        "rolling-update-config", Stage.ROLLING_UPDATE, "a repair while a changed configuration is held", changed_config
    ),
    Scenario("rolling-update-undo", Stage.ROLLING_UPDATE, "RollingUpdate, restored to the earlier version", undone),
    Scenario("rolling-update-path", Stage.ROLLING_UPDATE, "the Raft path changes under a hold", moved_path),
    Scenario("rolling-update-fleet", Stage.ROLLING_UPDATE, "RollingUpdate in a fleet", in_a_fleet),
    Scenario("rolling-update-stuck", Stage.ROLLING_UPDATE, "taking over a stuck rollout", stuck),
    Scenario("rolling-update-roles", Stage.ROLLING_UPDATE, "pausing with and without the permission to hold", roles),
    Scenario("rolling-update-repair", Stage.ROLLING_UPDATE, "a repair and a restore under a hold", repaired),
]
