"""Drills with voters and volumes that the current StatefulSet does not show."""

import contextlib
import json
import shutil
import time
from collections.abc import Iterable
from pathlib import Path

from fixture.lost_nodes import lost_nodes, node_of
from fixture.outages import VOLUMES, pin_volume, volume_of
from fixture.provisioner import NamedDirectories
from fixture.waiting import until
from stack.scenarios_run import Context

from .base import Scenario, Stage, check
from .chart_case import Entry
from .drill_case import TEXT, Document, Incident, affected, diagnosed, healthy, problems, remedies
from .repair_case import ACCEPT, HALTED, Case, advice, self_joining

_LATER = "written after the repair"
_INITIALIZE = 'initialize "a" {\n request "b" {\n operation = "read"\n path = "sys/mounts"\n }\n}\n'


def _kubectl(case: Case, *words: str) -> None:
    case.ctx.stack.kubectl("-n", case.cluster.namespace, *words)


def _scale(case: Case, replicas: int) -> None:
    _kubectl(case, "scale", "statefulset", case.cluster.name, f"--replicas={replicas}")
    until(lambda: len(case.cluster.nodes()) == replicas, 90, f"there are {replicas} pods", every=0.3)


def _replace_pod(case: Case, ordinal: int) -> None:
    uid = case.cluster.delete_pod(ordinal)
    until(lambda: case.cluster.node(ordinal).uid != uid, 60, f"prod-{ordinal} is recreated", every=0.3)


def _check_exits(case: Case, code: int) -> None:
    case.start("status", *case.on, *case.flags, "--check").finish(expect=code, seconds=60)


def _directory(case: Case, ordinal: int) -> Path:
    volume = case.cluster.api.get(f"{VOLUMES}/{volume_of(case.cluster, ordinal)}")
    return Path(volume["spec"]["hostPath"]["path"])


def _write_keys(case: Case, names: Iterable[str]) -> None:
    for name in names:
        case.cluster.admin("POST", f"kv/data/{name}", {"data": {"text": name}})


def _check_keys(case: Case, names: Iterable[str]) -> None:
    cluster = case.cluster
    until(cluster.caught_up, 20, "the standbys catch up")
    nodes, token = cluster.nodes(), cluster.token()
    missing = [
        (it.name, key) for key in names for it in nodes if it.ask("GET", f"kv/data/{key}", token=token).status != 200
    ]
    check(not missing, f"these keys are missing: {missing}")


def _recovery(case: Case) -> list[str]:
    """Return the recovery that `repair quorum` prints, after checking that it needs consent."""
    listed = case.run("repair quorum", expect=2)
    command = next(it["command"]["args"] for it in remedies(listed) if "--survivor" in it["command"]["args"])
    check(ACCEPT in command, f"{command} lacks {ACCEPT}")
    case.start(*(word for word in command if word != ACCEPT), "--yes").finish(expect=3, seconds=60)
    check(case.record() is None, "a refused recovery left a record")
    return list(command)


def _check_no_deletion(result: Document) -> None:
    printed = json.dumps([it.get("command") for it in advice(result)])
    check("Delete" not in printed, f"the result suggests deleting storage that is in use: {printed}")


def scaled_down(ctx: Context) -> Entry:
    """The user scales from three servers to one, twice. The second time, they recover quorum instead."""
    case, cluster = self_joining(ctx)
    case.store(TEXT)
    _scale(case, 1)
    status = diagnosed(case, "no-leader")
    check("1 of 3 voters" in problems(status)[0]["message"], f"status miscounts the voters: {problems(status)}")
    Incident(case).resolve(status).check_used("--replicas=3")
    healthy(case)

    _scale(case, 1)
    diagnosed(case, "no-leader")
    recovery, config = _recovery(case), cluster.object("configmaps", "prod-config")["data"]
    cluster.patch("configmaps", "prod-config", {"data": {key: f"{it}\n{_INITIALIZE}" for key, it in config.items()}})
    refusal = case.start(*recovery, "--yes").finish(expect=3).result
    check("has initialize stanzas" in str(refusal["error"]), f"the refusal is {refusal['error']}")
    cluster.patch("configmaps", "prod-config", {"data": config})
    result = case.start(*recovery, "--yes").finish().result
    kept = sorted(it["pod"] for it in result["repair"]["setAside"])
    check(kept == ["prod-0", "prod-1", "prod-2"], f"the result names the old data of {kept}")
    case.paste(advice(result), "rm")
    keys = [f"after-{number}" for number in range(21)]
    _write_keys(case, keys)
    _scale(case, 3)
    cluster.wait(90)
    cluster.helm_upgrade()
    _check_keys(case, keys)
    _check_exits(case, 0)
    return healthy(case)


