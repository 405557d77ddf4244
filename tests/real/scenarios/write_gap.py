"""Owns what a cutover costs the writers, against the same step-down without a Service between.

One step-down is not like another: a server that leads for the first time since it started
takes 365-455 ms until it does, one that has led before 314-367 ms, whoever asks for it. So
each cutover is held against itself: beside the writer whose Service is moved, one that knows
every server tries them in turn, which is what a bare step-down costs.

Which server a client meets first is luck: alone, one through the Service waited 0.97 to 1.18 times
as long for the same bare step-down as one that tries all. So there are several of each kind, and
what counts is the time in which none of a kind could write.
"""

import contextlib
from functools import partial

from fixture import Writer, gap_within, together

from .base import Scenario, Stage, check
from .beside import MARGIN
from .blue_green import ONE_WAY, PATCH, cut_over, promote, rollback, told, two, watched

# Bare step-downs among green in each round, to show what is usual.
_BARE = 1
# Writers of each kind.
_CLIENTS = 3


def _measured(ctx, pair, finish, ends, rounds):
    """Each round is the cutover, bare step-downs of green, and the end of it: back, or on."""
    colours, _ = two(ctx, pair)
    kinds = ["cutover", *["bare"] * _BARE, *["cutover"] * (ends == "blue")] * rounds
    runs = []
    with watched(ctx, colours, getattr(colours, ends), moves=len(kinds),
                 gone=[colours.green] if ends == "blue" else ()) as beside:
        with contextlib.ExitStack() as stack:
            writers = {service: [stack.enter_context(Writer(colours.cluster, service=service))
                                 for _ in range(_CLIENTS)] for service in (True, False)}
            for _ in range(rounds):
                runs.append(cut_over(ctx, colours, pair[1]))
                for _ in range(_BARE):
                    colours.cluster.step_down()
                runs.append(finish(ctx).finish())
        colours.cluster.shape = getattr(colours, ends)
    reports = {service: [writer.report for writer in some] for service, some in writers.items()}
    lost = sum(report["lost"] for some in reports.values() for report in some)
    check(not lost, f"{lost} acknowledged writes are lost")
    through, direct = (together(reports[service]) for service in (True, False))
    pairs = [tuple(gap_within(report, begin - MARGIN, end + MARGIN) for report in (through, direct))
             for begin, end in beside.moves()]
    of_kind = {wanted: [pair for kind, pair in zip(kinds, pairs) if kind == wanted] for wanted in set(kinds)}
    ctx.say(f"  writes stop for [through the Service, at every server in turn] ms: {of_kind}")
    return told(colours, pair, runs, beside, bare_ms=of_kind["bare"],
                cutover_ratios=[round(through / without, 3) for through, without in of_kind["cutover"]])


SCENARIOS = [
    Scenario("bg-write-gap", Stage.BENCH, "there and back twice, and bare step-downs between",
             partial(_measured, pair=PATCH, finish=rollback, ends="blue", rounds=2), alone=True),
    Scenario("bg-write-gap-one-way", Stage.BENCH, "over a one-way door, and a bare step-down behind it",
             partial(_measured, pair=ONE_WAY, finish=promote, ends="green", rounds=1), alone=True)]
