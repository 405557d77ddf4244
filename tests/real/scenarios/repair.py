"""`baoctl repair member` and `baoctl repair quorum`."""

from functools import partial

from fixture import Writer
from fixture.key_holder import KeyHolder
from stack.scenarios_run import Context

from .base import ON, PLAIN_ADMIN, Audit, Scenario, Stage, built, check, entry
from .chart_case import Entry, installed
from .locked import locked, marks
from .printed_role import printed_role
from .repair_case import Case
from .unhealthy import reported

VERSION = "2.6.2"
_TEXT = "written before the damage"
_INITIALIZE = 'initialize "a" {\n request "b" {\n operation = "read"\n path = "sys/mounts"\n }\n}\n'


def _check_writer(writer: Writer) -> None:
    report = writer.stop()
    check(report["acknowledged"] and not report["lost"], f"{report['lost']} acknowledged writes are lost")


def member(ctx: Context) -> Entry:
    """The command that status prints replaces a corrupt member, with only the printed permissions."""
    cluster = installed(ctx, VERSION, tls=True)
    case = Case(ctx, cluster)
    case.store(_TEXT)
    with printed_role(ctx, "--for", "repair") as case.kubeconfig, Writer(cluster) as writer:
        case.refused("repair member", "prod-0", saying="is the leader")
        case.corrupt(2)
        problem = reported(ctx, cluster, "corrupt-data")
        case.refused("repair member", "prod-1", saying="fewer than 2 voters")
        (step,) = problem["nextSteps"]
        ctx.say(case.start(*step["command"]["args"], "--dry-run", output="human").finish().stdout)
        check(case.record() is None, "the dry run left a record")
        result = case.start(*step["command"]["args"], "--yes").finish().result
        _check_writer(writer)
    case.check_whole(_TEXT)
    (aside,) = result["repair"]["setAside"]
    check("vault.db" in case.shell(2, f"ls {aside['path']}"), "the old data is not where the result says")
    check(case.paste(result["nextSteps"], "rm") == 1 and "baoctl" not in case.shell(2, "ls"), "it was not removed")
    return entry(VERSION, VERSION, case.runs)


def member_killed(ctx: Context) -> Entry:
    """With a Shamir seal, a healthy member is replaced twice: undisturbed, and killed after each write."""
    cluster = installed(ctx, VERSION, shamir=True, set_node_id=True)
    case = Case(ctx, cluster)
    case.store(_TEXT)
    cluster.helm_upgrade(extra_config=_INITIALIZE)
    audit = Audit(ctx.stack, PLAIN_ADMIN)
    case.refused("repair member", "prod-1", saying="initialize stanzas")
    check(not (changes := audit.changes()), f"a refused repair wrote: {changes}")
    cluster.helm_upgrade(extra_config="")
    with KeyHolder(cluster, after=8), Writer(cluster) as writer:
        run = case.start(*case.words("repair member", "prod-1"), output="human").finish()
        ctx.say(run.stderr + run.stdout)
        check("bao operator unseal" in run.stderr, "it did not ask for the keys")
        case.check_whole(_TEXT)
        case.run_killed("repair member", "prod-2")
        _check_writer(writer)
    case.check_whole(_TEXT)
    return entry(VERSION, VERSION, case.runs, kills=case.kills)


def quorum(ctx: Context, is_killed: bool) -> Entry:
    """The last pod of an OrderedReady StatefulSet is the only survivor."""
    cluster = installed(ctx, VERSION, tls=True)
    case = Case(ctx, cluster)
    case.store(_TEXT)
    case.refused("repair quorum", "--survivor", "prod-2", "--lost", "prod-0,prod-1", saying="quorum is not lost")
    arguments = case.lose_quorum(2)
    choice = case.refused("repair quorum", saying="name the survivor", expect=2)
    if is_killed:
        # Without a token, the node ID comes from the volume and the voters from the log.
        case.token = "unknown-to-the-cluster"
        case.run_killed("repair quorum", *arguments)
    else:
        with printed_role(ctx, "--for", "repair") as case.kubeconfig:
            check(case.paste(choice["nextSteps"], "--survivor") == 1, f"no command was suggested: {choice}")
        report = case.runs[-1].result["repair"]
        check(len(report["setAside"]) == 3 and report["backup"], f"not everything was kept: {report}")
    case.check_whole(_TEXT)
    return entry(VERSION, VERSION, case.runs, kills=case.kills)


def under_lock(ctx: Context) -> Entry:
    """Under the admission lock and without an operator: the first pod's repair, a restore, and lost quorum."""
    cluster, _ = built(ctx, VERSION, leader=1)
    case = Case(ctx, cluster)
    denied = case.store(_TEXT, "deny")
    file = case.save("before.snap")
    stanzas = cluster.object("configmaps", "prod-config-init")["data"]
    with locked(cluster, "before0.4"):
        case.refused("repair member", "prod-0", saying="--as-operator", expect=10)
        case.flags = ("--as-operator",)
        with printed_role(ctx, "--for", "repair", *case.flags) as case.kubeconfig:
            with Writer(cluster) as writer:
                case.run("repair member", "prod-0")
                _check_writer(writer)
            case.check_whole(_TEXT)
            case.store("written later")
            case.run("restore", file)
            case.check_whole(_TEXT, denied)
        case.kubeconfig, case.flags = ctx.stack.kubeconfig_for("master", ("system:masters",)), ()
        arguments = case.lose_quorum(1)
        status = case.start("status", *ON).finish(expect=(0, 10)).result
        check("repair" in str(status["assessment"]["problems"]), f"status suggests no recovery: {status}")
        case.run_killed("repair quorum", *arguments, "--maintenance-override")
        case.check_whole(_TEXT)
    check(cluster.object("configmaps", "prod-config-init")["data"] == stanzas, "the initialize stanzas changed")
    check(not cluster.resource()["spec"].get("paused") and not marks(cluster), f"left behind: {marks(cluster)}")
    return entry(VERSION, VERSION, case.runs, kills=case.kills)


SCENARIOS = [
    Scenario("repair-member", Stage.CI, "a corrupt member is replaced under load", member),
    Scenario(
        "repair-member-killed", Stage.REPAIR, "the same with a Shamir seal, killed after each write", member_killed
    ),
    Scenario("repair-quorum", Stage.REPAIR, "two of three volumes are corrupt", partial(quorum, is_killed=False)),
    Scenario(
        "repair-quorum-killed", Stage.REPAIR, "the same, killed after each write", partial(quorum, is_killed=True)
    ),
    Scenario("repair-locked", Stage.REPAIR, "member, restore and quorum under the admission lock", under_lock),
]
