"""The four main jobs, each with the commands of its page: rolling, blue/green, pause and resume, and a pipeline."""

import re
import stat
from functools import partial

from fixture.chart import ChartCluster
from fixture.key_holder import KeyHolder
from fixture.waiting import until
from stack.operator import Operator
from stack.scenarios_run import Context

from .base import Scenario, Stage, check, entry, image_of
from .chart import served
from .chart_case import Entry, check_secret
from .chart_rolling_update import check_strategy_restored
from .dialogue import CTRL_C
from .guided import temporary_objects
from .operator_case import beside_other, check_version, get_stuck, is_upgrading, under_load
from .page_reader import Reader, blocks, check_quiet, reading, reading_with_chart
from .rest import pod_uids
from .restarted import renewed

OLDER, FROM, PATCHED, TO = "2.6.1", "2.6.2", "2.7.1", "2.7.2"
_PAUSED, _INTERRUPTED = 7, 130


def rolling_with_operator(ctx: Context) -> Entry:
    role, upgrade = blocks("rolling", "With the operator")
    with under_load(ctx, FROM, TO) as (cluster, beside), reading(ctx, cluster) as reader:
        reader.administer(role)
        shown = reader.run(upgrade)
        check("your maintenance permission" in shown, f"the plan does not name the permission: {shown}")
        check_quiet(shown)
        check_version(cluster, TO)
    return entry(FROM, TO, [], beside, exit_code=0)


def rolling_with_chart(ctx: Context, strategy: str = "OnDelete") -> Entry:
    """The user pauses and repeats the upgrade. With RollingUpdate, they hold the rollout, and interrupt it instead."""
    role, review, apply = blocks("rolling", "With the Helm chart")
    helm, upgrade, status = apply.splitlines()
    is_held = strategy == "RollingUpdate"
    with reading_with_chart(ctx, FROM, TO, shamir=True, update_strategy=strategy) as reader:
        cluster, pods = reader.cluster, pod_uids(reader.cluster)
        assert isinstance(cluster, ChartCluster)
        reader.administer(role)
        reader.edit_values(image=image_of(TO))
        if is_held:
            reader.run(blocks("helm-chart", "Clusters with `RollingUpdate`")[0])
        check_quiet(reader.run(review))
        with served(ctx, cluster, TO) as beside:
            reader.run(helm)
            check(pod_uids(cluster) == pods, "Helm replaced a pod")
            first = reader.start(upgrade)
            first.read_to("exec -it")
            if is_held:
                first.press(CTRL_C)
                first.finish(_INTERRUPTED)
            with KeyHolder(cluster, after=8) as holder:
                if not is_held:
                    reader.run(blocks("pause", "Pause")[0].splitlines()[0])
                    check(holder.unsealed, "the pause has succeeded while a server is sealed")
                    first.finish(_PAUSED)
                reader.run(f"{upgrade}\n{status}")
        (snapshot,) = reader.folder.glob("*.snap")
        check(stat.S_IMODE(snapshot.stat().st_mode) == 0o600, f"other users can read {snapshot.name}")
        check(not (left := temporary_objects(cluster)), f"these remain in OpenBao: {left}")
    if is_held:
        check_strategy_restored(cluster)
    renewed(pods, cluster)
    check_secret(cluster)
    return entry(FROM, TO, [], beside, exit_code=0)


def blue_green(ctx: Context) -> Entry:
    """The user goes back from each stage, and then finishes the upgrade."""
    (role,) = blocks("blue-green", "Set up access")
    _, start, cut_over, finish = blocks("blue-green", "Upgrade")
    abort, roll_back = blocks("blue-green", "The way back")
    with under_load(ctx, PATCHED, TO, blue_green=True) as (cluster, beside), reading(ctx, cluster) as reader:
        reader.administer(role)
        for stops, last in (([start], abort), ([start, cut_over], roll_back), ([start, cut_over], finish)):
            for block in stops:
                reader.run(block, _PAUSED)
            reader.run(last)
            check_version(cluster, TO if last == finish else PATCHED)
    return entry(PATCHED, TO, [], beside, exit_code=0)


def _pause_during(reader: Reader, flags: str) -> None:
    upgrade = reader.start(f"baoctl upgrade rolling -n vault --progress plain {flags}")
    upgrade.read_to("replacing")
    shown = reader.run(blocks("pause", "Pause")[0])
    check("storage maintenance" in shown, f"status does not show the pause: {shown}")
    upgrade.finish(_PAUSED)


