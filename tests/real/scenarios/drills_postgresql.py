"""A drill in which servers on PostgreSQL are upgraded with the steps that `status` prints."""

import secrets
import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from stack.network import NODE_IP, POD_RANGE
from stack.scenarios_run import Context

from .base import Scenario, Stage, check, entry, image_of
from .chart_case import Entry, check_secret, installed
from .drill_case import NEWER, VERSION
from .migrate_case import REFUSED, printed
from .repair_case import Case

_USER = "postgres"


@contextmanager
def database() -> Iterator[Path]:
    """Run PostgreSQL on the node, and yield its log. It accepts any password from the pods."""
    programs = sorted(Path("/usr/lib/postgresql").glob("*/bin/pg_ctl"))
    check(programs, "this scenario needs the Debian package postgresql")
    with tempfile.TemporaryDirectory() as directory:

        def control(*words: str) -> None:
            subprocess.run(
                [programs[-1], "-s", "-D", directory, *words],
                user=_USER,
                cwd=directory,
                stdout=subprocess.DEVNULL,
                check=True,
                timeout=90,
            )

        shutil.chown(directory, _USER)
        control("init", "-o", "--no-sync --auth=trust")
        Path(directory, "pg_hba.conf").write_text(f"host all all {POD_RANGE} trust\n")
        control("start", "-l", "log", "-o", f"-h {NODE_IP} -k {directory} -c log_connections=on")
        try:
            yield Path(directory, "log")
        finally:
            control("stop", "-m", "immediate")


def leader_last(ctx: Context) -> Entry:
    """`status` and `preflight` print the same steps, and no advice about Raft."""
    password = secrets.token_hex(16)
    url = f"postgres://{_USER}:{password}@{NODE_IP}/postgres?sslmode=disable"
    with database():
        cluster = installed(ctx, VERSION, NEWER, database=url, http_readiness=True)
        case = Case(ctx, cluster)
        case.token = cluster.token()
        cluster.helm_upgrade(image_of(NEWER))
        preflight = case.start("preflight", *case.on, *case.flags).finish(REFUSED).result
        status = case.start("status", "--check", *case.on, *case.flags).finish(5).result
        found = [it["id"] for it in status["assessment"]["problems"]]
        check(found == ["pending-irreversible"], f"status reports {found}")
        failed = {it["id"]: it["message"] for it in preflight["findings"] if it["verdict"] in ("fail", "unknown")}
        check(list(failed) == ["workload.storage"], f"these checks fail: {failed}")
        for result in (status, preflight):
            check("irreversible" in str(result), f"the upgrade is not called irreversible: {result}")
            check(password not in str(result), "the database's password is printed")
        commands = printed(status)
        check(commands == printed(preflight), f"preflight prints {printed(preflight)}, and status {commands}")
        check(commands[-1][-1] == cluster.leader(), f"the leader is not last: {commands}")
        for _, *words in commands:
            ctx.stack.kubectl(*words)
            cluster.wait()
        check(set(cluster.versions().values()) == {NEWER}, f"the servers run {cluster.versions()}")
        check_secret(cluster)
    return entry(VERSION, NEWER, exit_code=0)


SCENARIOS = [Scenario("drill-postgresql", Stage.DRILLS, "upgrading servers that use PostgreSQL", leader_last)]
