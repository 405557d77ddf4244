"""The commands that need no flag at a terminal, besides those of the manual's main jobs."""

import re
import shlex
import subprocess
from pathlib import Path

from fixture.chart import ChartCluster
from fixture.key_holder import KeyHolder
from stack.operator import Operator
from stack.scenarios_run import Context

from .base import Scenario, Stage, check, entry
from .chart_case import Entry, check_secret
from .dialogue import CTRL_C, commands
from .guided import temporary_objects
from .locked import marks
from .operator_case import check_version, operated_cluster, under_load
from .page_reader import Reader, blocks, check_quiet, reading, reading_with_chart
from .repair_case import Case
from .rest import pod_uids
from .restarted import renewed

FROM, TO = "2.6.2", "2.7.2"
_REFUSED, _DECLINED, _FORBIDDEN, _INTERRUPTED, _KILLED = 3, 8, 10, 130, 137


def _grant(reader: Reader, flags: str, group: str = "openbao-upgraders") -> None:
    reader.administer(f"baoctl rbac -n vault {flags} --subject group:{group} | kubectl apply -f -")


def blue_green(ctx: Context) -> Entry:
    """An irreversible upgrade with metrics and a read replica, from a Git work tree, and then a restart."""
    spec = {"observability": {"metrics": {"enabled": True}}, "readReplicas": {"replicas": 1}}
    with under_load(ctx, FROM, TO, blue_green=True, spec=spec) as (cluster, beside), reading(ctx, cluster) as reader:
        _grant(reader, "--for bluegreen")
        tree = reader.folder / "repository"
        subprocess.run(["git", "init", "--quiet", tree], check=True)
        shown = reader.run(f"cd {tree}; {blocks('blue-green', 'Upgrade')[0]}")
        check_quiet(shown)
        check_version(cluster, TO)
        (snapshot,) = reader.folder.rglob("*.snap")
        check(tree not in snapshot.parents, f"{snapshot} is in the work tree")
        check(str(snapshot) in "".join(shown.split()), f"the result does not name {snapshot}: {shown}")
        other = reader.finish(reader.type("baoctl report -n default"), _FORBIDDEN)
        check(TO not in other, f"the report of another namespace shows this run: {other}")
        for home in ("$HOME", "$HOME/another-machine"):
            check(TO in reader.run(f"HOME={home} baoctl report -n vault"), f"the report for {home} lacks the run")
        pods = pod_uids(cluster)
        check_quiet(reader.run("baoctl upgrade rolling -n vault --restart"))
        renewed(pods, cluster)
        check(not (left := marks(cluster)), f"annotations are left: {left}")
    return entry(FROM, TO, [], beside, exit_code=0)


def recovery_with_operator(ctx: Context) -> Entry:
    """A snapshot, a repair and a restore. Then a user who may only impersonate is asked before that happens."""
    cluster = operated_cluster(ctx, FROM, TO)
    case = Case(ctx, cluster)
    case.store("saved")
    budget = cluster.object("poddisruptionbudgets", "prod-pdb")["spec"]
    with reading(ctx, cluster) as reader:
        _grant(reader, "--for snapshot")
        _grant(reader, "--for repair")
        reader.run("baoctl snapshot save prod.snap -n vault")
        case.corrupt(0)
        reader.run("baoctl repair member prod-0 -n vault")
        case.store("written by mistake")
        reader.root_token = cluster.token()
        reader.run("baoctl restore prod.snap -n vault")
        case.check_whole("saved")
        check(cluster.object("poddisruptionbudgets", "prod-pdb")["spec"] == budget, "the budget has changed")

        _grant(reader, "--as-operator", "impersonators")
        line = f"baoctl upgrade rolling -n vault --to {TO} --dry-run"
        refusal = reader.finish(reader.type(f"{line} </dev/null", "impersonators"), _REFUSED)
        (complete,) = commands(refusal, "baoctl upgrade")
        check("--as-operator" in complete, f"the refusal does not name the flag: {refusal}")
        reader.finish(reader.type(f"{shlex.join(complete)} </dev/null", "impersonators"))
        for answer, code in (("n", _DECLINED), ("y", 0)):
            dialogue = reader.type(line, "impersonators")
            dialogue.answer("Impersonate the operator?", answer)
            reader.finish(dialogue, code)
        guide = reader.type(f"baoctl upgrade --to {TO}", "impersonators")
        guide.answer("Namespace of the cluster:", cluster.namespace)
        guide.answer("Impersonate the operator?", "y")
        guide.answer(f"[type {TO} to accept]", "")
        reader.finish(guide, _DECLINED)
    return entry(FROM, FROM, exit_code=0)