def reused_directories(ctx: Context) -> Entry:
    """A provisioner names each directory after its claim, so a new claim gets the old data."""
    with NamedDirectories(ctx.stack) as provisioner:
        case, cluster = self_joining(ctx, storage_class=provisioner.name)
        case.store(TEXT)
        with provisioner.missing_class():
            case.refused("repair member", "prod-2", "--new-volume", saying="nothing would bind")
        check(cluster.peers().get("prod-2"), "prod-2 was removed although no new claim could be bound")
        result = case.run("repair member", "prod-2", "--new-volume")
        check("old files" in str(result["warnings"]), f"the old files went unnoticed: {result['warnings']}")
        _check_no_deletion(result)
        healthy(case)

        provisioner.delay = 20
        for ordinal in (1, 2):
            pin_volume(cluster, ordinal, node_of(cluster, f"prod-{ordinal}"))
        with lost_nodes(cluster, "prod-1", "prod-2"):
            diagnosed(case, "no-leader", "node-lost")
            halted = case.start(*_recovery(case), "--yes").finish(HALTED, seconds=240).result
            check("needs no recovery" in str(halted["error"]), f"the recovery ended with {halted['error']}")
            case.write(_LATER)
            _check_no_deletion(case.follow(halted, "cancel"))
        check(case.read() == _LATER, "a write was lost")
        case.store(TEXT)
        _check_exits(case, 0)
        return healthy(case)


def network_volumes(ctx: Context) -> Entry:
    """Two nodes are off. Their volumes can move, and have writes that the remaining server lacks."""
    case, cluster = self_joining(ctx)
    case.store(TEXT)
    cluster.place_leader(1)
    keys = [f"unreplicated-{number}" for number in range(21)]
    with contextlib.ExitStack() as nodes:
        cluster.cordon(True)
        try:
            _replace_pod(case, 0)
            _write_keys(case, keys)
            nodes.enter_context(lost_nodes(cluster, "prod-1", "prod-2"))
            for ordinal in (1, 2):
                cluster.delete_pod(ordinal)
        finally:
            cluster.cordon(False)
        until(lambda: not cluster.node(0).health()["sealed"], 60, "prod-0 starts")
        status = diagnosed(case, "no-leader", "node-lost")
        _recovery(case)
        incident = Incident(case, settle_seconds=60).resolve(status)
        check([it[1] for it in incident.commands] == ["taint"], f"the incident needed {incident.commands}")
    _check_keys(case, keys)
    return healthy(case)


def _restore_older_backups(case: Case) -> None:
    """Restart the cluster with volumes of prod-0 and prod-1 that lack the last 80 writes."""
    ctx, cluster = case.ctx, case.cluster
    time.sleep(1)
    directories = [_directory(case, ordinal) for ordinal in (0, 1)]
    backups = [shutil.copytree(it, ctx.stack.workdir / f"backup-{it.name}") for it in directories]
    _write_keys(case, (f"newer-{number}" for number in range(80)))
    until(cluster.caught_up, 20, "the standbys catch up")
    _scale(case, 0)
    for directory, backup in zip(directories, backups, strict=False):
        for name in ("vault.db", "raft/raft.db"):
            shutil.copyfile(backup / name, directory / name)
        shutil.rmtree(backup)
    _scale(case, 2)
    # The term of prod-2 must not be higher, or it would win an election.
    until(cluster.leader, 60, "the older volumes elect a leader")
    cluster.step_down()
    _scale(case, 3)


def backups_of_different_ages(ctx: Context) -> Entry:
    """The volumes are restored from backups, and that of prod-2 is the newest."""
    case, _ = self_joining(ctx)
    case.store(TEXT)
    _restore_older_backups(case)
    status = diagnosed(case, "ahead-of-leader")
    check(affected(status, "ahead-of-leader") == ["prod-2"], f"status reports {problems(status)}")
    _check_exits(case, 6)
    case.refused("repair member", "prod-2", saying="ahead of the leader")
    Incident(case).resolve(status).check_used(ACCEPT)
    keys = [f"after-{number}" for number in range(60)]
    _write_keys(case, keys)
    _check_keys(case, keys)
    return healthy(case)


def backups_overtaken(ctx: Context) -> Entry:
    """After that restore, new writes pass the index of prod-2, which skips some and then appears to be in sync."""
    case, _ = self_joining(ctx)
    case.store(TEXT)
    _restore_older_backups(case)
    diagnosed(case, "ahead-of-leader")
    keys = [f"after-{number}" for number in range(120)]
    _write_keys(case, keys)
    until(case.cluster.caught_up, 20, "the standbys catch up")
    # For ten seconds after an election, a standby that names a former leader proves nothing.
    diagnosed(case, "ahead-of-leader")
    status = case.start("status", *case.on, *case.flags, "--check").finish(HALTED, seconds=60).result
    check(any("prod-2" in it["pods"] for it in problems(status)), f"status reports {problems(status)}")
    Incident(case).resolve(status)
    _check_keys(case, keys)
    return healthy(case)


SCENARIOS = [
    Scenario("drill-scaled-down", Stage.DRILLS, "a scale-down from three servers to one, and back", scaled_down),
    Scenario(
        "drill-reused-directories", Stage.DRILLS, "new claims get the old directories", reused_directories, nodes=5
    ),
    Scenario(
        "drill-network-volumes", Stage.DRILLS, "two nodes are off, and their volumes can move", network_volumes, nodes=5
    ),
    Scenario("drill-volume-backups", Stage.DRILLS, "volumes from backups of different ages", backups_of_different_ages),
    Scenario("drill-backups-overtaken", Stage.NODES, "new writes hide that one backup was newer", backups_overtaken),
]
