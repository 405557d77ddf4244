"""Migrations to Raft that are killed, cancelled or undone."""

from concurrent.futures import ThreadPoolExecutor
from functools import partial

from fixture.chart_values import standalone_config
from fixture.key_holder import KeyHolder
from fixture.waiting import until
from stack.scenarios_run import Context

from .base import Scenario, Stage, check, image_of
from .chart_case import Entry
from .chart_rolling_update import check_strategy_restored
from .drill_case import NEWER, TEXT, VERSION
from .migrate_case import REFUSED, Migration, printed, suggested
from .printed_role import printed_role
from .repair_case import HALTED, reach

_LATER = "written later"
_COPY_STEP, _START_STEP = "Copy the data", "Start prod-0 on Raft"


def killed(ctx: Context) -> Entry:
    """baoctl has only the printed Role, and is killed after each write."""
    case = Migration(ctx)
    case.apply_raft_values()
    uid = case.cluster.node(0).uid
    case.run("migrate", "--dry-run")
    check([it.uid for it in case.cluster.nodes() if not it.leaving] == [uid], "the dry run deleted the pod")
    check(case.record() is None and not (case.volume / "raft").exists(), "the dry run started the migration")
    with (
        printed_role(ctx, "--for", "repair") as case.kubeconfig,
        KeyHolder(case.cluster),
        ThreadPoolExecutor(1) as pool,
    ):
        files = pool.submit(case.files_after_stop, uid)
        case.run_killed("migrate", "--no-trial")
    check(case.kills, "baoctl reported no write")
    case.check_unchanged(files.result())
    return case.serves("raft", VERSION)


def outdated_copy(ctx: Context, restarts: bool) -> Entry:
    """The user removes the lock, and the server runs on the old storage before the end of the migration."""
    case = Migration(ctx)
    cluster = case.cluster
    case.apply_raft_values()
    raft = cluster.values.standalone_config
    case.kill(case.run_until(_START_STEP, "migrate"))
    case.lock.unlink()
    cluster.helm_upgrade(standalone_config="")
    case.restart()
    with KeyHolder(cluster):
        case.write(_LATER)
        storage = cluster.node(0).ask("GET", "sys/seal-status").body["storage_type"]
        check(storage == "file", f"the secret was written to {storage}")
        cluster.helm_upgrade(standalone_config=raft)
        if restarts:
            case.restart()
            check(case.read() == TEXT, "the server does not run on the copy")
        halt = case.run("migrate", "--step-timeout", "45s", expect=HALTED)
        case.execute_all(printed(case.complete([suggested(halt, "cancel")])))
        case.serves("file", VERSION, _LATER)
        case.complete([suggested(case.status(), "migrate")])
        return case.serves("raft", VERSION, _LATER)


def cancelled(ctx: Context) -> Entry:
    """The user cancels while the server is stopped, and migrates later."""
    case = Migration(ctx)
    case.apply_raft_values()
    case.interrupt(case.run_until(_COPY_STEP, "migrate"))
    check(not any(it.health() for it in case.cluster.nodes()), "the server runs during the copy")
    with KeyHolder(case.cluster):
        check(case.lock.exists(), "the source is not locked during the copy")
        other = case.run("migrate", "--from", "file:/openbao/data/other", expect=REFUSED)
        check("file:/openbao/data" in suggested(other, "migrate"), f"another source gets {printed(other)}")
        case.complete(printed(case.run("repair cancel", expect=REFUSED)))
        return _migrate_again(case)


def cancelled_late(ctx: Context) -> Entry:
    """Raft takes a write during an interrupted migration. The user reverts the values, and cancels."""
    case = Migration(ctx)
    case.apply_raft_values()
    case.kill(case.run_until(_START_STEP, "migrate"))
    case.restart()
    with KeyHolder(case.cluster):
        case.write(_LATER)
        case.cluster.helm_upgrade(standalone_config="")
        case.restart_into_crash()
        result = case.run("repair cancel")
        check(case.lock.exists(), "the cancellation unlocked the outdated files")
        case.execute_all(printed(result, "keep"))
        return case.serves("raft", VERSION, _LATER)


