"""Drills in which a standalone server must end on Raft with its data."""

import secrets
import shlex
from concurrent.futures import ThreadPoolExecutor
from functools import partial

from fixture.chart_values import standalone_config
from fixture.key_holder import KeyHolder
from fixture.waiting import until
from stack.scenarios_run import Context

from .base import Scenario, Stage, check, image_of
from .chart_case import Entry, verdicts
from .dialogue import Dialogue
from .drill_case import NEWER, VERSION, Document, problems
from .migrate_case import CRITICAL, OLD_IMAGE, REFUSED, Command, Migration, printed, suggested
from .repair_case import advice
from .secrecy import leaks
from .terminal import shell

_LATER = "written later"


def _upgrade_chart(case: Migration) -> None:
    """Change the storage and the image as chart 0.30 does."""
    case.cluster.helm_upgrade(image_of(NEWER), standalone_config=standalone_config("pebbledb"))


def _diagnosed(case: Migration, exit_code: int) -> Document:
    """Check that `status` and `preflight` suggest the migration and no Raft repair. Return the status."""
    status = case.status("--check", expect=exit_code)
    check(status.get("storage"), "status does not report the storage")
    preflight = case.start("preflight", *case.on, *case.flags).finish(REFUSED if exit_code else 0, seconds=60)
    if not exit_code:
        # Nothing has changed, so there is nothing to check.
        suggested(status, "migrate")
        return status
    check("fail" in verdicts(preflight, "workload.storage"), f"workload.storage did not fail: {preflight.result}")
    raft = {it["verdict"] for it in preflight.result["findings"] if it["id"].startswith("raft.")}
    check(raft == {"skipped"}, f"the Raft checks have the verdicts {raft}")
    for result in (status, preflight.result):
        suggested(result, "migrate")
        wrong = [it for it in printed(result) if {"repair", "restore", "raft", "rolling", "init"} & set(it)]
        check(not wrong, f"a server without Raft gets the advice {wrong}")
    return status


def _migrate_running(case: Migration, status: Document) -> Document:
    """Migrate without a change of version, and check that the old files stay as the server left them."""
    with ThreadPoolExecutor(1) as pool:
        files = pool.submit(case.files_after_stop, case.cluster.node(0).uid)
        result = case.complete([suggested(status, "migrate")])
    case.check_unchanged(files.result())
    return result


def _migrate_broken(case: Migration, files: dict[str, str], exit_code: int) -> Document:
    """Migrate a server that no longer serves its data, and accept the new version."""
    status = _diagnosed(case, exit_code)
    with KeyHolder(case.cluster):
        result = case.complete([suggested({"assessment": status["assessment"]}, "migrate")], declining=OLD_IMAGE)
    case.check_unchanged(files)
    case.serves("raft", NEWER)
    check(not (left := problems(case.status(expect=0))), f"status still reports {left}")
    return result


def _upgrade_guided(case: Migration, command: Command) -> None:
    """Run the printed command on a terminal, and consent to the irreversible upgrade."""
    folder, environment = shell(case.ctx)
    dialogue = Dialogue(case.ctx, folder, environment, shlex.join(command))
    dialogue.answer("Token for", case.token)
    dialogue.answer_when_asked({"Accept the downtime?": "y"})
    dialogue.answer(f"[type {NEWER} to accept]", NEWER)
    dialogue.finish(secrets=(case.token,))


def pending(ctx: Context) -> Entry:
    """The server has not restarted yet. The user keeps its version for the migration, and then upgrades."""
    case = Migration(ctx)
    # The policy for repairs does not cover upgrades.
    case.token = case.cluster.token()
    _diagnosed(case, 0)
    _upgrade_chart(case)
    status = _diagnosed(case, CRITICAL)
    found = {it["id"]: it["severity"] for it in problems(status)}
    check(found == {"storage-change": "critical"}, f"status reports {found}")
    with KeyHolder(case.cluster, after=8):
        _migrate_running(case, status)
        check("bao operator unseal" in case.runs[-1].stderr, "baoctl did not print the unseal command")
        case.serves("raft", VERSION)
        case.cluster.helm_upgrade(image_of(NEWER))
        _upgrade_guided(case, suggested(case.run("upgrade rolling", expect=REFUSED), "upgrade"))
    return case.serves("raft", NEWER)


