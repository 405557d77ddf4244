"""Restores over a link that is too slow for the listener's timeout."""

from functools import partial
from pathlib import Path
from typing import Any

from fixture.slow_link import slow_link
from fixture.waiting import until
from stack.scenarios_run import Context

from .base import Baoctl, Scenario, Stage, check, entry
from .chart_case import FROM, Entry, installed
from .printed_role import printed_role
from .repair_case import Case

# The transfer takes 40 s, and the listener allows 30 s.
_MEGABYTES, _MEGABITS = 50, 10
_TEXT, _LATER = "in the snapshot", "written later"


def _copies(case: Case) -> list[str]:
    """Return the copies that are on a volume, or that a process of a server's container has open."""
    script = "ls -l . /proc/[0-9]*/fd 2>/dev/null || true"
    listings = (case.shell(it, script) for it in range(case.cluster.shape.replicas))
    return [line for it in listings for line in it.splitlines() if "baoctl-upload" in line]


def _start(case: Case, file: Path, *flags: str) -> Baoctl:
    """Start a restore, and return it while it copies the snapshot into a pod."""
    run = case.start(*case.words("restore", file, *flags))

    until(lambda: not run.running or (" sent" in run.stderr and _copies(case)), 400, "baoctl copies the file", every=1)
    check(run.running, f"the restore has ended early: {run.account()}")
    return run


def over_slow_link(ctx: Context, *flags: str, **values: Any) -> Entry:
    """A restore is killed during the copy, which leaves nothing behind. The same command then finishes it."""
    case = Case(ctx, installed(ctx, **values))
    case.fill(_MEGABYTES)
    denied = case.store(_TEXT, "deny")
    file = case.save("before.snap")
    case.store(_LATER)
    case.renew_token()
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


def onto_empty_volume(ctx: Context) -> Entry:
    """The same with --reinitialize, whose upload uses a temporary token."""
    return over_slow_link(ctx, "--reinitialize", replicas=1)


SCENARIOS = [
    Scenario("restore-slow-link", Stage.REPAIR, "a restore over a slow link", partial(over_slow_link, tls=True)),
    Scenario("restore-slow-link-empty", Stage.REPAIR, "the same onto an empty volume", onto_empty_volume),
]
