"""The upgrade role of operator 0.7, whose tokens lack the `default` policy."""

import subprocess
import time
from typing import Any

from fixture import GuardedStandIn, LeaderWatch, OpenBaoCluster, names
from stack.scenarios_run import Context

from .base import ON, Baoctl, Before, Scenario, Stage, at_rest, built, check, consent, entry, upgrade, watched
from .kubebao import AS_OPERATOR, FROM, TO, check_one_login, restricted

_MOUNT = "auth/jwt-operator"
_POLICY = f"sys/policies/acl/{names.UPGRADE_ROLE}"
_IDLE_SECONDS = 3
_KEYS = 20


def idle(ctx: Context) -> dict[str, Any]:
    """No client writes, so baoctl must commit the entries that show replication."""
    cluster, _ = built(ctx, FROM, TO, shape="0.7")
    for number in range(_KEYS):
        cluster.admin("POST", f"kv/data/idle/{number}", {"data": {"number": number}})
    with restricted(ctx, cluster, AS_OPERATOR) as kubeconfig:
        before, operator = Before(cluster), GuardedStandIn(cluster)
        index = _committed(cluster)
        time.sleep(_IDLE_SECONDS)
        check(_committed(cluster) == index, "the cluster is not idle")
        operator.start()
        try:
            with LeaderWatch(cluster) as leaders:
                snapshot = ("--snapshot", ctx.workdir / "idle.snap")
                run = upgrade(ctx, TO, *snapshot, AS_OPERATOR, kubeconfig=kubeconfig).finish()
                at_rest(ctx, before, TO)
        finally:
            operator.stop()
    check(not (wrong := operator.hazards + leaders.report["violations"]), f"unsafe steps: {wrong}")
    check_one_login(cluster)
    kept = [cluster.admin("GET", f"kv/data/idle/{number}").data["data"]["number"] for number in range(_KEYS)]
    check(kept == list(range(_KEYS)), f"the data after the upgrade: {kept}")
    return entry(FROM, TO, [run])


def denied_step_down(ctx: Context) -> dict[str, Any]:
    """Preflight cannot verify the step-down. Its denial halts the run, which can still be rolled back."""
    cluster, _ = built(ctx, FROM, TO, shape="0.7")
    policy = cluster.admin("GET", _POLICY).data["policy"]
    rules = [rule for rule in policy.splitlines() if "step-down" not in rule]
    cluster.admin("PUT", _POLICY, {"policy": "\n".join(rules)})
    with restricted(ctx, cluster, AS_OPERATOR) as kubeconfig, watched(ctx, cluster, FROM) as beside:
        first = upgrade(ctx, TO, AS_OPERATOR, kubeconfig=kubeconfig).finish(expect=5)
        halt = first.result["halt"]
        check(halt["reason"] == "Denied" and 'path "sys/step-down"' in halt["message"], f"it halted for {halt}")
        check(cluster.versions()[cluster.leader()] == FROM, "the new version leads")
        check_one_login(cluster)
        last = Baoctl(ctx, "upgrade", "rollback", *ON, "--yes", AS_OPERATOR, kubeconfig=kubeconfig).finish()
    return entry(FROM, FROM, [first, last], beside)


def logins(ctx: Context) -> dict[str, Any]:
    """Preflight and status name the cause of each failed login, and accept the role's token in BAO_TOKEN."""
    cluster, _ = built(ctx, FROM, TO, shape="0.7", replicas=1, performance_multiplier=1)
    account = f"{cluster.name}-upgrade-serviceaccount"
    ctx.stack.kubectl("create", "serviceaccount", "-n", cluster.namespace, account)
    runs = []

    def preflight(*flags: str, expect: int, token: str = "") -> dict[str, Any]:
        flags = ("--to", TO, *consent(TO), "--allow-downtime", *flags)
        environment = {"BAO_TOKEN": token} if token else {}
        runs.append(Baoctl(ctx, "preflight", *ON, *flags, output="json", environment=environment).finish(expect))
        return {finding["id"]: finding for finding in runs[-1].result["findings"]}

    def refused(cause: str, *flags: str, token: str = "") -> None:
        finding = preflight(*flags, expect=3, token=token)["auth.login"]
        check(finding["verdict"] == "fail" and cause in finding["message"], f"instead of {cause!r}: {finding}")
        environment = {"BAO_TOKEN": token} if token else {}
        status = Baoctl(ctx, "status", *ON, *flags, output="json", environment=environment).finish().result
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
    trusted = {"bound_issuer": cluster.shape.issuer, "jwt_validation_pubkeys": [_public_key()]}
    cluster.admin("POST", f"{_MOUNT}/config", trusted)
    refused("does not know the key that signed the JWT")
    return entry(FROM, FROM, runs, replicas=1)


def _committed(cluster: OpenBaoCluster) -> int:
    return cluster.node(cluster.leader_ordinal()).raft_index("committed")


def _public_key() -> str:
    private = subprocess.check_output(["openssl", "genpkey", "-quiet", "-algorithm", "RSA"], text=True)
    return subprocess.check_output(["openssl", "pkey", "-pubout"], input=private, text=True)


SCENARIOS = [
    Scenario("kubebao-idle", Stage.KUBEBAO, "operator 0.7: an idle cluster is upgraded with one login", idle),
    Scenario("kubebao-denied", Stage.KUBEBAO, "operator 0.7: rollback after a denied step-down", denied_step_down),
    Scenario("kubebao-logins", Stage.KUBEBAO, "operator 0.7: each failed login names its cause", logins),
]