def returned(ctx: Context) -> Entry:
    """The user returns to the old storage after the migration, and migrates again later."""
    case = Migration(ctx)
    with KeyHolder(case.cluster):
        result = case.complete([["baoctl", *case.words("migrate")]])
        case.serves("raft", VERSION)
        first = case.cluster.values.standalone_config
        case.write("only on Raft")
        case.execute_all(case.return_steps(result))
        case.cluster.wait(60)
        check(not case.remove_old_files() and case.source_files(), "the manual's command removed files that are in use")
        _migrate_again(case)
        case.cluster.helm_upgrade(standalone_config=first)
        case.execute_all(printed(case.restart_on_lock(), "current"))
        return case.serves("raft", VERSION, _LATER)


def again_from_lock(ctx: Context) -> Entry:
    """After a return, the server exits on the lock of the first copy. One command then migrates it again."""
    case = Migration(ctx)
    cluster = case.cluster
    with KeyHolder(cluster):
        result = case.complete([["baoctl", *case.words("migrate")]])
        first = cluster.values.standalone_config
        case.execute_all(case.return_steps(result))
        case.serves("file", VERSION)
        case.write(_LATER)
        cluster.helm_upgrade(standalone_config=first)
        case.restart_on_lock()
        cluster.helm_upgrade(standalone_config=first.replace("/data/raft", "/data/raft-2"))
        case.run("migrate", "--from", "file:/openbao/data")
        check("Search the volume" in case.runs[-1].stderr, "the server had left the lock before the migration")
        return case.serves("raft", VERSION, _LATER)


def default_paths(ctx: Context) -> Entry:
    """Values without the user's stanza start no empty server after a migration."""
    case = Migration(ctx)
    cluster = case.cluster
    with KeyHolder(cluster):
        case.complete([["baoctl", *case.words("migrate")]])
        cluster.helm_upgrade(image_of(NEWER))
        case.restart()
        result = case.serves("raft", NEWER)
        for config in (standalone_config("pebbledb"), cluster.values.standalone_config.replace("/data/raft", "/data")):
            cluster.helm_upgrade(standalone_config=config)
            case.execute_all(printed(case.restart_on_lock(), "current"))
            case.serves("raft", NEWER)
        return result


def return_abandoned(ctx: Context) -> Entry:
    """The user begins a return to the old storage, goes back to Raft instead, and later applies the old values."""
    case = Migration(ctx)
    cluster = case.cluster
    with KeyHolder(cluster):
        result = case.complete([["baoctl", *case.words("migrate")]])
        raft = cluster.values.standalone_config
        case.write(_LATER)
        case.execute_all(case.return_steps(result)[:-1])
        case.kill(case.run_until("[2/", "migrate", "--use", "file:/openbao/data"))
        cluster.helm_upgrade(standalone_config=raft)
        case.run("repair cancel")
        case.complete([["baoctl", *case.words("migrate"), "--use", "raft:/openbao/data/raft"]])
        case.serves("raft", VERSION, _LATER)
        cluster.helm_upgrade(standalone_config="")
        case.execute_all(printed(case.restart_on_lock(), "current"))
        return case.serves("raft", VERSION, _LATER)


def back_to_newer(ctx: Context) -> Entry:
    """The user upgrades on Raft, returns to the old storage and version, and then goes back to Raft."""
    case = Migration(ctx)
    with KeyHolder(case.cluster):
        case.complete([["baoctl", *case.words("migrate")]])
        case.cluster.helm_upgrade(image_of(NEWER))
        case.restart()
        case.serves("raft", NEWER)
        case.write(_LATER)
        for store, storage, version, text in (
            ("file:/openbao/data", "file", VERSION, TEXT),
            ("raft:/openbao/data/raft", "raft", NEWER, _LATER),
        ):
            case.complete([["baoctl", *case.words("migrate"), "--use", store]])
            result = case.serves(storage, version, text)
        return result


