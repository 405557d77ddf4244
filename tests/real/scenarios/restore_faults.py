"""`baoctl restore` into running servers, with faults and with changes during an interruption."""

import json
from datetime import UTC, datetime, timedelta
from typing import Any

from fixture import chart_release
from fixture.cluster import OpenBaoCluster
from fixture.node_faults import ResizableVolume
from fixture.waiting import until
from stack.scenarios_run import Context

from .base import Scenario, Stage, built, check, entry, image_of
from .chart_case import Entry
from .repair_case import ACCEPT, HALTED, Case, advice, self_joining
from .rest import pod_uids
from .restore_in_place import foreign_snapshot

OLD, NEW = "2.6.2", "2.7.2"
_TEXT, _LATER, _LATEST = "in the snapshot", "written later", "written after the upload"
_KEYRING = "sys/raw/core/raft/tls"


def expired_marker(ctx: Context) -> Entry:
    """An upload with an unknown outcome is repeated only with new consent, and the first backup is kept."""
    case, cluster = self_joining(ctx, OLD)
    case.store(_TEXT)
    file = case.save("before.snap")
    case.store(_LATER)
    case.kill(case.run_until("wrote: Upload", "restore", file))
    first = (case.record() or {})["repair"]["backup"]
    until(lambda: case.read() == _TEXT, 60, "the leader serves the snapshot")
    case.write(_LATEST)
    cluster.wait()
    case.expire_marker()
    halt = case.run("restore", file, expect=HALTED)
    check(case.read() == _LATEST, "the snapshot was restored again")
    report = case.follow(halt, "restore", accepting_loss=True)["repair"]
    check(report["backup"] == first and len(report["laterBackups"]) == 1, f"the backups are wrong: {report}")
    case.check_whole(_TEXT)
    return entry(OLD, OLD, case.runs, kills=case.kills)


def template_changed(ctx: Context) -> Entry:
    """No server restarts with another data path, seal or image, with or without an interruption."""
    case, cluster = self_joining(ctx, OLD, to=NEW)
    denied = case.store(_TEXT, "deny")
    file = case.save("before.snap")
    case.store(_LATER)
    values, pods = cluster.values, pod_uids(cluster)
    run = case.run_until("wrote: Upload", "restore", file)
    cluster.helm_upgrade(raft_path=f"{values.raft_path}/other")
    run.finish(expect=HALTED)
    cluster.helm_upgrade(raft_path=values.raft_path, seal_key_id="other")
    case.run("restore", file, expect=HALTED)
    check(pod_uids(cluster) == pods, "a pod was replaced with the changed configuration")
    cluster.helm_upgrade(seal_key_id=values.seal_key_id)

    case.interrupt(case.run_until("Restart every server", "restore", file))
    # A pod that baoctl has already deleted must return before the template changes.
    cluster.wait()
    cluster.helm_upgrade(image_of(NEW))
    halt = case.run("restore", file, expect=HALTED)
    step = advice(halt)[0]
    arguments, change = step["command"]["args"], step["description"]
    cluster.values = chart_release.run_printed(ctx.stack, cluster.api, cluster.values, arguments, ctx.workdir, change)
    case.follow(halt, "restore")
    case.check_whole(_TEXT, denied)
    check(set(cluster.versions().values()) == {OLD}, f"the servers run {cluster.versions()}")
    return entry(OLD, OLD, case.runs)


def limits(ctx: Context) -> Entry:
    """The chart's liveness probe and a standby with too little space are found before the upload."""
    case, cluster = self_joining(ctx, OLD, liveness_probe=True)
    with ResizableVolume(cluster, 2) as volume:
        case.fill(30)
        case.store(_TEXT)
        file = case.save("before.snap")
        case.store(_LATER)
        refusal = case.refused("restore", file, saying="liveness probe")
        volume.leave_free(20)
        case.refused("restore", file, "--allow-slow-restore", saying="data-prod-2")
        case.check_whole(_LATER)
        volume.leave_free(500)
        cluster.helm_upgrade(liveness_probe=False)
        # The policy for repairs does not cover a rolling restart.
        case.token = cluster.token()
        case.follow(refusal, "rolling")
        case.run("restore", file)
        case.check_whole(_TEXT)
    return entry(OLD, OLD, case.runs)


