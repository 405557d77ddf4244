"""Drills in which Raft's own configuration or log is wrong, or a pending change is in the way of a repair."""

from __future__ import annotations

import json
from dataclasses import replace
from functools import partial

from fixture.key_holder import KeyHolder
from fixture.outages import delete_all_pods
from fixture.waiting import until
from stack.scenarios_run import Context

from .base import Baoctl, Scenario, Stage, check, image_of
from .chart import token
from .chart_case import Entry, installed
from .drill_case import TEXT, VERSION, Incident, diagnosed, healthy, problems
from .repair_case import Case, self_joining
from .trial_case import REFUSED, expect

_OLDER = "2.6.1"


def _upgrade(case: Case, *flags: object, environment: dict[str, str] | None = None) -> Baoctl:
    words = case.words("upgrade rolling", *flags)
    return Baoctl(case.ctx, *words, environment=environment or token(case.cluster))


def loopback(ctx: Context, have_joined: bool) -> Entry:
    """A server that was initialized with a loopback address is scaled to three."""
    cluster = installed(ctx, VERSION, replicas=1, cluster_addr="https://127.0.0.1:8201", retry_join=(0,))
    case = Case(ctx, cluster)
    case.store(TEXT)
    cluster.helm_upgrade(replicas=3)
    cluster.shape = replace(cluster.shape, replicas=3)
    status = diagnosed(case, "loopback-address", "empty", tolerated=("unavailable",))
    check(status["health"]["leader"] == "prod-0" and status["health"]["voters"] == 1, str(status["health"]))
    first = problems(status)[0]["nextSteps"][0]
    check(first["command"]["program"] == "helm" and "clusterAddr" in first["description"], str(first))
    cluster.helm_upgrade(cluster_addr="")
    if have_joined:
        delete_all_pods(cluster)
        cluster.wait(120)
        error = case.refused("repair member", "prod-0", saying="is the leader")
        check("step-down" not in json.dumps(error), f"a step-down is advised: {error}")
    status = diagnosed(case, "loopback-address", tolerated=() if have_joined else ("empty", "unavailable"))
    Incident(case, limit=1).resolve(status).check_used("--survivor")
    cluster.step_down()
    return healthy(case)


def recovery_mode(ctx: Context) -> Entry:
    """A standby restarts in recovery mode, gets a recovery token, and returns with another Raft log."""
    case, cluster = self_joining(ctx, shamir=True)
    case.store(TEXT)
    ordinal = (cluster.leader_ordinal() + 1) % 3
    cluster.helm_upgrade(server={"extraArgs": "-recovery"})
    error = _upgrade(case, "--wait-for-unseal").finish(REFUSED).result["error"]
    check("recovery mode" in error["message"], str(error))

    cluster.delete_pod(ordinal)
    path = "sys/generate-recovery-token"
    nonce = until(lambda: cluster.node(ordinal).ask("PUT", f"{path}/attempt", {}).body["nonce"], 60, "a nonce")
    status = diagnosed(case, "unavailable", "template-cannot-start")
    check("runs in recovery mode" in json.dumps(problems(status)), str(problems(status)))
    for key in cluster.keys:
        cluster.node(ordinal).ask("PUT", f"{path}/update", {"key": key, "nonce": nonce}, timeout=60)
    case.write(TEXT)

    cluster.helm_upgrade(server=None)
    with KeyHolder(cluster):
        incident = Incident(case, limit=2)
        incident.run(incident.chosen(diagnosed(case, "unavailable")))
        # That server leads for a few seconds, until the other two depose it.
        log = partial(ctx.stack.kubectl, "logs", "-n", cluster.namespace, f"prod-{ordinal}")
        until(lambda: "leadership lost" in log().stdout, 120, "the server is deposed", every=1)
        for _ in range(20):
            case.write(TEXT)
        incident.resolve(diagnosed(case, "not-replicating")).check_used("member")
    return healthy(case)


def pending_patch(ctx: Context) -> Entry:
    """A standby is damaged while a patch release is pending. The upgrade, and then a downgrade, follow its repair."""
    case, cluster = self_joining(ctx, _OLDER, to=VERSION)
    case.store(TEXT)
    cluster.helm_upgrade(image_of(VERSION))
    case.corrupt((cluster.leader_ordinal() + 1) % 3)
    Incident(case, limit=1).resolve(diagnosed(case, "corrupt-data")).check_used("member")
    case.run("repair quorum", expect=REFUSED)
    (repair,) = case.start("report", *case.on).finish().result["runs"]
    check(repair["operation"].startswith("member repair of prod-"), str(repair))

    policy = Baoctl(ctx, "rbac", "--openbao-policy", output="human").finish().stdout
    cluster.admin("PUT", "sys/policies/acl/upgrade", {"policy": policy})
    limited = cluster.admin("POST", "auth/token/create", {"policies": ["upgrade"], "num_uses": 30})
    refused = _upgrade(case, environment={"BAO_TOKEN": limited.body["auth"]["client_token"]}).finish(REFUSED)
    expect(refused.result, "fail", "use limit", "auth.lifetime")
    _upgrade(case).finish()

    cluster.helm_upgrade(image_of(_OLDER))
    hint = _upgrade(case).finish(REFUSED).result["error"]["hint"]
    check("--ignore-check version.no-downgrade" in hint, hint)
    _upgrade(case, "--ignore-check", "version.no-downgrade").finish()
    return healthy(case, _OLDER)


SCENARIOS = [
    Scenario(f"drill-{name}", Stage.DRILLS, summary, body)
    for name, summary, body in (
        ("loopback-scale-up", "new servers cannot join at a loopback address", partial(loopback, have_joined=False)),
        (
            "loopback-leader",
            "the leader of three has a loopback address",
            partial(loopback, have_joined=True),
        ),
        ("recovery-mode", "a standby restarts with -recovery, and later without", recovery_mode),
        ("pending-patch", "a damaged standby, a use limit and a downgrade", pending_patch),
    )
]
