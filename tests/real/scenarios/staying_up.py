"""A run halts at the first new pod that would not stay up."""

from collections.abc import Mapping
from functools import partial
from typing import Any

from fixture.chart_values import PROBE_PATH
from stack.scenarios_run import Context

from .base import Baoctl, Scenario, Stage, check, entry, image_of
from .chart import served, token
from .chart_case import Entry, check_secret
from .repair_case import HALTED, advice
from .rest import pod_uids
from .restarted import renewed
from .service_case import check_mentions, commands
from .trial_case import (
    OLD,
    REFUSED,
    Result,
    Tried,
)

_MISTYPED_PATH = "/v1/sys/healthz"
_MAX_ATTEMPTS = 3


def _sidecar(*command: str) -> dict[str, Any]:
    return {"extra_containers": ({"name": "shipper", "image": image_of(OLD), "command": command},)}


def _follow(user: Tried, result: Result) -> Result:
    """Run the printed commands up to the first one that continues the run, and return its result."""
    steps = (result.get("halt") or {}).get("nextSteps") or advice(result)
    for program, *words in commands({"nextSteps": steps}):
        user.ctx.say(f"  $ {program} {' '.join(words)}")
        if program == "kubectl":
            user.ctx.stack.kubectl(*words)
        elif program == "baoctl" and words[0] in ("resume", "upgrade"):
            run = Baoctl(user.ctx, *words, "--yes", environment=token(user.cluster))
            return dict(run.finish((0, REFUSED, *HALTED)).result)
    raise AssertionError(f"no printed command continues the run: {steps}")


def halts(ctx: Context, cause: str, bad: Mapping[str, Any], corrected: Mapping[str, Any]) -> Entry:
    """Only one standby gets the bad values. After they are corrected, the printed commands finish the run."""
    user = Tried(ctx, to=OLD)
    cluster = user.cluster
    before, leader = pod_uids(cluster), cluster.leader()
    cluster.helm_upgrade(**bad)
    with served(ctx, cluster, OLD) as beside:
        # The trial would refuse a wrong probe before any pod gets it.
        result = user.start("upgrade rolling", "--yes", "--no-trial").finish(HALTED, seconds=180).result
        check_mentions(result["halt"], cause)
        kept = [it.name for it in cluster.nodes() if it.uid == before[it.name] and not it.leaving]
        check(len(kept) == 2 and leader in kept, f"the run kept {kept}, and the leader was {leader}")

        cluster.helm_upgrade(**corrected)
        stopped_at = pod_uids(cluster)
        for _ in range(_MAX_ATTEMPTS):
            result = _follow(user, result)
            if result["exitCode"] == 0:
                break
        check(result["exitCode"] == 0, f"the printed commands do not finish the run: {result}")
    renewed(stopped_at, cluster)
    cluster.wait()
    check_secret(cluster)
    return entry(OLD, OLD, [], beside, exit_code=0)


SCENARIOS = [
    Scenario(
        "staying-up-liveness",
        Stage.REPLACEMENT,
        "a mistyped liveness path halts the run",
        partial(
            halts,
            cause="liveness",
            bad={"liveness_probe": True, "liveness_path": _MISTYPED_PATH},
            corrected={"liveness_path": PROBE_PATH},
        ),
    ),
    Scenario(
        "staying-up-readiness",
        Stage.REPLACEMENT,
        "a mistyped readiness path halts the run",
        partial(
            halts,
            cause="readiness",
            bad={"readiness_path": _MISTYPED_PATH},
            corrected={"readiness_path": f"{PROBE_PATH}&uninitcode=503"},
        ),
    ),
    Scenario(
        "staying-up-sidecar",
        Stage.REPLACEMENT,
        "a sidecar that exits at once halts the run",
        partial(halts, cause="shipper", bad=_sidecar("sh", "-c", "exit 1"), corrected=_sidecar("sleep", "3600")),
    ),
]
