"""Owns clusters of the plain Helm chart that are upgraded without a token."""

from .base import ON, Baoctl, Scenario, Stage, check, entry
from .chart import access, served, upgraded
from .chart_disturbed import released
from .events import started

_CONSENT = ("--accept-one-way", "--allow-no-snapshot")


def tokenless(ctx):
    """Nobody may ask the leader to step down: it goes last, and hands over as it ends."""
    frm, to = "2.6.2", "2.7.2"
    cluster = upgraded(ctx, frm, to, leader=1)
    leader = cluster.leader()
    words = ("upgrade", "rolling", *ON, "--yes", *access(ctx, cluster), *_CONSENT)
    with served(ctx, cluster, to) as beside:
        refused = Baoctl(ctx, *words).finish(expect=3)
        check("--no-token" in str(refused.result["error"]), f"the refusal is {refused.result['error']}")
        # Without a token, nothing can show whether 2.7 lacks the plugin of a mount.
        doubt = Baoctl(ctx, *words, "--no-token").finish(expect=3).result["error"]
        check("cannot read the mounts" in doubt["message"] and "--no-trial" in doubt["hint"], str(doubt))
        last = Baoctl(ctx, *words, "--no-token", "--no-trial").finish()
    check(released(last)[-1:] == [leader], f"{released(last)} were let go, {leader} led")
    check(not last.saw(started("stepDown")), "somebody was asked to step down")
    check(beside.leaders["leader_moves"] == 1, f"{beside.leaders['leader_moves']} leader moves")
    return entry(frm, to, [refused, last], beside)


SCENARIOS = [Scenario("chart-no-token", Stage.CHART, "the same without a token", tokenless)]
