"""Restores over a link that is too slow for the listener's timeout."""

from functools import partial
from pathlib import Path
from typing import Any

from fixture.slow_link import slow_link
from fixture.waiting import until
from stack.operator import Operator
from stack.scenarios_run import Context

from .base import Baoctl, Scenario, Stage, check, entry
from .chart_case import FROM, Entry, installed
from .operator_case import operated_cluster
from .printed_role import printed_role
from .repair_case import Case
from .rest import pod_uids

# The transfer takes 40 s, and the listener allows 30 s.
_MEGABYTES, _MEGABITS = 50, 10
_TEXT, _LATER = "in the snapshot", "written later"
# Nothing listens on this port of the pod.
_OTHER_SERVER = "BAO_ADDR=http://127.0.0.2:1"


def _copies(case: Case, skipped: int | None = None) -> list[str]:
    """Return the copies that are on a volume, or that a process of a server's container has open."""
    script = "ls -l . /proc/[0-9]*/fd 2>/dev/null || true"
    listings = (case.shell(it, script) for it in range(case.cluster.shape.replicas) if it != skipped)
    return [line for it in listings for line in it.splitlines() if "baoctl-upload" in line]


def _start(case: Case, file: Path, *flags: str) -> Baoctl:
    """Start a restore, and return it while it copies the snapshot into a pod."""
    run = case.start(*case.words("restore", file, *flags))

    until(lambda: not run.running or (" sent" in run.stderr and _copies(case)), 400, "baoctl copies the file", every=1)
    check(run.running, f"the restore has ended early: {run.account()}")
    return run


def _prepare(case: Case) -> tuple[Path, str]:
    """Save a snapshot and change the data. Return the file, and a token that the snapshot denies."""
    case.fill(_MEGABYTES)
    denied = case.store(_TEXT, "deny")
    file = case.save("before.snap")
    case.store(_LATER)
    case.renew_token()
    return file, denied


def over_slow_link(ctx: Context, *flags: str, **values: Any) -> Entry:
    """A restore is killed during the copy, which leaves nothing behind. The same command then finishes it."""
    case = Case(ctx, installed(ctx, **values))
    file, denied = _prepare(case)
    with (
        printed_role(ctx, "--for", "restore") as role,
        slow_link(ctx.stack, role, 20, _MEGABITS) as (_, case.kubeconfig),
    ):
        case.kill(_start(case, file, *flags))
        until(lambda: not _copies(case), 60, "the copy is gone")
        if not flags:
            check(case.read() == _LATER, "the killed restore was applied")
        case.start(*case.words("restore", file, *flags)).finish(seconds=600)
    case.check_whole(_TEXT, denied)
    check(not _copies(case), "a copy is left")
    return entry(FROM, FROM, case.runs, replicas=case.cluster.shape.replicas, kills=case.kills)


def late_write(ctx: Context) -> Entry:
    """The backup has what a client writes during the copy, and no request goes to the pod's BAO_ADDR."""
    cluster = installed(ctx, replicas=1, http_readiness=True)
    ctx.stack.kubectl("-n", cluster.namespace, "set", "env", "statefulset", cluster.name, _OTHER_SERVER)
    old = cluster.delete_pod(0)
    until(lambda: pod_uids(cluster).get("prod-0", old) != old, 60, "the pod is replaced")
    case = Case(ctx, cluster.wait())
    file, denied = _prepare(case)
    backup = ctx.workdir / "backup.snap"
    with (
        printed_role(ctx, "--for", "restore") as role,
        slow_link(ctx.stack, role, 20, _MEGABITS) as (_, case.kubeconfig),
    ):
        run = _start(case, file, "--backup", str(backup))
        case.store("written during the copy")
        run.finish(seconds=600)
    case.check_whole(_TEXT, denied)
    case.kubeconfig = None
    case.renew_token()
    case.start(*case.words("restore", backup)).finish(seconds=600)
    check(case.read() == "written during the copy", "the backup lacks the last write")
    return entry(FROM, FROM, case.runs, replicas=1)


def onto_empty_volume(ctx: Context) -> Entry:
    """The same with --reinitialize, whose upload uses a temporary token."""
    return over_slow_link(ctx, "--reinitialize", replicas=1)


def disturbed(ctx: Context) -> Entry:
    """During the copy, the link falls silent, then the leader changes, and then a standby is lost."""
    case = Case(ctx, installed(ctx, http_readiness=True))
    cluster = case.cluster
    file, denied = _prepare(case)
    with (
        printed_role(ctx, "--for", "restore") as role,
        slow_link(ctx.stack, role, 20, _MEGABITS) as (relay, case.kubeconfig),
    ):
        run = _start(case, file)
        relay.silence()
        run.finish(3, seconds=300)
        check(case.record() is None, "a restore that has changed nothing is still recorded")
        until(lambda: not _copies(case), 130, "the copy is gone", every=2)

        # The three copies together take longer than this.
        run = _start(case, file, "--step-timeout", "100s")
        first = _copies(case)[0].split("->")[1]
        cluster.step_down()
        until(lambda: (it := _copies(case)) and first not in it[0], 180, "the new leader gets a copy", every=1)
        standby = (cluster.leader_ordinal() + 1) % 3
        cluster.cordon(True)
        try:
            cluster.delete_pod(standby)
            until(lambda: not _copies(case, standby), 180, "baoctl gives the copy up", every=1)
            check(case.read() == _LATER, "the snapshot was applied while a standby was down")
        finally:
            cluster.cordon(False)
        run.finish(seconds=600)
    case.check_whole(_TEXT, denied)
    return entry(FROM, FROM, case.runs, exit_code=0)


def with_operator(ctx: Context) -> Entry:
    """The operator's pods have no BAO_CACERT."""
    case = Case(ctx, operated_cluster(ctx, FROM), flags=("--as-operator",))
    file, denied = _prepare(case)
    with (
        printed_role(ctx, "--for", "restore", "--as-operator", namespace=ctx.name) as role,
        slow_link(ctx.stack, role, 20, _MEGABITS) as (_, case.kubeconfig),
    ):
        _start(case, file).finish(seconds=600)
    case.check_whole(_TEXT, denied)
    return entry(FROM, FROM, case.runs, exit_code=0)


SCENARIOS = [
    Scenario("restore-slow-link", Stage.REPAIR, "a restore over a slow link", partial(over_slow_link, tls=True)),
    Scenario("restore-slow-link-late-write", Stage.REPAIR, "a client writes during the copy", late_write),
    Scenario("restore-slow-link-empty", Stage.REPAIR, "the same onto an empty volume", onto_empty_volume),
    Scenario("restore-slow-link-disturbed", Stage.REPAIR, "the same with faults during the copy", disturbed),
    Scenario(
        "operator-restore-slow-link",
        Stage.OPERATOR,
        "the same with the operator",
        with_operator,
        operator=Operator.RELEASE,
    ),
]