def _holds_token(folder: Path) -> list[Path]:
    files = (it for it in folder.rglob("*") if it.is_file() and it.name != "bao" and it.suffix != ".snap")
    return [it for it in files if re.search(rb"\bs\.[A-Za-z0-9]{24}\b", it.read_bytes())]


def with_chart(ctx: Context) -> Entry:
    """Three servers with a Shamir seal and no TLS. The user has only the root token."""
    with reading_with_chart(ctx, FROM, TO, shamir=True) as reader:
        cluster = reader.cluster
        assert isinstance(cluster, ChartCluster)
        _grant(reader, "")
        refusal = reader.finish(reader.start("baoctl repair member openbao-1 -n vault"), _FORBIDDEN)
        (rbac,) = commands(refusal, "baoctl rbac")
        reader.administer(f"{shlex.join(rbac)} --subject group:openbao-upgraders | kubectl apply -f -")
        # A command that restarts nothing asks nothing.
        for line in ("status", "preflight", "upgrade rolling", "pause", "resume"):
            reader.finish(reader.type(f"baoctl {line} -n vault"))
        # Without a confirmation, no one is known to unseal, and no root token is exchanged.
        for line in ("--restart </dev/null", "--restart --yes"):
            dialogue = reader.type(f"baoctl upgrade rolling -n vault {line}", BAO_TOKEN=reader.root_token)
            refusal = reader.finish(dialogue, _REFUSED)
            check("--wait-for-unseal" in refusal and "auth.not-root" in refusal, f"the refusal is {refusal}")
        stored = reader.folder / ".vault-token"
        stored.write_text("s.anotherClustersToken")
        dialogue = reader.type("baoctl upgrade rolling -n vault --restart")
        dialogue.answer("[y/N]", CTRL_C)
        reader.finish(dialogue, _INTERRUPTED)
        stored.unlink()
        # The next exchange removes the token of a command that was killed.
        killed = reader.type("timeout --foreground -s KILL 25 baoctl upgrade rolling -n vault --restart")
        killed.answer("Token for", reader.root_token)
        killed.read_to("[y/N]")
        reader.run("baoctl snapshot save prod.snap -n vault")
        reader.finish(killed, _KILLED)
        check(len(left := temporary_objects(cluster)) == 2, f"the waiting command had {left}")
        with KeyHolder(cluster, after=2):
            pods = pod_uids(cluster)
            restart = reader.start("baoctl upgrade rolling -n vault --restart")
            shown = reader.finish(restart)
            check(restart.questions == 2 and "You must unseal" in shown, f"the questions are in {shown}")
            check_quiet(shown)
            renewed(pods, cluster)
            check(not (left := temporary_objects(cluster)), f"these remain in OpenBao: {left}")
            shown = reader.run("baoctl restore prod.snap -n vault")
            check("could not be revoked" not in shown, f"the restore has erased that token: {shown}")
        plan = reader.run("baoctl restore prod.snap -n vault --reinitialize --dry-run")
        check("the backup goes to" in " ".join(plan.split()), f"the plan has no backup: {plan}")
        check_secret(cluster)
        check(not (files := _holds_token(reader.folder)), f"these files have a token: {files}")
    return entry(FROM, FROM, exit_code=0)


SCENARIOS = [
    Scenario("short-chart", Stage.MANUAL, "a restart and a restore with a root token", with_chart, needs_chart=True),
    *(
        Scenario(name, Stage.OPERATOR, summary, body, operator=Operator.RELEASE)
        for name, summary, body in (
            ("short-bluegreen", "blue/green and a restart with only the version", blue_green),
            ("short-recovery", "repairs without a flag, and the question before impersonation", recovery_with_operator),
        )
    ),
]
