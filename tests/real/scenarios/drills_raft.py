"""Drills in which Raft's own configuration or log is wrong, or a pending change is in the way of a repair."""

import json
from dataclasses import replace
from functools import partial

from fixture import chart_release
from fixture.key_holder import KeyHolder
from fixture.outages import delete_all_pods
from fixture.waiting import until
from stack.scenarios_run import Context

from .base import Baoctl, Scenario, Stage, built, check, image_of
from .chart import token
from .chart_case import Entry, installed
from .drill_case import NEWER, TEXT, VERSION, Incident, diagnosed, healthy, problems, remedies
from .repair_case import ACCEPT, Case, self_joining
from .trial_case import REFUSED, expect

_OLDER = "2.6.1"


def _upgrade(case: Case, *flags: object, environment: dict[str, str] | None = None) -> Baoctl:
    words = case.words("upgrade rolling", *flags)
    return Baoctl(case.ctx, *words, environment=environment or token(case.cluster))


def loopback(ctx: Context, have_joined: bool, steps_down: bool = False) -> Entry:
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
    if steps_down:
        cluster.admin("PUT", "sys/step-down")
        # Each new leader sends entries to its own loopback address, and so deposes itself.
        incident = Incident(case)
        incident.run(incident.chosen(diagnosed(case, "loopback-address", "no-leader")))
        recovery = incident.chosen(incident.result)
        check(not incident.run(recovery) and ACCEPT in incident.result["error"]["hint"], str(incident.result))
        check(incident.run([*recovery, ACCEPT]), str(incident.result))
        return healthy(case)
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
        until(lambda: cluster.node(ordinal).leads(), 120, "the server leads alone", every=0.1)
        status = diagnosed(case, "removed", tolerated=("wrong-label", "unavailable"))
        check("member" not in str([it["command"] for it in remedies(status)]), f"a repair is advised: {status}")
        case.refused("repair member", f"prod-{(ordinal + 1) % 3}", saying="may hold data that the others lack")
        log = partial(ctx.stack.kubectl, "logs", "-n", cluster.namespace, f"prod-{ordinal}")
        until(lambda: "leadership lost" in log().stdout, 120, "the server is deposed", every=1)
        for _ in range(20):
            case.write(TEXT)
        incident.resolve(diagnosed(case, "not-replicating")).check_used("member")
    return healthy(case)


def old_standby(ctx: Context) -> Entry:
    """`kubectl set image` leaves a standby of an operator's cluster too old to lead. Its template is old, then new."""
    cluster, _ = built(ctx, VERSION, NEWER, leader=0)
    case = Case(ctx, cluster)
    case.store(TEXT)

    def set_image(pod: str, version: str) -> None:
        ctx.stack.kubectl("set", "image", "-n", cluster.namespace, f"pod/{pod}", f"openbao={image_of(version)}")
        until(lambda: cluster.versions().get(pod) == version, 90, f"{pod} runs {version}", every=0.5)
        cluster.wait()

    set_image("prod-1", NEWER)
    set_image("prod-2", NEWER)
    until(lambda: cluster.leader() != "prod-0" or cluster.step_down(), 90, "a new server leads")
    ctx.stack.kubectl("exec", "-n", cluster.namespace, "prod-0", "--", "kill", "1")
    status = diagnosed(case, "cannot-lead")
    until(lambda: all(it.ready for it in cluster.nodes()), 60, "every pod is Ready", every=0.5)
    Incident(case, limit=1).resolve(status).check_used("upgrade rolling")
    healthy(case, NEWER)

    set_image(f"prod-{(cluster.leader_ordinal() + 1) % 3}", VERSION)
    Incident(case, limit=1).resolve(diagnosed(case, "cannot-lead")).check_used("delete pod")
    return healthy(case, NEWER)


def pending_patch(ctx: Context) -> Entry:
    """A standby is damaged while a new release is pending. An upgrade, and then a downgrade, follow its repair."""
    case, cluster = self_joining(ctx, _OLDER, to=VERSION)
    case.store(TEXT)
    cluster.helm_upgrade(image_of(NEWER))
    case.corrupt((cluster.leader_ordinal() + 1) % 3)
    first = problems(diagnosed(case, "corrupt-data", tolerated=("pending-irreversible",)))[0]["nextSteps"]
    revert = next(it for it in first if it.get("command", {}).get("program") in ("helm", "baoctl"))
    printed = (revert["command"]["args"], ctx.workdir, revert["description"])
    cluster.values = chart_release.run_printed(ctx.stack, cluster.api, cluster.values, *printed)
    check("helm" not in json.dumps(problems(diagnosed(case, "corrupt-data"))), "the revert is still advised")
    cluster.helm_upgrade(image_of(VERSION))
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
        ("loopback-step-down", "that leader has stepped down", partial(loopback, have_joined=True, steps_down=True)),
        ("recovery-mode", "a standby restarts with -recovery, and later without", recovery_mode),
        ("old-standby", "one standby is too old to lead", old_standby),
        ("pending-patch", "a damaged standby, a use limit and a downgrade", pending_patch),
    )
]
