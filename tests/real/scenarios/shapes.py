"""Owns the other upgrades: a read replica, a hard kill, a step-down Job and a dry run."""

import shutil

from .base import ON, Baoctl, Before, Scenario, Stage, built, check, consent, entry, watched
from .events import done, started
from .rolling import rolled

FROM, TO = "2.6.2", "2.7.2"


def read_replica(ctx):
    """Today's shape: the read replica first, and never counted as a voter."""
    cluster, bare = built(ctx, FROM, TO, bare=True, shape="since0.4")

    def judge(run, beside):
        check(beside.leaders["leader_moves"] == 1, f"{beside.leaders['leader_moves']} leader moves")
        check(run.result["health"]["voters"] == 3, f"health {run.result['health']}")
        check(cluster.peers()["prod-read-0"] is False, f"peers {cluster.peers()}")
        first = [event.pod for event in run.events if started("release")(event)][0]
        check(first == "prod-read-0", f"{first} went first")

    return rolled(ctx, cluster, FROM, TO, bare=bare, judge=judge)


def hard_kill(ctx):
    """Servers that die at once on SIGTERM, as under the operator's wrapper."""
    cluster, bare = built(ctx, FROM, TO, bare=True, hard_kill=True)

    def judge(run, beside):
        check(beside.leaders["leader_moves"] == 1, f"{beside.leaders['leader_moves']} leader moves")

    return rolled(ctx, cluster, FROM, TO, bare=bare, judge=judge, hard_kill=True)


def job(ctx):
    """Step-down by the operator's executor Job; a finished Job of the same name is in the way."""
    image = "localhost/executor:1"
    cluster, bare = built(ctx, FROM, (TO, image), bare=True, upgrade_spec={"image": image})

    def judge(run, beside):
        check(beside.leaders["leader_moves"] == 1, f"{beside.leaders['leader_moves']} leader moves")
        return {"step_down_via": "job", "step_down_ms": run.saw(done("stepDown")).body["ms"]}

    return rolled(ctx, cluster, FROM, TO, "--step-down-via", "job", bare=bare, judge=judge)


def dry_run(ctx):
    """A dry run and status store nothing. Preflight without a trial creates only the login's ServiceAccount."""
    cluster, _ = built(ctx, FROM, TO)
    before, told = Before(cluster), {}
    with watched(ctx, cluster, TO, rests=False) as beside:
        plan = Baoctl(ctx, "upgrade", "rolling", *ON, "--to", TO, *consent(TO), "--dry-run", output="json").finish()
        human = Baoctl(ctx, "upgrade", "rolling", *ON, "--to", TO, *consent(TO), "--dry-run", output="human").finish()
        status = Baoctl(ctx, "status", *ON, output="json").finish()
        changes = beside.audit.changes(with_trace=True)
        checks = Baoctl(ctx, "preflight", *ON, "--to", TO, *consent(TO), output="json").finish()
        changes += [it for it in beside.audit.changes() if not it.startswith("create") or "/serviceaccounts?" not in it]
        told["requests_by_verb"] = beside.audit.by_verb()
    check(not changes, f"it wrote: {changes}")
    check(not (changed := before.untouched()), f"changed: {changed}")
    check(plan.result["kind"] == "UpgradePlan" and plan.result["plan"]["to"] == TO, plan.stdout)
    for word in (*cluster.shape.pods(), cluster.leader(), "step", TO, "no return"):
        check(word in human.stdout, f"the plan does not say {word!r}: {human.stdout}")
    check(checks.result["kind"] == "PreflightReport", checks.stdout)
    check(not [f for f in checks.result["findings"] if f["verdict"] in ("fail", "unknown")], checks.stdout)
    check(status.result["kind"] == "UpgradeStatus", status.stdout)
    shutil.copy(human.stdout_path, ctx.workdir / "plan.txt")
    return entry(FROM, TO, [plan, human, checks, status], beside, **told)


SCENARIOS = [
    Scenario("read-replica", Stage.ROLLING, "an operator since 0.4, with a read replica", read_replica),
    Scenario("hard-kill", Stage.ROLLING, "servers that die at once on SIGTERM", hard_kill),
    Scenario("step-down-job", Stage.REAL, "step-down by the operator's executor Job", job),
    Scenario("dry-run", Stage.REAL, "dry run, preflight and status write nothing", dry_run)]
