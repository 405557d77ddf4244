"""Owns blue/green upgrades, there, half way and back."""

import contextlib
from functools import partial

from fixture.waiting import until

from . import colours as of_colours
from .audit import Audit
from .base import ON, Baoctl, Scenario, Stage, built, check, consent, entry
from .beside import Beside
from .colours import Colours
from .process import PLAIN_ADMIN
from .rest import Before

PATCH, ONE_WAY = ("2.6.1", "2.6.2"), ("2.6.2", "2.7.2")


def upgrade(ctx, to, *flags, **how):
    """Start `baoctl upgrade bluegreen`, one-way doors accepted."""
    return Baoctl(ctx, "upgrade", "bluegreen", *ON, "--to", to, "--yes", *consent(to, *flags), *flags, **how)


def promote(ctx, *flags):
    """Start `baoctl upgrade promote`."""
    return Baoctl(ctx, "upgrade", "promote", *ON, "--yes", *flags)


def abort(ctx, **how):
    """Start `baoctl upgrade abort`."""
    return Baoctl(ctx, "upgrade", "abort", *ON, "--yes", **how)


def rollback(ctx, **how):
    """Start `baoctl upgrade rollback`."""
    return Baoctl(ctx, "upgrade", "rollback", *ON, "--yes", **how)


@contextlib.contextmanager
def watched(ctx, colours, ends, moves=None, gone=()):
    """Writer, reader, watch over leaders and operator beside the block; then judges the whole.

    Afterwards the cluster must be at rest on the shape `ends` with no volume of `gone` left,
    nothing lost, writes accepted after the last leader change, and leadership moved
    so many times, where that is not for the scenario itself to say.
    """
    beside = Beside(colours.cluster)
    beside.before, beside.audit = Before(colours.cluster), Audit(ctx.stack, PLAIN_ADMIN)
    # Blue pods of the old version stay, without a vote, while green leads.
    beside.led_early = True
    with beside:
        yield beside
        of_colours.at_rest(ctx, beside.before, colours, ends, gone)
    if problems := beside.problems():
        raise AssertionError("; ".join(problems))
    seen = [change["leader"] for change in beside.leaders["changes"] if change["leader"]]
    now = beside.leaders["leader_moves"]
    check(moves in (None, now), f"{now} leader moves, not {moves}: {seen}")
    elected = max((end for _, end in beside.moves()), default=beside.writer["began"])
    check(beside.writer["times"][-1] > elected, "no write was acknowledged after the last leader change")


def told(colours, pair, runs, beside, **more):
    """The entry of a scenario."""
    return entry(*pair, runs, beside, order="bluegreen", failed_attempts=beside.writer["failed_attempts"],
                 failures=beside.writer["failures"], reads=beside.writer["reads"],
                 gaps=beside.writer["gaps"], shared=of_colours.shared(colours), **more)


def two(ctx, pair, leader=None, bare=False, **shape):
    """A BlueGreen cluster of the first version that is to go to the second; (colours, bare gap)."""
    cluster, gap = built(ctx, *pair, bare=bare, leader=leader, blue_green=True, **shape)
    return Colours.of(cluster, pair[1]), gap


def straight(ctx, pair, leader=None):
    """One undisturbed upgrade to the end, in autopilot's own rounds of 10 s."""
    colours, bare = two(ctx, pair, leader, bare=True, autopilot=None)
    begins = colours.cluster.leader()
    with watched(ctx, colours, colours.green, moves=1) as beside:
        run = upgrade(ctx, pair[1], "--soak", "5s").finish()
        colours.cluster.shape = colours.green
    check(sorted(colours.claims(colours.blue)), "blue's volumes went without having been asked for")
    return told(colours, pair, [run], beside, bare=bare, leader_ordinal=int(begins.rsplit("-", 1)[1]))


def ready(ctx, colours, to, *flags):
    """A run that ends with green in step and nothing that serves touched."""
    run = upgrade(ctx, to, "--until", "ready", *flags).finish(expect=7)
    _half_way(colours, run, colours.blue)
    return run


def cut_over(ctx, colours, to):
    """A run that ends with green leading and serving, blue without votes beside it."""
    run = upgrade(ctx, to, "--until", "cutover").finish(expect=7)
    _half_way(colours, run, colours.green)
    return run


def _half_way(colours, run, serving):
    until(lambda: not (wrong := colours.both(serving, serving)) or _no(wrong), 10, "both colours stand", every=0.5)
    resource = colours.cluster.resource()
    check(resource["spec"].get("paused") is True, "the operator is not held off")
    check("baoctl.openbao.org/run" in resource["metadata"].get("annotations", {}), "the run record is gone")
    check(run.result.get("next"), "it does not say what next")


def _no(wrong):
    raise AssertionError("; ".join(wrong))


def aborted(ctx):
    """Stopped with green in step; aborted: nothing of green is left, blue was never touched."""
    colours, _ = two(ctx, PATCH)
    with watched(ctx, colours, colours.blue, moves=0, gone=[colours.green]) as beside:
        first = ready(ctx, colours, PATCH[1])
        last = abort(ctx).finish()
    return told(colours, PATCH, [first, last], beside)


def rolled_back(ctx):
    """Stopped after the cutover; rolled back with everything that was written meanwhile."""
    colours, _ = two(ctx, PATCH)
    with watched(ctx, colours, colours.blue, moves=2, gone=[colours.green]) as beside:
        first = cut_over(ctx, colours, PATCH[1])
        last = rollback(ctx).finish()
    return told(colours, PATCH, [first, last], beside)


def refused(ctx):
    """After a one-way cutover the way back is refused, and the way forward open."""
    colours, _ = two(ctx, ONE_WAY)
    with watched(ctx, colours, colours.green, moves=1) as beside:
        first = cut_over(ctx, colours, ONE_WAY[1])
        audit, pods = Audit(ctx.stack, PLAIN_ADMIN), colours.uids(colours.blue) | colours.uids(colours.green)
        back = rollback(ctx).finish(expect=3)
        check(ONE_WAY[1] in str(back.result["error"]), f"the refusal does not name the version: {back.result['error']}")
        check(not (changes := audit.changes()), f"the refused rollback wrote: {changes}")
        check(colours.uids(colours.blue) | colours.uids(colours.green) == pods, "a pod was replaced")
        if wrong := colours.both(colours.green, colours.green):
            _no(wrong)
        last = promote(ctx).finish()
        colours.cluster.shape = colours.green
    return told(colours, ONE_WAY, [first, back, last], beside)


SCENARIOS = [
    Scenario("bg-one-way", Stage.CI, "blue/green over a one-way door, to the end",
             partial(straight, pair=ONE_WAY), alone=True),
    Scenario("bg-abort", Stage.BLUEGREEN, "stopped with green in step, then aborted", aborted),
    Scenario("bg-rollback", Stage.REAL, "stopped after the cutover, then rolled back with all writes", rolled_back,
             alone=True),
    Scenario("bg-rollback-refused", Stage.BLUEGREEN, "no way back behind a one-way cutover; then to the end", refused)]
