"""Upgrades beside the operator from 0.8, which keeps its own record. Each user has only the printed Role."""

import os
import subprocess
import time
from collections.abc import Callable
from functools import partial
from typing import Any

from fixture import names
from fixture.operated import OperatedCluster
from fixture.still_managed import check_accepted
from fixture.waiting import until
from stack import images
from stack.operator import Operator
from stack.scenarios_run import Context

from .base import PLAIN_ADMIN, Audit, Scenario, Stage, check, entry
from .drill_case import TEXT, Incident, diagnosed
from .events import Event, done, on
from .locked import marks
from .operator_case import Entry, User, check_version, get_stuck, is_upgrading, operated_cluster, under_load, writing
from .repair_case import Case
from .rest import pod_uids

OLDER, FROM, TO, PATCHED = "2.6.1", "2.6.2", "2.7.1", "2.7.2"
_REFUSED, _HALTED, _PAUSED = 3, 5, 7
# The operator's upgrade fails ten minutes after its start, even during a pause.
_LONG_PAUSE_SECONDS = 11 * 60


def _consent(ctx: Context, name: str) -> tuple[object, ...]:
    return ("--accept-one-way", "--snapshot", ctx.workdir / f"{name}.snap", "--yes")


def _conditions(cluster: OperatedCluster) -> dict[str, dict[str, Any]]:
    return {it["type"]: it for it in cluster.status()["conditions"]}


def _pause_after_one_pod(user: User, *arguments: object) -> None:
    run = user.start("upgrade rolling", *arguments)
    run.until(done("release"), 300)
    user.run("pause", "--wait")
    run.finish(_PAUSED)


def _upgrade_as_documented(ctx: Context, cluster: OperatedCluster, user: User, version: str, *flags: object) -> None:
    """Upgrade, and check that baoctl has left the StatefulSets and the record to the operator, and evicted each pod."""
    audit = Audit(ctx.stack, user.name)
    run = user.run("upgrade rolling", "--to", version, *flags)
    check_version(cluster, version)
    check(not (wrong := [it for it in audit.changes() if "statefulsets" in it]), f"baoctl wrote {wrong}")
    evicted = sorted(it.pod for it in run.events if done("release")(it))
    check(evicted == cluster.shape.pods(), f"baoctl has replaced {evicted}")
    outcome = cluster.status()["lastUpgrade"]
    check((outcome["targetVersion"], outcome["outcome"]) == (version, "Succeeded"), f"the operator has {outcome}")


def _roll_back(cluster: OperatedCluster, user: User, version: str, *arguments: object) -> None:
    """Pause an upgrade after its first pod, and return to `version` without replacing another."""
    before = pod_uids(cluster)
    _pause_after_one_pod(user, *arguments)
    shown = _conditions(cluster)["Upgrading"]
    check(shown["reason"] == "Paused" and "1 of 3 voters done" in shown["message"], f"the resource shows {shown}")
    user.run("upgrade rollback", "--yes")
    check_version(cluster, version)
    check(len(set(pod_uids(cluster).values()) - set(before.values())) == 1, "the rollback has replaced other pods")
    check(not (left := marks(cluster)), f"annotations are left: {left}")


def _take_over(cluster: OperatedCluster, user: User, version: str) -> None:
    """The operator stops in the middle of its own upgrade, and returns after baoctl has finished that."""
    cluster.declare(version)
    until(lambda: version in cluster.versions().values(), 180, "the operator replaces a pod", every=0.5)
    cluster.operator.stop()
    check(is_upgrading(cluster), "the operator has finished its upgrade")
    user.run("resume", "--take-over", "--yes")
    check(not is_upgrading(cluster), f"the upgrade is still recorded: {cluster.status()}")
    cluster.operator.start()
    check_version(cluster, version)


def _kill_at_each_step(ctx: Context, cluster: OperatedCluster, user: User, version: str) -> None:
    """Kill baoctl after each write up to the pause, and in the last step. Once, the operator replaces a pod."""

    def delegated(task: str) -> Callable[[Event], bool]:
        return lambda it: done("delegate")(it) and it.body["action"]["task"] == task

    snapshot = ("--snapshot", ctx.workdir / "killed.snap", "--yes")
    user.start("upgrade rolling", "--to", version, *snapshot, kill_at=done("begin")).killed()
    for point in (on("snapshotVerified"), done("declare"), delegated("publishTemplate")):
        check(version not in cluster.versions().values(), "a pod was replaced while the operator was paused")
        user.start("resume", *snapshot, kill_at=point).killed()
    until(lambda: version in cluster.versions().values(), 180, "the operator replaces a pod", every=0.5)
    user.start("resume", "--yes", kill_at=delegated("completeUpgrade")).killed()
    user.run("resume", "--yes")
    check_version(cluster, version)


