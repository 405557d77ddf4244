"""Unhealthy clusters, for which status, preflight and a run must report the same cause."""

import json
from typing import Any

from fixture.chart import ChartCluster
from fixture.waiting import until
from stack.scenarios_run import Context

from .base import Baoctl, Scenario, Stage, check, entry, image_of
from .chart import run_on, token
from .chart_case import FROM, TO, Entry, check_secret, installed, refused

_DATA = "/openbao/data"
_AUDIT_LOG = f"{_DATA}/audit.log"
_AUDIT = f'audit "file" "disk" {{\n  options {{\n    file_path = "{_AUDIT_LOG}"\n  }}\n}}\n'


def _installed(ctx: Context, version: str = FROM, **values: Any) -> ChartCluster:
    cluster = installed(ctx, version, policy="Parallel", set_node_id=True, **values)
    cluster.token()
    return cluster


def _shell(ctx: Context, cluster: ChartCluster, ordinal: int, script: str) -> None:
    ctx.stack.kubectl("exec", "-n", cluster.namespace, f"{cluster.name}-{ordinal}", "--", "sh", "-c", script)


def _restart(cluster: ChartCluster, *ordinals: int) -> None:
    before = {ordinal: cluster.delete_pod(ordinal) for ordinal in ordinals}

    def is_back() -> bool:
        nodes = [(cluster.node(ordinal), uid) for ordinal, uid in before.items()]
        return all(node.uid != uid and node.health() for node, uid in nodes)

    until(is_back, 90, "the pods are recreated", every=0.3)


def empty(ctx: Context, cluster: ChartCluster, *ordinals: int) -> None:
    """Restart these servers without their data."""
    for ordinal in ordinals:
        _shell(ctx, cluster, ordinal, f"rm -rf {_DATA}/vault.db {_DATA}/raft")
    _restart(cluster, *ordinals)


def initialize(cluster: ChartCluster, ordinal: int) -> str:
    """Start a new cluster on an empty server, and return its root token."""
    request = {"recovery_shares": 1, "recovery_threshold": 1}
    answer = cluster.node(ordinal).ask("PUT", "sys/init", request, timeout=60.0)
    check(answer.status == 200, f"sys/init responded with {answer.status}")
    until(cluster.node(ordinal).leads, 30, "the new cluster has a leader", every=0.3)
    return str(answer.body["root_token"])


def reported(
    ctx: Context, cluster: ChartCluster, problem_id: str, code: int = 5, with_text: str = ""
) -> dict[str, Any]:
    """Return the problem, once `status --check` reports it."""

    def found_problem() -> dict[str, Any] | None:
        status = run_on(ctx, cluster, "status", "--check").finish(expect=(0, 5, 6, 10), seconds=60)
        found = [problem for problem in status.result["assessment"]["problems"] if problem["id"] == problem_id]
        return found[0] if found and with_text in str(found) and status.result["exitCode"] == code else None

    problem: dict[str, Any] = until(found_problem, 60, f"status reports {problem_id} and exits with {code}", every=2)
    ctx.say(run_on(ctx, cluster, "status", output="human").finish(expect=(0, 10), seconds=60).stdout)
    return problem


def _refused(ctx: Context, cluster: ChartCluster, problem: dict[str, Any], to: str = TO) -> Baoctl:
    """Check that a new upgrade is refused for the same cause, with the same commands."""
    cluster.helm_upgrade(image_of(to))
    run = run_on(ctx, cluster, "upgrade", "rolling", "--yes", "--allow-downtime").finish(expect=3, seconds=90)
    cluster.helm_upgrade(image_of(FROM))
    findings = [finding for finding in run.result["findings"] if problem["message"] in finding["message"]]
    check(findings and findings[0]["verdict"] == "fail", f"no check reports {problem['message']}: {run.result}")
    check(_commands(findings[0]) == _commands(problem), f"the commands differ: {findings[0]}")
    return run


def _commands(report: dict[str, Any]) -> list[list[str]]:
    commands = [step["command"] for step in report.get("nextSteps", ()) if "command" in step]
    return [[command["program"], *command["args"]] for command in commands]


def follow(ctx: Context, cluster: ChartCluster, report: dict[str, Any]) -> None:
    """Run the printed commands that repair the cluster, and wait until status finds no problem."""
    for program, *arguments in _commands(report):
        if program == "baoctl" and arguments[0] == "repair":
            Baoctl(ctx, *arguments, "--yes", environment=token(cluster), output="json").finish()
        elif program == "kubectl":
            ctx.stack.kubectl(*arguments)

    def is_healthy() -> bool:
        status = run_on(ctx, cluster, "status", "--check").finish(expect=(0, 5, 6, 10), seconds=60)
        return bool(status.result["exitCode"] == 0)

    until(is_healthy, 90, "status finds no problem", every=2)
    check_secret(cluster)


def _halts(run: Baoctl, reason: str, *words: str) -> dict[str, Any]:
    halt: dict[str, Any] = run.finish(expect=(5, 6), seconds=150).result["halt"]
    check(halt["reason"] == reason and all(word in json.dumps(halt) for word in words), f"it halted for {halt}")
    check("--start-timeout" not in json.dumps(halt), f"it suggests waiting: {halt}")
    return halt


