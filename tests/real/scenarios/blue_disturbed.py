"""Owns what happens to blue while green takes over."""

import signal

from fixture import processes

from .base import Scenario, Stage, check
from .blue_green import ONE_WAY, told, two, upgrade, watched
from .events import member, on

TO = ONE_WAY[1]


def leader_dies(ctx):
    """The process of blue's leader is killed between two promotions."""
    # In autopilot's own rounds the second is not carried out by then.
    colours, _ = two(ctx, ONE_WAY, autopilot=None)
    cluster = colours.cluster
    leader = cluster.leader()
    server = processes.of(cluster, leader)
    with watched(ctx, colours, colours.green) as beside:
        run = upgrade(ctx, TO)
        for _ in range(2):
            run.until(member("promote"))
        processes.send(server, signal.SIGKILL)
        ctx.say(f"  the server of {leader} was killed")
        run.finish()
        cluster.shape = colours.green
    check(run.saw(on("leaderLost")), "nobody was told that the leader was lost")
    return told(colours, ONE_WAY, [run], beside, leader_killed=True,
                leaders=[one["leader"] for one in beside.leaders["changes"]])


SCENARIOS = [
    Scenario("bg-leader-dies", Stage.BLUEGREEN,
             "blue's leader is killed while green is promoted", leader_dies, alone=True)]
