"""Runs the advice about credentials and read replicas that repairs print."""

import json
import shlex

from fixture.waiting import until
from stack.operator import Operator
from stack.scenarios_run import Context

from .base import Scenario, Stage, built, check
from .chart_case import Entry
from .drill_case import TEXT, VERSION, Incident, healthy, remedies
from .operator_case import operated_cluster
from .repair_case import Case, self_joining


def erased_token(ctx: Context) -> Entry:
    """The snapshot is older than the token, so undoing the restore must not need that token."""
    case, _ = self_joining(ctx)
    case.store("in the snapshot")
    snapshot = case.save("before.snap")
    case.store(TEXT)
    case.renew_token()
    file = ctx.workdir / "token"
    file.touch(0o600)
    file.write_text(case.token)
    case.token = ""
    run = case.start(*case.words("restore", snapshot, "--token-file", file), output="ndjson").finish()
    file.unlink()

    header, *events, last = map(json.loads, run.stdout.splitlines())
    check("schema" in header, f"the stream starts with {header}")
    check([it["seq"] for it in events] == list(range(1, len(events) + 1)), "the events are not consecutive")
    steps = [it["event"]["description"] for it in events if it["event"]["type"] == "repairStep"]
    check(steps == [it["description"] for it in last["result"]["repair"]["steps"]], f"the streamed steps are {steps}")
    case.start("replay", run.stdout_path.name, output="human").finish()

    incident = Incident(case)
    check(incident.run(incident.chosen(last["result"])), f"undoing the restore failed: {incident.result}")
    return healthy(case)


def self_init_login(ctx: Context) -> Entry:
    """The role that `rbac --self-init` prints can restore a snapshot."""
    case = Case(ctx, built(ctx, VERSION, shape="before0.4")[0])
    for request in json.loads(case.start("rbac", *case.on, "--self-init").finish().stdout):
        case.cluster.admin("POST", request["path"], request.get("policy") or request["data"])
    case.store(TEXT)
    snapshot = case.save("before.snap")
    case.store("written by mistake")
    case.token = ""

    lines = case.start("rbac", *case.on, "--self-init", output="human").finish().stdout.splitlines()
    commands = [shlex.split(it[1:]) for it in lines if it.startswith(("#   kubectl", "#   baoctl"))]
    for command in commands:
        if command[0] == "kubectl":
            Incident(case).run(command)
    status = next(it for it in commands if it[1] == "status")
    case.run("restore", snapshot, *status[2 + len(case.on) :])
    return healthy(case)


def read_replicas(ctx: Context) -> Entry:
    """The printed commands stop a read replica for a quorum recovery, and prepare its return."""
    cluster = operated_cluster(ctx, VERSION, spec={"readReplicas": {"replicas": 1}})
    case = Case(ctx, cluster)
    case.store(TEXT)
    arguments = (*case.lose_quorum(0), "--as-operator")

    def follow(expect: int) -> None:
        for step in remedies(case.run("repair quorum", *arguments, expect=expect)):
            Incident(case).run([step["command"]["program"], *step["command"]["args"]])

    follow(3)
    until(lambda: not cluster.nodes(read_replicas=True), 60, "the read replica stops")
    follow(0)
    cluster.wait(120)
    return healthy(case)


SCENARIOS = [
    Scenario("restore-erased-token", Stage.REPAIR, "the event stream of a restore, and how to undo it", erased_token),
    Scenario("restore-self-init-login", Stage.REPAIR, "a restore with the printed login", self_init_login),
    Scenario(
        "operator-quorum-read-replica",
        Stage.OPERATOR,
        "a quorum recovery with a read replica",
        read_replicas,
        operator=Operator.RELEASE,
    ),
]
