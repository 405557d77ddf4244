"""Owns restarts: every pod is new, and nothing else is."""

import re
import shlex


from .base import Baoctl, Scenario, Stage, built, check, entry, resume, watched
from .events import done
from .readme import README
from .rest import pod_uids

VERSION = "2.6.2"


def typed():
    """The words that the README has for it."""
    (line,) = re.findall(r"`(baoctl upgrade rolling [^`]* --restart)`", README.read_text())
    return (*shlex.split(line)[1:], "--yes")


def operated(ctx):
    """The leader in the middle, killed once the first pod was let go, and resumed."""
    cluster, _ = built(ctx, VERSION, leader=1)
    with watched(ctx, cluster, VERSION) as beside:
        first = Baoctl(ctx, *typed(), kill_at=done("release", "prod-2"))
        first.killed()
        last = resume(ctx)
        last.finish()
    renewed(beside.before.uids, cluster)
    check(last.result["leaderMoves"] == 1, f"the leader moved {last.result['leaderMoves']} times")
    return entry(VERSION, VERSION, [first, last], beside)


def renewed(before, cluster):
    """No pod is left that was there before."""
    now = pod_uids(cluster)
    check(not set(now.values()) & set(before.values()), f"pods that were not replaced: {now}")


SCENARIOS = [
    Scenario("restarted", Stage.ROLLING, "every pod replaced on its version, killed in between", operated)]