def _pause_for_long(ctx: Context, cluster: OperatedCluster, user: User, version: str) -> None:
    _pause_after_one_pod(user, "--to", version, *_consent(ctx, "paused"))
    time.sleep(_LONG_PAUSE_SECONDS)
    run = user.run("resume", "--yes")
    check(run.saw(done("requestRetry")), "the operator has needed no retry")
    check_version(cluster, version)


def upgrades(ctx: Context) -> Entry:
    with under_load(ctx, OLDER, (FROM, TO)) as (cluster, beside):
        user = User(ctx, cluster)
        _upgrade_as_documented(ctx, cluster, user, FROM, "--yes")
        early = ("--to", TO, "--until-point-of-no-return", *_consent(ctx, "early"))
        refused = user.run("upgrade rolling", *early, expect=_REFUSED)
        check("cannot guarantee a stop" in refused.stdout, f"the refusal is {refused.result}")
        _roll_back(cluster, user, FROM, "--to", TO, *_consent(ctx, "undone"))
        _upgrade_as_documented(ctx, cluster, user, TO, *_consent(ctx, "one-way"))
    return entry(OLDER, TO, [], beside, exit_code=0)


def killed(ctx: Context) -> Entry:
    with under_load(ctx, OLDER, FROM) as (cluster, beside):
        _kill_at_each_step(ctx, cluster, User(ctx, cluster), FROM)
    return entry(OLDER, FROM, [], beside, exit_code=0)


def long_pause(ctx: Context) -> Entry:
    with under_load(ctx, FROM, TO) as (cluster, beside):
        _pause_for_long(ctx, cluster, User(ctx, cluster), TO)
    return entry(FROM, TO, [], beside, exit_code=0)


def break_glass(ctx: Context) -> Entry:
    """No operator runs during a rollback of its stuck upgrade, and during a take-over."""
    with under_load(ctx, OLDER, FROM) as (cluster, beside):
        user = User(ctx, cluster)
        get_stuck(ctx, cluster)
        cluster.operator.stop()
        user.run("upgrade rollback", "--take-over", "--yes")
        cluster.operator.start()
        check_version(cluster, OLDER)
        _take_over(cluster, user, FROM)
    return entry(OLDER, FROM, [], beside, exit_code=0)


def early_stop(ctx: Context) -> Entry:
    """The second command of the refusal stops before the point of no return, and a rollback follows."""
    with under_load(ctx, FROM, TO) as (cluster, beside):
        user = User(ctx, cluster)
        early = ("--to", TO, "--until-point-of-no-return", *_consent(ctx, "early"))
        findings = user.run("upgrade rolling", *early, expect=_REFUSED, output="json").result["findings"]
        (finding,) = (it for it in findings if it["id"] == "operator.template")
        user.run_printed(finding["nextSteps"][1]["command"], "--yes", expect=_PAUSED)
        check(sorted(cluster.versions().values()) == [FROM, TO, TO], f"the servers run {cluster.versions()}")
        user.run("upgrade rollback", "--yes")
        check_version(cluster, FROM)
    return entry(FROM, FROM, [], beside, exit_code=0)


def one_server(ctx: Context) -> Entry:
    """The cluster has no login for baoctl, until an administrator runs the commands that preflight prints."""
    cluster = operated_cluster(ctx, FROM, TO, replicas=1, requests=())
    user, upgrade = User(ctx, cluster), ("--to", TO, "--allow-downtime", *_consent(ctx, "only"))
    findings = user.run("upgrade rolling", *upgrade, expect=_REFUSED, output="json").result["findings"]
    (finding,) = (it for it in findings if it["id"] == "auth.login")
    _administer(ctx, cluster, [it["command"] for it in finding["nextSteps"] if "command" in it])
    refusal = user.run("upgrade bluegreen", *upgrade, expect=_REFUSED, output="json").result["error"]
    check("no blue/green" in refusal["message"], f"the refusal is {refusal}")
    with writing(ctx, cluster) as beside:
        # The consent for one strategy does not carry over to the other.
        user.run_printed(refusal["nextSteps"][0]["command"], "--allow-downtime", "--accept-one-way", "--yes")
        check_version(cluster, TO)
    return entry(FROM, TO, [], beside, replicas=1, exit_code=0)


def _administer(ctx: Context, cluster: OperatedCluster, commands: list[dict[str, Any]]) -> None:
    """Run printed commands with the real `bao` and an administrator's token."""
    images.extract_bao(FROM, ctx.workdir / "bao")
    (ctx.workdir / "baoctl").symlink_to(ctx.baoctl)
    environment = {
        "PATH": f"{ctx.workdir}{os.pathsep}{os.environ['PATH']}",
        "HOME": str(ctx.workdir),
        "KUBECONFIG": str(ctx.stack.kubeconfig_for(PLAIN_ADMIN)),
        "BAO_ADDR": f"https://{cluster.node(0).address}:8200",
        "BAO_SKIP_VERIFY": "true",
        "BAO_TOKEN": cluster.token(),
    }
    check(commands, "no command was printed")
    for it in commands:
        subprocess.run([it["program"], *it["args"]], env=environment, check=True, timeout=60)