def reverted(ctx: Context) -> Entry:
    """Old values start a server on files without a lock, as 0.3.0 left them. The first commands return to Raft."""
    case = Migration(ctx)
    with KeyHolder(case.cluster):
        case.complete([["baoctl", *case.words("migrate")]])
        case.write(_LATER)
        case.lock.unlink()
        case.cluster.helm_upgrade(standalone_config="")
        case.restart()
        case.serves("file", VERSION)
        refusal = case.run("migrate", expect=REFUSED)
        check("runs on outdated data" in refusal["error"]["message"], f"the refusal is {refusal['error']}")
        case.execute_all(printed(refusal)[:3])
        case.serves("raft", VERSION, _LATER)
        case.lock.unlink()
        uid = case.cluster.node(0).uid
        case.execute_all(printed(case.run("migrate", expect=REFUSED))[:1])
        check(case.lock.exists(), "the first printed command did not lock the old files")
        check(case.cluster.node(0).uid == uid, "locking the old files restarted the server")
        return case.serves("raft", VERSION, _LATER)


def claim_saved(ctx: Context) -> Entry:
    """The claim is deleted during the copy. The user saves it as printed, and continues."""
    case = Migration(ctx)
    case.apply_raft_values()
    case.kill(case.run_until(_COPY_STEP, "migrate"))
    claims = case.cluster.shape.path("persistentvolumeclaims")
    old = case.cluster.api.get(claims)["items"][0]["metadata"]["uid"]
    case.cluster.api.delete(claims)

    def is_saved() -> bool:
        case.execute_all([it for it in printed(case.status()) if {"patch", "delete"} & set(it)])
        found = case.cluster.api.get(claims)["items"]
        return any(it["metadata"]["uid"] != old and it["status"]["phase"] == "Bound" for it in found)

    until(is_saved, 120, "a new claim has the volume", every=5)
    with KeyHolder(case.cluster):
        case.run("migrate")
        return case.serves("raft", VERSION)


def namespaces(ctx: Context) -> Entry:
    """A migration is refused until conflicting settings and a namespace are removed."""
    case = Migration(ctx)
    cluster = case.cluster
    for setting in ("disable_clustering = true", 'ha_storage "raft" { path = "/openbao/data" }'):
        cluster.helm_upgrade(standalone_config=f"{standalone_config('file')}\n{setting}")
        why = case.run("migrate", expect=REFUSED)["error"]["message"]
        check(setting.split()[0] in why, f"the refusal is: {why}")
    cluster.helm_upgrade(standalone_config="")
    case.apply_raft_values()
    cluster.admin("POST", "sys/namespaces/team")
    with KeyHolder(cluster):
        case.execute_all(printed(case.run("migrate", expect=REFUSED), "stay"))
        case.restart()
        case.serves("file", VERSION)
        cluster.admin("DELETE", "sys/namespaces/team")
        until(lambda: not (case.volume / "namespaces").exists(), 30, "the namespace is deleted")
        case.complete([["baoctl", *case.words("migrate")]])
        # The first start on Raft converts the mount tables, and only the second one reads the result.
        case.restart()
        return case.serves("raft", VERSION)


def rolling_update(ctx: Context) -> Entry:
    """With `RollingUpdate`, the printed commands keep Kubernetes from restarting the server on its own."""
    case = Migration(ctx, update_strategy="RollingUpdate", config_annotation=True)
    cluster, uid = case.cluster, case.cluster.node(0).uid
    case.token = cluster.token()
    *preparation, migrate = printed(case.run("migrate", expect=REFUSED))
    for command in preparation:
        case.execute(command)
    check([it.uid for it in cluster.nodes() if not it.leaving] == [uid], "the new values restarted the server")
    with KeyHolder(cluster):
        result = case.execute(migrate) or {}
        check(result["exitCode"] == 0, f"the printed steps were not enough: {result}")
        case.complete([suggested(result, "resume")])
        check_strategy_restored(cluster)
        case.execute(["baoctl", "pause", *case.on])
        cluster.helm_upgrade(image_of(NEWER))
        case.serves("raft", VERSION)
        case.complete([["baoctl", *case.words("upgrade rolling", "--wait-for-unseal")]])
        check_strategy_restored(cluster)
        return case.serves("raft", NEWER)