def pause_and_resume(ctx: Context) -> Entry:
    """baoctl's own runs are paused, and then undone or resumed. The operator's are undone or finished."""
    finish, undo = blocks("pause", "If the operator's upgrade is stuck")
    with under_load(ctx) as (cluster, beside), reading(ctx, cluster) as reader:
        reader.administer(blocks("rolling", "With the operator")[0])
        _pause_during(reader, f"--to {FROM}")
        reader.run(blocks("pause", "If baoctl's run is stuck")[0])
        check_version(cluster, OLDER)

        pods = pod_uids(cluster)
        _pause_during(reader, "--restart")
        reader.run(blocks("pause", "Resume")[0])
        renewed(pods, cluster)

        get_stuck(ctx, cluster)
        reader.run(undo)
        check_version(cluster, OLDER)

        cluster.declare(FROM)
        until(lambda: FROM in cluster.versions().values(), 120, "the operator replaces a pod", every=0.5)
        cluster.operator.stop()
        check(is_upgrading(cluster), "the operator has finished its upgrade")
        reader.run(finish)
        cluster.operator.start()
        check_version(cluster, FROM)
    return entry(OLDER, FROM, [], beside, exit_code=0)


def pipeline_with_operator(ctx: Context) -> Entry:
    """The job upgrades the cluster, and passes again without a change."""
    role, job = blocks("pipelines", "With the operator")
    with under_load(ctx, FROM, TO) as (cluster, beside), reading(ctx, cluster) as reader:
        reader.administer(blocks("pipelines", "Pipelines")[0])
        reader.administer(role)
        reader.run_job(job)
        check_version(cluster, TO)
        pods = pod_uids(cluster)
        reader.run_job(job)
        check(pod_uids(cluster) == pods, "the second job restarted a server")
    return entry(FROM, TO, [], beside, exit_code=0)


def pipeline_with_chart(ctx: Context) -> Entry:
    """The job undoes a patch release, makes the irreversible upgrade, and applies a setting."""
    *set_up, job = blocks("pipelines", "With the Helm chart")
    with reading_with_chart(ctx, FROM, TO, tls=True, http_readiness=True) as reader:
        ctx.stack.ensure_image(image_of(OLDER))
        for block in (*blocks("pipelines", "Pipelines"), *set_up):
            reader.administer(block)
        for version, flag in ((OLDER, "--ignore-check version.no-downgrade"), (TO, "--accept-one-way=2.7")):
            reader.edit_values(image=image_of(version))
            with served(ctx, reader.cluster, version) as beside:
                reader.run_job(re.sub(r"(baoctl \w+ .*)", rf"\1 {flag}", job))
        # The standbys of 2.7 at first deny the renewals of a new auth method.
        reader.cluster.admin("DELETE", "sys/auth/kubernetes")
        reader.administer(set_up[-1])
        reader.edit_values(extra_config='log_level = "debug"')
        reader.run_job(job)
        check(len(list(reader.folder.glob("snapshots/*.early"))) == 1, "no snapshot preceded the irreversible change")
        check(len(list(reader.folder.glob("snapshots/*.snap"))) == 3, "a restart got no snapshot")
    return entry(FROM, TO, [], beside, exit_code=0)


SCENARIOS = [
    *(
        Scenario(name, stage, summary, body, needs_chart=True)
        for name, stage, summary, body in (
            ("job-rolling-chart", Stage.PACKAGED, "the manual's rolling upgrade with the chart", rolling_with_chart),
            (
                "job-rolling-held",
                Stage.MANUAL,
                "the same with RollingUpdate, interrupted and repeated",
                partial(rolling_with_chart, strategy="RollingUpdate"),
            ),
            ("job-pipeline-chart", Stage.MANUAL, "the manual's CI step for the chart", pipeline_with_chart),
        )
    ),
    *(
        Scenario(name, Stage.OPERATOR, summary, body, operator=Operator.RELEASE)
        for name, summary, body in (
            ("job-rolling-operator", "the manual's rolling upgrade with the operator", rolling_with_operator),
            ("job-bluegreen", "the manual's blue/green upgrade, and each way back", blue_green),
            ("job-pause", "the manual's pause, resume, rollback and take-overs", pause_and_resume),
            ("job-pipeline-operator", "the manual's CI step for the operator", pipeline_with_operator),
        )
    ),
]
_WITH_OPERATOR = [it.name for it in SCENARIOS if it.operator]
SCENARIOS += beside_other(Operator.PREVIOUS, SCENARIOS, *_WITH_OPERATOR)
SCENARIOS += beside_other(Operator.LEGACY, SCENARIOS, "job-rolling-operator")
SCENARIOS += beside_other(Operator.MAIN, SCENARIOS, "job-pause", "job-pipeline-operator")
