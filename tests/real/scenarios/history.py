"""The cluster tells who has run what, to a machine that ran none of it."""

from __future__ import annotations

import json
from typing import Any

from stack.scenarios_run import Context

from .base import NAMESPACE, ON, Baoctl, Scenario, Stage, check, entry, image_of
from .chart_case import FROM, TO, Entry
from .events import on
from .everyday import check_applied, new_pipeline
from .trial_case import NEW, REFUSED

_CANARY = "canary-7f3a91"
_LEASE = "baoctl-prod.history"
_WAIVER = ("--ignore-check", "kube.clock-skew")


def _events(ctx: Context) -> list[dict[str, Any]]:
    listed = ctx.stack.kubectl("get", "events", "-n", NAMESPACE, "--field-selector", "source=baoctl", "-o", "json")
    return list(json.loads(listed.stdout)["items"])


def of_chart(ctx: Context) -> Entry:
    """A refused, a killed and resumed, and a halted run leave their story, and no canary."""
    pipeline = new_pipeline(ctx)
    cluster = pipeline.cluster
    ctx.stack.ensure_images(image_of(TO), image_of(NEW))
    reader = {**pipeline.reader, "environment": {"XDG_STATE_HOME": str(ctx.workdir / "another-machine")}}

    def runs() -> list[dict[str, Any]]:
        return list(Baoctl(ctx, "report", *ON, output="json", **reader).finish().result["runs"])

    pipeline.upgrade().finish()
    check(not runs() and not _events(ctx), "an idle run has left a trace")

    cluster.helm_upgrade(image_of(NEW))
    for _ in range(2):
        pipeline.upgrade().finish(REFUSED)
    check([(it["reason"], it["count"]) for it in _events(ctx)] == [("RunRefused", 2)], str(_events(ctx)))

    cluster.helm_upgrade(image_of(TO))
    pipeline.upgrade(kill_at=on("podReplaced")).killed()
    resumed = pipeline.upgrade(*_WAIVER).finish()
    check_applied(cluster)

    cluster.helm_upgrade(server={"extraEnvironmentVars": {"CANARY": _CANARY}})
    pipeline.upgrade("--verify", f'echo {_CANARY}; test "$BAOCTL_PHASE" != after-pod').finish(5)

    refusal, upgrade, restart = runs()
    check(refusal["to"] == NEW and "version.one-way-pair" in refusal["attempts"][1]["end"]["causes"], str(refusal))
    killed, last = upgrade["attempts"]
    check((upgrade["from"], upgrade["to"]) == (FROM, TO) and killed["user"].endswith(":deploy"), str(upgrade))
    check("end" not in killed and last["end"]["result"] == "finished", str(upgrade))
    check(last["waivers"] == [" ".join(_WAIVER)] and last["consent"] == "yes", str(last))
    check(upgrade["snapshot"]["sha256"] == resumed.result["snapshot"]["sha256"], str(upgrade))
    check(restart["attempts"][0]["end"]["result"] == "halted", str(restart))

    described = ctx.stack.kubectl("describe", "statefulset", "prod", "-n", NAMESPACE).stdout
    for reason in ("RunStarted", "PodReplaced", "RunResumed", "LeaderChanged", "RunFinished", "RunHalted"):
        check(reason in described, f"kubectl describe lacks {reason}: {described[-3000:]}")
    stored = ctx.stack.kubectl("get", "lease", _LEASE, "-n", NAMESPACE, "-o", "json").stdout
    check(_CANARY not in stored + str(_events(ctx)), "the canary is in an Event or in the history")

    ctx.stack.kubectl("annotate", "lease", _LEASE, "-n", NAMESPACE, "--overwrite", "baoctl.openbao.org/run-1={")
    text = Baoctl(ctx, "report", *ON, output="human", **reader).finish().stdout
    check(f"rolling upgrade from {FROM} to {TO}" in text and "run-1 is damaged" in text, text)
    return entry(FROM, TO, [resumed])


SCENARIOS = [Scenario("history-chart", Stage.CHART, "Events and the history tell each run", of_chart)]
