"""The benchmark of `baoctl migrate` against the bare manual steps."""

import contextlib
import secrets
import shutil
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import partial

from fixture.chart_values import DATA_DIRECTORY, standalone_config
from fixture.node import exchange
from fixture.waiting import until
from stack.scenarios_run import Context

from .base import Scenario, Stage, check, entry
from .chart_case import Entry
from .drill_case import VERSION
from .migrate_case import Migration

_RUN_SECONDS = 300


def _fill(case: Migration, count: int) -> None:
    with contextlib.closing(case.cluster.node(0).connect(timeout=10)) as connection:
        for number in range(count):
            body = {"data": {"password": secrets.token_hex(32)}}
            answer = exchange(connection, "POST", f"kv/data/many/{number}", body, case.cluster.token())
            check(answer.status == 200, f"secret {number} was not stored: {answer.body}")


def _migrate_manually(case: Migration) -> None:
    """Scale to 0, run `bao operator migrate` in a pod, and scale to 1."""
    cluster, raft = case.cluster, f"{DATA_DIRECTORY}/raft"
    config = f"""
        storage_source "file" {{ path = "{DATA_DIRECTORY}" }}
        storage_destination "raft" {{ path = "{raft}" }}
        cluster_addr = "https://prod-0.prod-internal:8201"
    """
    script = f'mkdir {raft}; echo "$0" >/tmp/migrate.hcl; bao operator migrate -config /tmp/migrate.hcl >/dev/null'
    container = {
        "name": "migrate",
        "image": cluster.values.image,
        "command": ["sh", "-ec", script, config],
        "volumeMounts": [{"name": "data", "mountPath": DATA_DIRECTORY}],
    }
    volume = {"name": "data", "persistentVolumeClaim": {"claimName": "data-prod-0"}}
    spec = {"restartPolicy": "Never", "containers": [container], "volumes": [volume]}

    def terminated() -> object:
        return cluster.object("pods", "migrate")["status"]["containerStatuses"][0]["state"]["terminated"]

    cluster.patch("statefulsets", "prod", {"spec": {"replicas": 0}})
    cluster.until_gone(["prod-0"])
    cluster.api.create(cluster.shape.path("pods"), {"metadata": {"name": "migrate"}, "spec": spec})
    state = until(terminated, _RUN_SECONDS, "the copy finishes")
    check(state["exitCode"] == 0, f"the copy failed: {state}")
    cluster.patch("statefulsets", "prod", {"spec": {"replicas": 1}})
    cluster.api.delete(cluster.shape.path("pods", "migrate"))


def _downtime(case: Migration, count: int, migrate: Callable[[], object]) -> float:
    """Migrate, and return the seconds for which the server did not serve a secret."""
    cluster = case.cluster
    old, reads = cluster.node(0).uid, []

    def new_pod_serves() -> bool:
        node = cluster.node(0)
        check(node.ask("GET", "kv/data/many/0", token=cluster.token(), timeout=0.5).status == 200, "the read failed")
        reads.append(time.monotonic())
        return bool(node.uid != old)

    with ThreadPoolExecutor(1) as pool:
        reader = pool.submit(until, new_pod_serves, _RUN_SECONDS, "a new pod serves the secret")
        migrate()
        reader.result()
    case.serves("raft", VERSION)
    found = len(cluster.admin("LIST", "kv/metadata/many").data["keys"])
    check(found == count, f"{found} of {count} secrets are on Raft")
    return round(reads[-1] - reads[-2], 1)


def speed(ctx: Context, count: int) -> Entry:
    """The same files are migrated twice. The seal is static, so the downtime includes no manual unseal."""
    key = secrets.token_hex(32)
    case = Migration(ctx, seal_key=key)
    _fill(case, count)
    case.cluster.helm_upgrade(standalone_config=standalone_config("raft", key))
    downtime = _downtime(case, count, partial(case.run, "migrate"))

    case.cluster.helm_upgrade(standalone_config=standalone_config("file", key))
    case.lock.unlink()
    case.restart()
    shutil.rmtree(case.volume / "raft")
    case.serves("file", VERSION)
    case.cluster.helm_upgrade(standalone_config=standalone_config("raft", key))
    bare = _downtime(case, count, partial(_migrate_manually, case))
    figures = {"downtime_s": downtime, "bare_downtime_s": bare, "downtime_ratio": round(downtime / bare, 3)}
    return entry(VERSION, VERSION, case.runs, replicas=1, migrate=figures)


SCENARIOS = [
    Scenario(
        f"migrate-speed-{it}", Stage.BENCH, f"the downtime with {it:,} secrets", partial(speed, count=it), alone=True
    )
    for it in (1_000, 10_000)
]
