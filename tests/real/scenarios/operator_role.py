"""The operator's upgrade role, whose tokens lack the `default` policy."""

import contextlib
import subprocess
import time
from collections.abc import Iterator
from typing import Any

from fixture import LeaderWatch, OpenBaoCluster, names
from fixture.waiting import until
from stack.operator import Operator
from stack.scenarios_run import Context

from .base import Baoctl, Scenario, Stage, check, consent, entry
from .events import on
from .operator_case import Entry, User, check_version, operated_cluster, under_load
from .snapshots import whole

FROM, TO = "2.6.2", "2.7.2"
_FLAGS = ("--as-operator", "--yes")
_MOUNT = "auth/jwt-operator"
_POLICY = f"sys/policies/acl/{names.UPGRADE_ROLE}"
_IDLE_SECONDS = 3
_KEYS = 20


def check_one_login(cluster: OpenBaoCluster) -> None:
    """The role's tokens cannot revoke themselves, so each login of baoctl is still listed."""
    policies_of_tokens = []
    for accessor in cluster.admin("GET", "auth/token/accessors?list=true").data["keys"]:
        leader = cluster.node(cluster.leader_ordinal())
        # A wrapping token may have expired since the list was read.
        answer = leader.ask("POST", "auth/token/lookup-accessor", {"accessor": accessor}, cluster.token())
        if answer.status == 200 and names.UPGRADE_ROLE in answer.data["policies"]:
            policies_of_tokens.append(answer.data["policies"])
    check(policies_of_tokens == [[names.UPGRADE_ROLE]], f"the role's tokens have the policies {policies_of_tokens}")


@contextlib.contextmanager
def without_step_down(cluster: OpenBaoCluster) -> Iterator[None]:
    """Deny the step-down to the upgrade role during the block."""
    policy = cluster.admin("GET", _POLICY).data["policy"]
    cluster.admin("PUT", _POLICY, {"policy": policy.replace("sys/step-down", "sys/unused")})
    yield
    cluster.admin("PUT", _POLICY, {"policy": policy})


def idle(ctx: Context) -> Entry:
    """No client writes, so baoctl must commit the entries that show replication."""
    cluster = operated_cluster(ctx, FROM, TO)
    for number in range(_KEYS):
        cluster.admin("POST", f"kv/data/idle/{number}", {"data": {"number": number}})
    user, file = User(ctx, cluster, "--as-operator"), ctx.workdir / "idle.snap"
    until(lambda: _is_idle(cluster), 60, "the cluster is idle")
    with LeaderWatch(cluster) as leaders:
        run = user.run("upgrade rolling", "--to", TO, *consent(TO, "--snapshot"), "--snapshot", file, *_FLAGS)
        check_version(cluster, TO)
    check(not (wrong := leaders.report["violations"]), f"unsafe steps: {wrong}")
    check(not (wrong := whole(file, run.saw(on("snapshotVerified")).body["snapshot"])), f"the snapshot: {wrong}")
    check_one_login(cluster)
    kept = [cluster.admin("GET", f"kv/data/idle/{number}").data["data"]["number"] for number in range(_KEYS)]
    check(kept == list(range(_KEYS)), f"the data after the upgrade: {kept}")
    return entry(FROM, TO, [run])


def denied_step_down(ctx: Context) -> Entry:
    """Preflight cannot verify the step-down. Its denial halts the run, which can still be rolled back."""
    with under_load(ctx, FROM, TO) as (cluster, beside), without_step_down(cluster):
        user = User(ctx, cluster, "--as-operator")
        first = user.run("upgrade rolling", "--to", TO, *consent(TO), *_FLAGS, expect=5)
        halt = first.result["halt"]
        check(halt["reason"] == "Denied" and 'path "sys/step-down"' in halt["message"], f"it halted for {halt}")
        check(cluster.versions()[cluster.leader()] == FROM, "the new version leads")
        check_one_login(cluster)
        last = user.run("upgrade rollback", *_FLAGS)
        check_version(cluster, FROM)
    return entry(FROM, FROM, [first, last], beside)


def logins(ctx: Context) -> Entry:
    """Preflight and status name the cause of each failed login, and accept the role's token in BAO_TOKEN."""
    cluster = operated_cluster(ctx, FROM, TO, replicas=1)
    where, account = (cluster.name, "-n", cluster.namespace), names.upgrade_account(cluster.name)
    ctx.stack.kubectl("create", "serviceaccount", "-n", cluster.namespace, account)
    runs = []

    def preflight(*flags: str, expect: int, token: str = "") -> dict[str, Any]:
        flags = ("--to", TO, *consent(TO), "--allow-downtime", "--as-operator", *flags)
        environment = {"BAO_TOKEN": token} if token else {}
        runs.append(Baoctl(ctx, "preflight", *where, *flags, output="json", environment=environment).finish(expect))
        return {finding["id"]: finding for finding in runs[-1].result["findings"]}

    def refused(cause: str, *flags: str, token: str = "") -> None:
        finding = preflight(*flags, expect=3, token=token)["auth.login"]
        check(finding["verdict"] == "fail" and cause in finding["message"], f"instead of {cause!r}: {finding}")
        environment = {"BAO_TOKEN": token} if token else {}
        status = Baoctl(ctx, "status", *where, *flags, output="json", environment=environment).finish().result
        check(any(cause in line for line in status.get("unknown", ())), f"status omits {cause!r}: {status}")

    jwt = ctx.stack.kubectl("create", "token", "-n", cluster.namespace, account, "--audience", names.AUDIENCE).stdout
    login = cluster.admin("POST", f"{_MOUNT}/login", {"role": names.UPGRADE_ROLE, "jwt": jwt.strip()})
    token = login.body["auth"]["client_token"]
    lifetime = preflight(expect=0, token=token)["auth.lifetime"]
    check(lifetime["verdict"] == "warn", f"the token cannot look itself up, but: {lifetime}")
    cluster.admin("POST", "auth/token/revoke", {"token": token})
    refused("is invalid or has expired", token=token)
    refused("is invalid or has expired", token="not-a-token")
    refused("bound to another ServiceAccount", "--service-account", "default")
    refused("requires another JWT audience", "--jwt-audience", "other")
    refused("the role other does not exist", "--auth-role", "other")
    refused("no auth method is mounted at auth/other", "--auth-mount", "other")
    trusted = cluster.admin("GET", f"{_MOUNT}/config").data
    other = {"bound_issuer": trusted["bound_issuer"], "jwt_validation_pubkeys": [_public_key()]}
    cluster.admin("POST", f"{_MOUNT}/config", other)
    refused("does not know the key that signed the JWT")
    cluster.admin("POST", f"{_MOUNT}/config", trusted)
    return entry(FROM, FROM, runs, replicas=1)


def _is_idle(cluster: OpenBaoCluster) -> bool:
    leader = cluster.node(cluster.leader_ordinal())
    index = leader.raft_index("committed")
    time.sleep(_IDLE_SECONDS)
    return bool(leader.raft_index("committed") == index)


def _public_key() -> str:
    private = subprocess.check_output(["openssl", "genpkey", "-quiet", "-algorithm", "RSA"], text=True)
    return subprocess.check_output(["openssl", "pkey", "-pubout"], input=private, text=True)


SCENARIOS = [
    Scenario(f"operator-role-{name}", Stage.OPERATOR, summary, body, operator=Operator.RELEASE)
    for name, summary, body in (
        ("idle", "an idle cluster is upgraded with one login", idle),
        ("denied", "a rollback after a denied step-down", denied_step_down),
        ("logins", "each failed login names its cause", logins),
    )
]