def empty(ctx: Context) -> Entry:
    """The server has restarted on the new, empty storage. At the end, the user removes the old files."""
    case = Migration(ctx)
    _upgrade_chart(case)
    files = case.restart()
    until(lambda: not case.cluster.node(0).health()["initialized"], 60, "the server starts empty")
    _migrate_broken(case, files, CRITICAL)
    _remove_old_files(case)
    # A running server would not notice that its own files are gone.
    case.restart()
    with KeyHolder(case.cluster):
        return case.serves("raft", NEWER)


def crashing(ctx: Context) -> Entry:
    """The new version has no file storage. The user has no token."""
    case = Migration(ctx)
    case.token, case.flags = "", ()
    case.cluster.helm_upgrade(image_of(NEWER))
    _migrate_broken(case, case.restart_into_crash(), CRITICAL)
    return case.serves("raft", NEWER)


def pebbledb(ctx: Context) -> Entry:
    """The configuration contains the key of a static seal, which only the values file may repeat."""
    key = secrets.token_hex(32)
    case = Migration(ctx, "pebbledb", key)
    status = _diagnosed(case, 0)
    case.start(*case.words("migrate"), "-vv", output="human").finish(REFUSED, seconds=60)
    _migrate_running(case, status)
    _remove_old_files(case)
    found = [it for it in leaks(ctx, case.cluster, [key]) if not it.startswith(("configmaps/prod-config", "the audit"))]
    check(not found, f"the seal key was exposed: {found}")
    case.restart()
    return case.serves("raft", NEWER)


def old_values(ctx: Context, source: str) -> Entry:
    """The user applies their own values after a migration. Later, they return to the old storage on purpose."""
    case = Migration(ctx, source)
    cluster, own, version = case.cluster, case.cluster.values.standalone_config, case.cluster.shape.version
    token = cluster.admin("POST", "auth/token/create", {"policies": ["default"]}).body["auth"]["client_token"]

    def lookup() -> int:
        return int(cluster.node(0).ask("GET", "auth/token/lookup-self", token=token).status)

    with KeyHolder(cluster):
        result = case.complete([["baoctl", *case.words("migrate")]])
        check('values must keep `storage "raft"' in result["message"], f"the result says {result['message']}")
        check(lookup() == 200, "the token was not migrated")
        cluster.admin("POST", "auth/token/revoke", {"token": token})
        case.write(_LATER)
        raft = cluster.values.standalone_config

        cluster.helm_upgrade(standalone_config=own)
        remedy = case.restart_on_lock()
        check(printed(remedy)[0] in printed(remedy, "current"), f"the first step is {advice(remedy)[0]}")
        suggested(remedy, f"{source}:{case.source_path}")
        case.execute_all(printed(remedy, "current"))
        case.serves("raft", version, _LATER)
        check(lookup() == 403, "the revoked token works again")

        cluster.helm_upgrade(standalone_config=own)
        case.restart_into_crash()
        case.execute_all(case.return_steps(result))
        case.serves(source, version)

        cluster.helm_upgrade(standalone_config=raft)
        case.execute_all(printed(case.restart_on_lock(), "stay"))
        return case.serves(source, version)


def _remove_old_files(case: Migration) -> None:
    """Remove the old files, and check that old values still cannot start an empty server."""
    raft = case.cluster.values.standalone_config
    check(case.remove_old_files() and not case.source_files(), "the manual's command left old files")
    case.cluster.helm_upgrade(standalone_config=standalone_config(case.source))
    # OpenBao 2.7 rejects file storage before it reads the lock.
    if case.source == "file":
        check(case.lock.exists(), "the manual's command removed the lock")
    else:
        case.restart_on_lock()
    case.cluster.helm_upgrade(standalone_config=raft)


SCENARIOS = [
    Scenario("drill-migrate-pending", Stage.DRILLS, "a standalone server with a pending change of storage", pending),
    Scenario("drill-migrate-empty", Stage.DRILLS, "a standalone server that has restarted empty", empty),
    Scenario("drill-migrate-crashing", Stage.DRILLS, "a standalone server with file storage on 2.7", crashing),
    Scenario("drill-migrate-pebbledb", Stage.DRILLS, "a standalone server with pebbledb and a static seal", pebbledb),
    *(
        Scenario(
            f"drill-migrate-old-{it}", Stage.DRILLS, f"old values name the locked {it}", partial(old_values, source=it)
        )
        for it in ("file", "pebbledb")
    ),
]