def two_clusters(ctx: Context) -> Entry:
    """An emptied server initializes itself and is repaired. Then two do, which leaves one copy of the data."""
    cluster = _installed(ctx)
    cluster.place_leader(2)
    empty(ctx, cluster, 0)
    initialize(cluster, 0)
    problem = reported(ctx, cluster, "several-clusters", code=6)
    check("original data is on prod-1, prod-2" in problem["message"], problem["message"])
    runs = [_refused(ctx, cluster, problem)]
    follow(ctx, cluster, problem)

    empty(ctx, cluster, 0, 1)
    initialize(cluster, 0)
    cluster.join(1)
    problem = reported(ctx, cluster, "several-clusters", code=6)
    check("original data is on prod-2," in problem["message"] and not _commands(problem), str(problem))
    runs.append(_refused(ctx, cluster, problem))
    return entry(FROM, FROM, runs)


def corrupt(ctx: Context) -> Entry:
    """A standby's vault.db is damaged, which shows only when the upgrade restarts it."""
    cluster = _installed(ctx)
    cluster.place_leader(0)
    cluster.helm_upgrade(image_of(TO))
    # The running server keeps the intact file open.
    damage = "dd if=/dev/zero of=copy bs=4096 seek=2 count=64 conv=notrunc"
    _shell(ctx, cluster, 2, f"cd {_DATA} && cp vault.db copy && {damage} && mv copy vault.db")
    run = run_on(ctx, cluster, "upgrade", "rolling", "--yes")
    halt = _halts(run, "CrashLoop", "its Raft data is corrupt", "panic: ")
    problem = reported(ctx, cluster, "corrupt-data")
    check(_commands(halt)[:-1] == _commands(problem), f"the commands differ: {halt}")
    follow(ctx, cluster, halt)
    resumed = run_on(ctx, cluster, "resume", "--yes").finish()
    check(set(cluster.versions().values()) == {TO}, f"the servers run {cluster.versions()}")
    return entry(FROM, TO, [run, resumed])


def removed(ctx: Context) -> Entry:
    """A standby is removed from Raft, and keeps running."""
    cluster = _installed(ctx)
    cluster.place_leader(0)
    cluster.admin("POST", "sys/storage/raft/remove-peer", {"server_id": "prod-2"})
    problem = reported(ctx, cluster, "removed")
    run = _refused(ctx, cluster, problem)
    follow(ctx, cluster, problem)
    return entry(FROM, FROM, [run])


def stale_address(ctx: Context) -> Entry:
    """Raft lists pod IPs. Preflight refuses that, and with the waiver the upgrade gives a standby another one."""
    cluster = _installed(ctx, cluster_addr="https://$(POD_IP):8201")
    cluster.place_leader(0)
    cluster.helm_upgrade(image_of(TO))
    refused(ctx, cluster, failing="raft.addresses")
    run = run_on(ctx, cluster, "upgrade", "rolling", "--yes", "--ignore-check", "raft.addresses")
    halt = _halts(run, "NotCaughtUp", "receives no Raft entries")
    check(run.result["health"]["serving"] == 2, f"the health is {run.result['health']}")
    problem = reported(ctx, cluster, "stale-address")
    check(problem["message"] in halt["message"], f"the causes differ: {halt}")
    cluster.helm_upgrade(cluster_addr="")
    follow(ctx, cluster, problem)
    return entry(FROM, FROM, [run])


def audit(ctx: Context) -> Entry:
    """The audit log of one standby is on a full volume, and later cannot be opened."""
    cluster = _installed(ctx, "2.7.2", extra_config=_AUDIT)
    cluster.place_leader(0)
    _shell(ctx, cluster, 2, f"ln -sf /dev/shm/audit.log {_AUDIT_LOG}")
    _restart(cluster, 2)
    _shell(ctx, cluster, 2, "cat /dev/zero >>/dev/shm/audit.log || true")
    problem = reported(ctx, cluster, "audit-failing")
    check("backend=disk/" in json.dumps(problem["evidence"]), str(problem))
    run = run_on(ctx, cluster, "upgrade", "rolling", "--restart", "--yes").finish(expect=3, seconds=90)
    check(problem["message"] in json.dumps(run.result["findings"]), f"another cause: {run.result['error']}")

    _shell(ctx, cluster, 2, f"rm {_AUDIT_LOG}; mkdir {_AUDIT_LOG}")
    _restart(cluster, 2)
    problem = reported(ctx, cluster, "cannot-lead")
    _shell(ctx, cluster, 2, f"rmdir {_AUDIT_LOG}")
    follow(ctx, cluster, problem)
    return entry("2.7.2", "2.7.2", [run])


def seal_key(ctx: Context) -> Entry:
    """The static seal of a single server no longer lists the key that encrypts its data."""
    cluster = _installed(ctx, replicas=1)
    cluster.helm_upgrade(seal_key_id="2")
    _restart(cluster, 0)
    problem = reported(ctx, cluster, "seal-key-missing", code=6)
    # With another image, the upgrade would replace the sealed server.
    run = _refused(ctx, cluster, problem, FROM)
    cluster.helm_upgrade(seal_key_id="1")
    follow(ctx, cluster, problem)
    return entry(FROM, FROM, [run], replicas=1)


SCENARIOS = [
    Scenario("unhealthy-two-clusters", Stage.UNHEALTHY, "emptied servers form a new cluster", two_clusters),
    Scenario("unhealthy-corrupt", Stage.UNHEALTHY, "a standby's data is corrupt", corrupt),
    Scenario("unhealthy-removed", Stage.UNHEALTHY, "a standby was removed from Raft", removed),
    Scenario("unhealthy-stale-address", Stage.UNHEALTHY, "Raft lists a pod IP that no longer exists", stale_address),
    Scenario("unhealthy-audit", Stage.UNHEALTHY, "a standby cannot write its audit log", audit),
    Scenario("unhealthy-seal-key", Stage.UNHEALTHY, "a static seal lost its key", seal_key),
]