def volumes_fill(ctx: Context) -> Entry:
    """Only the leader can apply the snapshot. The printed commands return every server to the old data."""
    case, cluster = self_joining(ctx, OLD)
    with ResizableVolume(cluster, 1) as first, ResizableVolume(cluster, 2) as second:
        case.fill(10)
        case.store(_TEXT)
        file = case.save("before.snap")
        case.store(_LATER)
        run = case.run_until("Save a snapshot", "restore", file, "--step-timeout", "45s")
        for volume in (first, second):
            volume.leave_free(3)
        halt = run.finish(expect=HALTED).result
        check("prod-0" in halt["error"]["message"], f"the halt does not name the leader: {halt['error']}")
        # A liveness probe would kill the leader, which is the only server with the snapshot.
        case.shell(0, "kill -9 $(pidof bao)")
        until(lambda: cluster.leader_ordinal() in (1, 2), 60, "a server with the old data leads")
        for volume in (first, second):
            volume.leave_free(500)
        case.follow(case.follow(halt, "cancel"), "member", accepting_loss=True)
        case.check_whole(_LATER)
    return entry(OLD, OLD, case.runs)


def _keyring(cluster: OpenBaoCluster) -> dict[str, Any]:
    keyring: dict[str, Any] = json.loads(cluster.admin("GET", _KEYRING).data["value"])
    return keyring


def _rotated(cluster: OpenBaoCluster, old: dict[str, Any]) -> dict[str, Any]:
    """Return the keyring once the leader has activated a new key, which takes it a minute."""
    until(lambda: _keyring(cluster)["active_key_id"] != old["active_key_id"], 150, "the key rotates", every=1)
    cluster.wait()
    return _keyring(cluster)


def rotated_key(ctx: Context) -> Entry:
    """The backup has the cluster's ID and key term but another Raft TLS key, which servers do not reload."""
    case, cluster = self_joining(ctx, OLD, extra_config="raw_storage_endpoint = true")
    aged = _keyring(cluster)
    aged["keys"][0]["created_time"] = (datetime.now(UTC) - timedelta(hours=25)).isoformat()
    cluster.admin("PUT", _KEYRING, {"value": json.dumps(aged)})
    case.store(_TEXT)
    file = case.save("yesterday.snap")
    case.store(_LATER)
    cluster.step_down()
    in_backup = _rotated(cluster, aged)
    result = case.run("restore", file, "--step-timeout", "2m")
    case.check_whole(_TEXT)
    current = _rotated(cluster, aged)
    check(current["term"] == in_backup["term"], "the keyrings have different terms")
    check(current["active_key_id"] != in_backup["active_key_id"], "the keyrings have the same key")
    case.follow(result, "restore")
    case.check_whole(_LATER)
    return entry(OLD, OLD, case.runs)


def older_snapshot(ctx: Context) -> Entry:
    """To return an operator cluster to the snapshot's version, the warning leads to a new cluster."""
    source = Case(ctx, built(ctx, OLD, namespace="vault-source", replicas=1)[0])
    denied = source.store(_TEXT, "deny")
    file = source.save("older.snap")
    case = Case(ctx, built(ctx, NEW, replicas=1, seal=source.cluster)[0])
    warnings = [it for it in case.run("restore", file, ACCEPT, "--dry-run")["warnings"] if OLD in it]
    check(warnings and all("new cluster" in it for it in warnings), f"the advice is {warnings}")

    older = Case(ctx, built(ctx, OLD, namespace="vault-older", replicas=1, seal=case.cluster)[0])
    older.run("restore", file, ACCEPT)
    older.cluster.use_token(source.cluster.token())
    older.check_whole(_TEXT, denied)
    return entry(NEW, OLD, [*case.runs, *older.runs], replicas=1)


def missing_key(ctx: Context) -> Entry:
    """The snapshot needs a seal key that the user lacks. The printed commands return to the old data."""
    case, _ = self_joining(ctx, OLD)
    case.store(_LATER)
    flags = ("--different-seal-key", ACCEPT, "--step-timeout", "45s")
    result = case.run("restore", foreign_snapshot(OLD), *flags, expect=HALTED)
    case.follow(case.follow(result, "cancel"), "--reinitialize", accepting_loss=True)
    case.check_whole(_LATER)
    return entry(OLD, OLD, case.runs)


SCENARIOS = [
    Scenario("restore-missing-key", Stage.REPAIR, "a forced restore leaves every server sealed", missing_key),
    Scenario("restore-rotated-key", Stage.REPAIR, "yesterday's snapshot is restored, and then the backup", rotated_key),
    Scenario(
        "restore-expired-marker", Stage.REPAIR, "killed after the upload, and continued a day later", expired_marker
    ),
    Scenario("restore-template-changed", Stage.REPAIR, "Helm changes the release during a restore", template_changed),
    Scenario("restore-limits", Stage.REPAIR, "a liveness probe or a small volume would break the restore", limits),
    Scenario("restore-volumes-fill", Stage.REPAIR, "the standbys run out of space after the checks", volumes_fill),
    Scenario(
        "restore-older-snapshot", Stage.REPAIR, "a snapshot of 2.6 for an operator cluster on 2.7", older_snapshot
    ),
]
