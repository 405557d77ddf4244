"""`baoctl restore`."""

import secrets
import shutil
import subprocess
import time
from datetime import datetime
from functools import partial
from pathlib import Path
from typing import Any

from fixture import build, build_chart
from fixture.key_holder import KeyHolder
from fixture.waiting import until
from stack import images
from stack.scenarios_run import Context

from .base import ON, Scenario, Stage, built, check, entry, image_of
from .chart import run_on
from .chart_case import Entry, installed
from .printed_role import printed_role
from .repair_case import ACCEPT, Case

OLD, NEW = "2.6.2", "2.7.2"
_TEXT, _LATER = "in the snapshot", "written later"
# Snapshots of other clusters, with other static keys.
_FOREIGN = Path(__file__).parents[2] / "it/fixtures/openbao"


def foreign_snapshot(version: str) -> Path:
    return _FOREIGN / version / "snapshot-leader.snap"


def _diverge(case: Case) -> None:
    """Change the secret, allow the token that the snapshot denies, and use a token that it lacks."""
    case.store(_LATER)
    case.renew_token()


def running(ctx: Context) -> Entry:
    """A restore, the printed way back, and a restore that is killed after each write."""
    case = Case(ctx, installed(ctx, OLD, tls=True))
    denied = case.store(_TEXT, "deny")
    file = case.save("before.snap")
    _diverge(case)
    case.refused("restore", foreign_snapshot(NEW), saying="2.6.2 cannot use it")
    case.refused("restore", foreign_snapshot(OLD), ACCEPT, saying="--different-seal-key")
    case.check_whole(_LATER)
    with printed_role(ctx, "--for", "restore") as case.kubeconfig:
        result = case.run("restore", file)
    case.kubeconfig = None
    case.check_whole(_TEXT, denied)
    case.renew_token()
    check(case.paste(result["nextSteps"], "restore") == 1, "no way back was printed")
    case.check_whole(_LATER)
    case.renew_token()
    case.run_killed("restore", file)
    case.check_whole(_TEXT, denied)
    return entry(OLD, OLD, case.runs, kills=case.kills)


def shamir(ctx: Context) -> Entry:
    """With a Shamir seal: the cluster's own snapshot, onto empty volumes, and one with other keys."""
    source = build_chart(ctx.stack, namespace="vault-source", version=OLD, replicas=1, shamir=True, tls=False)
    try:
        other = Case(ctx, source)
        other.store("of another cluster")
        other_file = ctx.workdir / "other.snap"
        other.start("snapshot", "save", "prod", "-n", source.namespace, other_file, *other.flags).finish()
        other_token = source.token()
    finally:
        source.delete()
    cluster = installed(ctx, OLD, shamir=True)
    case = Case(ctx, cluster)
    denied = case.store(_TEXT, "deny")
    file = case.save("before.snap")
    with KeyHolder(cluster, after=2):
        for flags in ((), ("--reinitialize",)):
            _diverge(case)
            case.run("restore", file, *flags)
            case.check_whole(_TEXT, denied)
        case.renew_token()
        case.refused("restore", other_file, ACCEPT, saying="--different-seal-key")
        cluster.keys = source.keys
        case.run("restore", other_file, ACCEPT, "--different-seal-key")
    cluster.use_token(other_token)
    case.check_whole("of another cluster")
    return entry(OLD, OLD, case.runs)


def another_cluster(ctx: Context) -> Entry:
    """The snapshot of another operator cluster with the same seal key, and then onto empty volumes."""
    cluster, _ = built(ctx, OLD)
    source = build(ctx.stack, name="prod", namespace="vault-source", version=OLD, replicas=1, seal=cluster)
    try:
        other = Case(ctx, source)
        denied = other.store(_TEXT, "deny")
        file = ctx.workdir / "other.snap"
        other.start("snapshot", "save", "prod", "-n", source.namespace, file).finish()
        other_token = source.token()
    finally:
        source.delete()
    case = Case(ctx, cluster)
    case.follow(case.run("restore", file, expect=3), "restore", accepting_loss=True)
    cluster.use_token(other_token)
    case.check_whole(_TEXT, denied)
    case.store(_LATER)
    case.run("restore", file, "--reinitialize", ACCEPT)
    case.check_whole(_TEXT, denied)
    return entry(OLD, OLD, case.runs)