def quota(ctx: Context) -> Entry:
    """A quota has room for a small helper pod, but not for the one that copies. The audit log is beside the salts."""
    case = Migration(ctx)
    cluster, name = case.cluster, "memory"
    audit = 'audit "file" "log" { options { file_path = "/openbao/data/audit/audit.log" } }'
    case.shell(0, "mkdir audit")
    limits = {"limits": [{"type": "Container", "default": {"memory": "512Mi"}}]}
    cluster.api.create(cluster.shape.path("limitranges"), {"metadata": {"name": name}, "spec": limits})
    cluster.helm_upgrade(standalone_config=f"{standalone_config('file')}\n{audit}")
    case.restart()
    with KeyHolder(cluster):
        case.serves("file", VERSION)
        path, hard = cluster.shape.path("resourcequotas"), {"limits.memory": "768Mi"}
        case.apply_raft_values()
        cluster.api.create(path, {"metadata": {"name": name}, "spec": {"hard": hard}})
        until(lambda: cluster.api.get(f"{path}/{name}")["status"]["used"], 30, "the quota is counted")
        case.refused("migrate", "--dry-run", saying="ResourceQuota must allow both")
        hard["limits.memory"] = "1Gi"
        cluster.api.merge(f"{path}/{name}", {"spec": {"hard": hard}})
        until(lambda: cluster.api.get(f"{path}/{name}")["status"]["hard"] == hard, 30, "the quota is raised")
        run = case.run_until(_COPY_STEP, "migrate", "--helper-label", "team=platform")
        until(lambda: cluster.object("pods", "baoctl-prod-0")["metadata"]["labels"]["team"], 30, "a labeled helper")
        reach(run, _START_STEP)
        case.interrupt(run)
        case.restart()
        case.write(_LATER)
        check(list((case.volume / "audit").glob("*/_salt")), "the audit log does not share a directory with keys")
        case.run("migrate")
        return case.serves("raft", VERSION, _LATER)


def _migrate_again(case: Migration) -> Entry:
    """Check that the server is on its old storage, and that another migration does not reuse the first copy."""
    case.serves("file", VERSION)
    case.write(_LATER)
    case.complete([["baoctl", *case.words("migrate")]])
    return case.serves("raft", VERSION, _LATER)


SCENARIOS = [
    Scenario("migrate-killed", Stage.REPAIR, "a migration is killed after each write", killed),
    Scenario("migrate-outdated-copy", Stage.REPAIR, "a write follows the copy", partial(outdated_copy, restarts=False)),
    Scenario(
        "migrate-outdated-raft", Stage.REPAIR, "Raft starts on an outdated copy", partial(outdated_copy, restarts=True)
    ),
    Scenario("migrate-cancelled", Stage.REPAIR, "a migration is cancelled while the server is stopped", cancelled),
    Scenario("migrate-cancelled-late", Stage.REPAIR, "a migration is cancelled after a write to Raft", cancelled_late),
    Scenario("migrate-returned", Stage.REPAIR, "the printed commands return to the old storage", returned),
    Scenario(
        "migrate-again-from-lock", Stage.REPAIR, "a second migration of a server that exits on a lock", again_from_lock
    ),
    Scenario("migrate-default-paths", Stage.REPAIR, "the chart's default storage after a migration", default_paths),
    Scenario("migrate-return-abandoned", Stage.REPAIR, "a return to the old storage is abandoned", return_abandoned),
    Scenario("migrate-claim-saved", Stage.REPAIR, "the claim is deleted and saved during a migration", claim_saved),
    Scenario("migrate-back-to-newer", Stage.REPAIR, "a return, and then Raft with a newer version", back_to_newer),
    Scenario("migrate-namespaces", Stage.REPAIR, "file storage has an OpenBao namespace", namespaces),
    Scenario("migrate-quota", Stage.REPAIR, "a ResourceQuota, and an audit log on the data volume", quota),
    Scenario("migrate-reverted", Stage.REPAIR, "old values are applied after a migration", reverted),
    Scenario("migrate-rolling-update", Stage.REPAIR, "a standalone server with RollingUpdate", rolling_update),
]
