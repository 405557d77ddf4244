"""The cluster tells who has run what, to a machine that ran none of it."""

import json
import shlex
from typing import Any

from fixture.waiting import until
from stack.operator import Operator
from stack.scenarios_run import Context

from .base import NAMESPACE, ON, Baoctl, Scenario, Stage, check, entry, image_of
from .chart_case import FROM, TO, Entry
from .drill_case import TEXT, Incident, diagnosed, healthy
from .events import on
from .everyday import check_applied, new_pipeline
from .operator_case import operated_cluster
from .repair_case import Case, advice
from .trial_case import IRREVERSIBLE, NEW, OLD, REFUSED

_CANARY = "canary-7f3a91"
_PAUSED = 7
_LEASE = "baoctl-prod.history"
_WAIVER = ("--ignore-check", "kube.clock-skew")


def _events(ctx: Context, namespace: str = NAMESPACE) -> list[dict[str, Any]]:
    listed = ctx.stack.kubectl("get", "events", "-n", namespace, "--field-selector", "source=baoctl", "-o", "json")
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


def of_operator(ctx: Context) -> Entry:
    """A new cluster is paused, and its upgrade is refused, killed, halted, paused and finished."""
    cluster = operated_cluster(ctx, OLD, NEW)
    where = (cluster.name, "-n", cluster.namespace)
    consent = ("--as-operator", "--yes")

    def start(command: str, *flags: object, **options: Any) -> Baoctl:
        return Baoctl(ctx, *command.split(), *where, *flags, **options)

    def status() -> dict[str, Any]:
        return dict(start("status", output="json").finish().result)

    start("pause").finish()
    check("baoctl resume" in start("status", output="human").finish().stdout, "status does not end the pause")
    start("upgrade rolling", "--to", NEW, *consent).finish(REFUSED)

    killed = start("upgrade rolling", "--to", NEW, *IRREVERSIBLE, *consent, kill_at=on("podDone"))
    first = killed.killed().pod
    completed = cluster.resource()["status"]["upgrade"]["completedPods"]
    check([f"{cluster.name}-{it}" for it in completed] == [first], f"{first} is done, but the status has {completed}")
    seen = status()
    check(first in seen["rollback"]["endsIfElected"] and "leaseRenewedAgoS" in seen, str(seen))

    start("resume", *consent, "--verify", f"echo {_CANARY}; false").finish(5)
    paused = start("resume", *consent, "--verify", "true")
    paused.until(on("leaseAcquired"))
    start("pause", "--wait").finish()
    paused.finish(_PAUSED)
    (upgrading,) = (it for it in cluster.resource()["status"]["conditions"] if it["type"] == "Upgrading")
    check(upgrading["reason"] == "Paused", f"the paused run reads {upgrading}")
    last = start("resume", *consent, "--no-verify").finish()

    elsewhere = {"XDG_STATE_HOME": str(ctx.workdir / "another-machine")}
    refusal, upgrade = start("report", output="json", environment=elsewhere).finish().result["runs"]
    results = [it.get("end", {}).get("result") for it in (*refusal["attempts"], *upgrade["attempts"])]
    check(results == ["refused", None, "halted", "paused", "finished"], str(results))
    check("--accept-one-way" in str(upgrade["attempts"][0]["waivers"]), str(upgrade))
    check(upgrade["attempts"][-1]["waivers"] == ["--no-verify"], str(upgrade))
    described = ctx.stack.kubectl("describe", "openbaocluster", *where).stdout
    for reason in ("RunRefused", "RunStarted", "RunHalted", "RunPaused", "PointOfNoReturn", "RunFinished"):
        check(reason in described, f"kubectl describe lacks {reason}: {described[-3000:]}")
    check(_CANARY not in str((upgrade, _events(ctx, cluster.namespace))), "the canary is in an Event or in the history")
    return entry(OLD, NEW, [last])


def downgrade(ctx: Context) -> Entry:
    """The printed command ends a pause by kubectl. The operator denies a downgrade, so only a snapshot goes back."""
    cluster = operated_cluster(ctx, TO, FROM, replicas=1)
    where = (cluster.name, "-n", cluster.namespace)
    cluster.patch("openbaoclusters", cluster.name, {"spec": {"paused": True}}, "kubectl-patch")
    status = Baoctl(ctx, "status", *where, output="human").finish().stdout
    (unpause,) = (line for line in status.splitlines() if line.strip().startswith("kubectl"))
    ctx.stack.kubectl(*shlex.split(unpause)[1:])
    check(not cluster.resource()["spec"]["paused"], "the operator is still paused")

    flags = ("--to", FROM, "--as-operator", "--allow-downtime", "--yes")
    refused = Baoctl(ctx, "upgrade", "rolling", *where, *flags).finish(REFUSED)
    failed = {it["id"] for it in refused.result["findings"] if it["verdict"] == "fail"}
    check(failed == {"kube.admission", "version.no-downgrade"}, f"the failed checks are {failed}")
    first = next(it["command"] for it in advice(refused.result) if "command" in it)
    check(first["args"][:2] == ["snapshot", "save"], f"the first printed command is {first}")
    return entry(TO, TO, [Baoctl(ctx, *first["args"], output="json").finish()], replicas=1)


def old_standby(ctx: Context) -> Entry:
    """The operator stops after a new server has led, and the last old server can no longer lead."""
    cluster = operated_cluster(ctx, OLD, NEW)
    cluster.place_leader(0)
    case = Case(ctx, cluster)
    case.store(TEXT)
    case.token = ""

    def partition() -> int:
        strategy = cluster.object("statefulsets", cluster.name)["spec"]["updateStrategy"]
        return int(strategy["rollingUpdate"]["partition"])

    cluster.declare(NEW)
    until(lambda: cluster.versions().get("prod-2") == NEW, 180, "the first server is replaced", every=0.2)
    until(lambda: partition() == 1, 180, "the operator releases the second server", every=0.1)
    cluster.operator.stop()
    try:
        until(lambda: cluster.versions().get("prod-1") == NEW, 180, "the second server is replaced", every=0.5)
        cluster.wait()
        until(lambda: cluster.leader() != "prod-0" or cluster.step_down(), 90, "a new server leads")
        ctx.stack.kubectl("exec", "-n", cluster.namespace, "prod-0", "--", "kill", "1")
        status = diagnosed(case, "cannot-lead")
        check(status["rollback"] == {"state": "impossible"}, str(status["rollback"]))
        check("no operator runs" in str(status["assessment"]["notes"]), str(status["assessment"]))
        Incident(case, limit=1).resolve(status).check_used("--take-over")
    finally:
        cluster.operator.start()
    return healthy(case, NEW)


SCENARIOS = [
    Scenario("history-chart", Stage.CHART, "Events and the history tell each run", of_chart),
    Scenario(
        "history-operator", Stage.OPERATOR, "the same, with true checkpoints", of_operator, operator=Operator.RELEASE
    ),
    Scenario("operator-downgrade", Stage.OPERATOR, "a denied patch downgrade", downgrade, operator=Operator.RELEASE),
    Scenario(
        "operator-old-standby", Stage.OPERATOR, "the first command ends it", old_standby, operator=Operator.RELEASE
    ),
]
