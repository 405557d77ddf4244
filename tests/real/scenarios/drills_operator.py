"""Drills beside the real operator, with its admission lock, its default login and the printed Role."""

from fixture.operated import OperatedCluster
from fixture.outages import delete_all_pods
from fixture.waiting import until
from stack.operator import Operator
from stack.scenarios_run import Context

from .base import Scenario, Stage, check
from .drill_case import NEWER, TEXT, VERSION, Incident, diagnosed, healthy, remedies
from .locked import marks
from .operator_case import Entry, User, beside_other, check_version, operated_cluster, writing
from .repair_case import Case


def _with_data(ctx: Context) -> tuple[Case, OperatedCluster]:
    cluster = operated_cluster(ctx, VERSION, NEWER)
    case = Case(ctx, cluster, kubeconfig=User(ctx, cluster, "--for", "repair").kubeconfig)
    case.store(TEXT)
    return case, cluster


def _recovered(case: Case, version: str = VERSION) -> Entry:
    check(not (left := marks(case.cluster)), f"annotations are left: {left}")
    return healthy(case, version)


def member(ctx: Context) -> Entry:
    """The first pod, which would initialize a new cluster if it started empty, is corrupt."""
    case, cluster = _with_data(ctx)
    case.token = ""
    with writing(ctx, cluster):
        case.corrupt(0)
        Incident(case, limit=1).resolve(diagnosed(case, "corrupt-data")).check_used("member")
    return _recovered(case)


def withheld(ctx: Context) -> Entry:
    """All pods restart while the first is corrupt."""
    case, cluster = _with_data(ctx)
    case.token = ""
    case.corrupt(0)
    delete_all_pods(cluster)
    Incident(case).resolve(diagnosed(case, "no-leader", "corrupt-data", "withheld"))
    return _recovered(case)


def quorum(ctx: Context) -> Entry:
    """Both standbys are corrupt, so the survivor has every acknowledged write."""
    case, cluster = _with_data(ctx)
    case.token = ""
    with writing(ctx, cluster):
        case.lose_quorum(cluster.leader_ordinal())
        Incident(case).resolve(diagnosed(case, "no-leader", "corrupt-data")).check_used("quorum")
    return _recovered(case)


def restore(ctx: Context) -> Entry:
    """A secret was overwritten. `status` cannot detect that, so the user starts with a restore without flags."""
    case, _ = _with_data(ctx)
    file = case.save("before.snap")
    case.store("written by mistake")
    case.token = ""
    diagnosed(case)
    incident = Incident(case)
    check(not incident.run(["baoctl", "restore", *case.on, str(file)]), "the restore needed no flag")
    incident.resolve(incident.result).check_used("--reinitialize")
    return _recovered(case)


def too_old(ctx: Context) -> Entry:
    """The spec returns to 2.6 after 2.7 has led, and the operator replaces every pod. Releases deny that change."""
    case, cluster = _with_data(ctx)
    case.token, case.kubeconfig = "", None
    # The first command also shows that a snapshot needs no earlier upgrade.
    case.save("first.snap")
    case.run("upgrade rolling", "--to", NEWER, "--accept-one-way", "--allow-no-snapshot", "--as-operator")
    cluster.declare(VERSION)
    until(lambda: list(cluster.versions().values()) == [VERSION] * 3, 300, "every server is old again", every=1)
    status = diagnosed(case, "no-leader", "cannot-lead")
    commands = {frozenset(it["command"]["args"]) for it in remedies(status)}
    check(len(commands) == 1 and {"--take-over", NEWER} <= commands.pop(), f"status prints {remedies(status)}")
    Incident(case, limit=1).resolve(status)
    check_version(cluster, NEWER)
    return _recovered(case, NEWER)


SCENARIOS = [
    Scenario(f"drill-locked-{name}", Stage.OPERATOR, summary, body, operator=operator)
    for name, summary, body, operator in (
        ("member", "a corrupt member under the admission lock", member, Operator.RELEASE),
        ("claims", "claims without a pod under the admission lock", withheld, Operator.RELEASE),
        ("quorum", "lost quorum under the admission lock", quorum, Operator.RELEASE),
        ("restore", "a restore under the admission lock", restore, Operator.RELEASE),
        ("too-old", "the spec returns to a version that cannot lead", too_old, Operator.LEGACY),
    )
]
SCENARIOS += beside_other(Operator.LEGACY, SCENARIOS, "drill-locked-member")
SCENARIOS += beside_other(Operator.MAIN, SCENARIOS, *(it.name for it in SCENARIOS if it.operator is Operator.RELEASE))