def same_names(ctx: Context) -> Entry:
    """Staging has production's seal key, node IDs and addresses. Only its data differs."""
    key = secrets.token_hex(32)
    seal = f'seal "static" {{\n  current_key = "{key}"\n  current_key_id = "1"\n}}\n'
    values: dict[str, Any] = {"replicas": 1, "set_node_id": True, "seal": seal, "tls": False}
    source = build_chart(ctx.stack, namespace="vault-source", version=OLD, **values)
    try:
        staging = Case(ctx, source)
        staging.store("of staging")
        foreign, staging_token = staging.save("staging.snap"), source.token()
    finally:
        source.delete()
    cluster = installed(ctx, OLD, **values)
    case, own_token = Case(ctx, cluster), cluster.token()
    case.store(_TEXT)
    own = case.save("prod.snap")
    case.store(_LATER)
    with printed_role(ctx, "--for", "restore") as case.kubeconfig:
        # Without a token, only the server's database can tell.
        for token, flags in (("", ("--reinitialize",)), (case.token, ())):
            case.token = token
            case.refused("restore", foreign, *flags, saying="with another cluster's")
            plan = case.run("restore", own, *flags, "--dry-run")
            check("snapshot is from" not in str(plan["warnings"]), f"the plan names another source: {plan}")
        case.check_whole(_LATER)
        case.run("restore", own)
        case.check_whole(_TEXT)

        result = case.follow(case.run("restore", foreign, expect=3), "restore", accepting_loss=True)
        cluster.use_token(staging_token)
        case.check_whole("of staging")
        case.renew_token()
        case.follow(result, "restore", accepting_loss=True)
        cluster.use_token(own_token)
        case.check_whole(_TEXT)

        # A rebuilt cluster has nothing to lose, although it is initialized.
        cluster.reinstall()
        until(lambda: cluster.node(0).health(), 90, "the empty server responds")
        case.token = ""
        case.run("restore", own, "--reinitialize", "--dry-run")
        cluster.node(0).ask("PUT", "sys/init", {"recovery_shares": 1, "recovery_threshold": 1}, timeout=60)
        until(lambda: cluster.node(0).leads(), 60, "the rebuilt cluster has a leader")
        case.run("restore", own, "--reinitialize")
    case.check_whole(_TEXT)
    return entry(OLD, OLD, case.runs, replicas=1)


def downgrade(ctx: Context, is_killed: bool) -> Entry:
    """After an irreversible upgrade, a chart cluster returns to the old version in place."""
    cluster = installed(ctx, OLD, to=NEW, tls=True)
    case = Case(ctx, cluster)
    denied = case.store(_TEXT, "deny")
    file = ctx.workdir / "before.snap"
    cluster.helm_upgrade(image_of(NEW))
    run_on(ctx, cluster, "upgrade", "rolling", "--yes", "--accept-one-way", "--snapshot", file).finish()
    _diverge(case)
    cluster.helm_upgrade(image_of(OLD))
    case.refused("restore", file, saying="pass --reinitialize")
    if is_killed:
        case.run_killed("restore", file, "--reinitialize")
    else:
        result = case.run("restore", file, "--reinitialize")
    case.check_whole(_TEXT, denied)
    check(set(cluster.versions().values()) == {OLD}, f"the servers run {cluster.versions()}")
    if not is_killed:
        check(case.paste(result["nextSteps"], "sh") == 3, "no way back was printed")
        cluster.helm_upgrade(image_of(NEW))
        for ordinal in range(3):
            cluster.delete_pod(ordinal)
        until(lambda: set(cluster.versions().values()) == {NEW}, 120, "the new version runs again")
        cluster.wait()
        case.check_whole(_LATER)
    return entry(OLD, OLD, case.runs, kills=case.kills)


def cancelled(ctx: Context) -> Entry:
    """A snapshot with another key stops the restore while the cluster is down. Cancelling brings the data back."""
    cluster = installed(ctx, OLD)
    case = Case(ctx, cluster)
    case.store(_TEXT)
    words = case.words("restore", foreign_snapshot(OLD), "--reinitialize", ACCEPT)
    run = case.start(*words, output="human").finish(expect=6)
    ctx.say(run.stderr)
    serving = [node.name for node in cluster.nodes() if (node.health() or {}).get("initialized")]
    check(not serving, f"the empty temporary cluster still runs on {serving}")
    for command in ("upgrade rolling --restart", "resume", "repair member"):
        error = case.run(command, *(["prod-1"] if "member" in command else []), expect=3)["error"]
        check("unfinished" in error["message"] and "annotate" not in str(error), f"{command}: {error}")
    status = case.start("status", *ON, *case.flags).finish(expect=(0, 10)).result
    check(any("cancel" in step["command"]["args"] for step in status["nextSteps"]), f"status says {status}")
    case.run_killed("repair cancel")
    cluster.wait()
    case.check_whole(_TEXT)
    return entry(OLD, OLD, case.runs, kills=case.kills)


