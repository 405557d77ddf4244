"""Owns a BlueGreen cluster of an operator since 0.4, with a read replica: it has no colour, and moves all the same."""

from .base import Scenario, Stage, check
from .blue_green import PATCH, cut_over, ready, rollback, told, two, watched


def there_and_back(ctx):
    """Left alone while green is in step, upgraded before the cutover, put back by the rollback."""
    colours, _ = two(ctx, PATCH, shape="since0.4")
    with watched(ctx, colours, colours.blue, moves=2, gone=[colours.green]) as beside:
        first = ready(ctx, colours, PATCH[1])
        _run(colours, PATCH[0])
        second = cut_over(ctx, colours, PATCH[1])
        _run(colours, PATCH[1])
        last = rollback(ctx).finish()
    _run(colours, PATCH[0])
    return told(colours, PATCH, [first, second, last], beside)


def _run(colours, version):
    found = colours.cluster.versions(read_replicas=True)
    replicas = {name: runs for name, runs in found.items() if name.startswith(f"{colours.cluster.name}-read-")}
    check(replicas, f"there is no read replica among {sorted(found)}")
    check(set(replicas.values()) == {version}, f"the read replicas run {replicas}, not {version}")


SCENARIOS = [
    Scenario("bg-read-replica-back", Stage.BLUEGREEN, "a read replica there and back", there_and_back)]