def read_replica(ctx: Context) -> Entry:
    spec = {"readReplicas": {"replicas": 1}}
    with under_load(ctx, OLDER, (FROM, TO), spec=spec) as (cluster, beside):
        user = User(ctx, cluster)
        _upgrade_as_documented(ctx, cluster, user, FROM, "--yes")
        _pause_after_one_pod(user, "--to", TO, *_consent(ctx, "undone"))
        user.run("upgrade rollback", "--yes")
        check_version(cluster, FROM)
    return entry(OLDER, FROM, [], beside, exit_code=0)


def ignored(ctx: Context) -> Entry:
    """The StatefulSet is as baoctl 0.9.0 leaves it after a patch upgrade."""
    cluster = operated_cluster(ctx, FROM, replicas=1)
    cluster.change({"paused": True})
    annotations = {names.MAINTENANCE: "true", "openbao.org/voter-template-version": OLDER}
    left = {"metadata": {"annotations": annotations}, "spec": {"updateStrategy": {"type": "RollingUpdate"}}}
    cluster.patch("statefulsets", cluster.name, left, "baoctl")
    cluster.change({"paused": None})
    case = Case(ctx, cluster, kubeconfig=User(ctx, cluster).kubeconfig)
    case.token = ""
    Incident(case, limit=1).resolve(diagnosed(case, "operator-ignoring"))
    return entry(FROM, FROM, replicas=1, exit_code=0)


def _from_earlier_operator(ctx: Context, version: str, to: tuple[str, ...]) -> tuple[OperatedCluster, User]:
    """Return a cluster that 0.7 has created, with no login but its own, and a user with the Role of that time."""
    cluster = operated_cluster(ctx, version, to)
    user, before = User(ctx, cluster), set(pod_uids(cluster).values())
    cluster.operator.upgrade(Operator.MAIN)
    until(lambda: not before & set(pod_uids(cluster).values()), 400, "the operator replaces every pod", every=1)
    cluster.wait()
    check_accepted(cluster)
    return cluster, user


def migrated_upgrades(ctx: Context) -> Entry:
    cluster, user = _from_earlier_operator(ctx, OLDER, (FROM, TO, PATCHED))
    with writing(ctx, cluster) as beside:
        _roll_back(cluster, user, OLDER, "--to", FROM, "--yes")
        _kill_at_each_step(ctx, cluster, user, FROM)
        _pause_for_long(ctx, cluster, user, TO)
        _take_over(cluster, user, PATCHED)
    return entry(OLDER, PATCHED, [], beside, exit_code=0)


def migrated_repairs(ctx: Context) -> Entry:
    cluster, user = _from_earlier_operator(ctx, OLDER, (FROM,))
    case = Case(ctx, cluster, kubeconfig=User(ctx, cluster, "--for", "repair").kubeconfig)
    case.store(TEXT)
    case.token = ""
    with writing(ctx, cluster) as beside:
        _upgrade_as_documented(ctx, cluster, user, FROM, "--yes")
    with writing(ctx, cluster):
        case.corrupt(0)
        Incident(case, limit=1).resolve(diagnosed(case, "corrupt-data")).check_used("member")
        case.lose_quorum(cluster.leader_ordinal())
        Incident(case).resolve(diagnosed(case, "no-leader", "corrupt-data")).check_used("quorum")
    return entry(OLDER, FROM, [], beside, exit_code=0)


_beside_main = partial(Scenario, stage=Stage.OPERATOR, operator=Operator.MAIN)
SCENARIOS = [
    *(
        _beside_main(f"main-{name}", summary=summary, body=body)
        for name, summary, body in (
            ("upgrades", "a patch upgrade, a rollback and the upgrade to 2.7", upgrades),
            ("killed", "a kill at each step before the pause", killed),
            ("long-pause", "a pause that outlasts the operator's deadline", long_pause),
            ("break-glass", "a rollback and a take-over without the operator", break_glass),
            ("early-stop", "a stop before the point of no return", early_stop),
            ("one-server", "the printed login, and the upgrade of one server", one_server),
            ("read-replica", "an upgrade and a rollback with a read replica", read_replica),
            ("ignored", "status cures a cluster that the operator ignores", ignored),
        )
    ),
    *(
        _beside_main(f"main-{name}", summary=summary, body=body, first_operator=Operator.RELEASE)
        for name, summary, body in (
            ("migrated-upgrades", "interrupted upgrades of a cluster from 0.7", migrated_upgrades),
            ("migrated-repairs", "an upgrade and both repairs of a cluster from 0.7", migrated_repairs),
        )
    ),
]