def wrong_file(ctx: Context) -> Entry:
    """After a restore of the wrong file onto damaged servers, the printed steps lead to the right one."""
    cluster = installed(ctx, OLD)
    case = Case(ctx, cluster)
    case.store(_TEXT)
    right, file = case.save("right.snap"), ctx.workdir / "prod.snap"
    case.corrupt(0, 1, 2)
    shutil.copy(foreign_snapshot(OLD), file)
    case.run("restore", file, "--reinitialize", expect=6)
    shutil.copy(right, file)
    case.follow(case.run("restore", file, "--reinitialize", expect=3), "cancel")
    case.run("restore", file, "--reinitialize")
    case.check_whole(_TEXT)
    return entry(OLD, OLD, case.runs)


def _between(log: str, first: str, last: str) -> float:
    """Return the seconds between the first log lines that contain these texts."""
    stamps = [next(line for line in log.splitlines() if text in line).split()[0] for text in (first, last)]
    begin, end = (datetime.fromisoformat(stamp.replace("Z", "+00:00")) for stamp in stamps)
    return round((end - begin).total_seconds(), 2)


def transfers(ctx: Context) -> Entry:
    """Compare the time of each transfer with that of `bao`, over the same direct connection."""
    cluster = installed(ctx, OLD, replicas=1)
    case = Case(ctx, cluster, flags=("--connect", "direct"))
    images.extract_bao(OLD, ctx.workdir / "bao")
    figures, written = {}, 0

    def bao(*words: object) -> float:
        environment = {"BAO_ADDR": f"http://{cluster.node(0).address}:8200", "BAO_TOKEN": cluster.token()}
        began = time.monotonic()
        command = [ctx.workdir / "bao", "operator", "raft", "snapshot", *words]
        subprocess.run([*map(str, command)], env=environment, check=True)
        return round(time.monotonic() - began, 2)

    for megabytes in (20, 200):
        case.fill(megabytes - written)
        written = megabytes
        by_bao = {"save": bao("save", ctx.workdir / "bao.snap")}
        file = case.save(f"{megabytes}.snap")
        save = case.runs[-1]
        restore = case.start(*case.words("restore", file, "-vv")).finish()
        by_bao["restore"] = bao("restore", file)
        until(lambda: cluster.admin("GET", "sys/mounts"), 120, "the server has applied the snapshot")
        cluster.wait()
        figures[f"{megabytes} MB"] = {
            "bytes": file.stat().st_size,
            "bao": by_bao,
            "baoctl": {"save": save.seconds, "restore": _between(restore.stderr, "starting: Upload", "wrote: Upload")},
            "whole restore": restore.seconds,
            "peak KiB": {"save": save.peak_rss_kib, "restore": restore.peak_rss_kib},
        }
    ctx.say(f"  transfers: {figures}")
    return entry(OLD, OLD, case.runs, replicas=1, transfers=figures)


SCENARIOS = [
    Scenario("restore-running", Stage.REPAIR, "a restore into running servers, also killed after each write", running),
    Scenario("restore-shamir", Stage.REPAIR, "restores with a Shamir seal", shamir),
    Scenario(
        "restore-another-cluster", Stage.REPAIR, "the snapshot of another cluster with the same key", another_cluster
    ),
    Scenario("restore-same-names", Stage.REPAIR, "only a statement admits another cluster's snapshot", same_names),
    Scenario("restore-downgrade", Stage.REPAIR, "from 2.7 back to 2.6 in place", partial(downgrade, is_killed=False)),
    Scenario(
        "restore-downgrade-killed",
        Stage.REPAIR,
        "the same, killed after each write",
        partial(downgrade, is_killed=True),
    ),
    Scenario("restore-cancelled", Stage.REPAIR, "a restore onto empty volumes fails, and is cancelled", cancelled),
    Scenario("restore-wrong-file", Stage.REPAIR, "the right snapshot is restored after a wrong one", wrong_file),
    Scenario(
        "restore-transfers", Stage.BENCH, "the time and memory of transfers of 20 and 200 MB", transfers, alone=True
    ),
]
