"""Mounts and namespaces that work on the old version, and must not silently stop working on the new one."""

import json

from fixture.chart import ChartCluster
from fixture.waiting import until
from stack.scenarios_run import Context

from .base import ON, Baoctl, Scenario, Stage, check, entry, image_of
from .chart import access
from .chart_case import FROM, TO, Entry, check_secret, installed, pending, refused, verdicts
from .chart_unsafe import least_privilege_token

_ONE_WAY = ("--accept-one-way", "--allow-no-snapshot")


def _run(ctx: Context, cluster: ChartCluster, token: str, *words: str) -> Baoctl:
    return Baoctl(ctx, *words, *ON, *access(ctx, cluster), environment={"BAO_TOKEN": token})


def sealable_namespace(cluster: ChartCluster, name: str) -> str:
    """Create and unseal a namespace with its own seal, and return its key."""
    seal = 'seal "shamir" {\n shares = 1\n threshold = 1\n}'
    key: str = cluster.admin("POST", f"sys/namespaces/{name}", {"seal": seal}).data["key_shares"][0]
    cluster.admin("PUT", f"sys/namespaces/{name}/unseal", {"key": key})
    cluster.admin("POST", f"{name}/sys/mounts/kv", {"type": "kv"})
    cluster.admin("POST", f"{name}/kv/secret", {"value": "of the tenant"})
    return key


def nested_ldap(ctx: Context) -> Entry:
    """The printed policy finds LDAP two namespaces down. With the operator's narrower policy, the log does."""
    old, new = "2.6.2", "2.7.2"
    cluster = installed(ctx, old, new)
    cluster.admin("POST", "sys/namespaces/team", {})
    cluster.admin("POST", "team/sys/namespaces/app", {})
    cluster.admin("POST", "team/app/sys/auth/corp", {"type": "ldap"})
    cluster.helm_upgrade(image_of(new))
    environment = {"BAO_TOKEN": least_privilege_token(ctx, cluster)}
    first = refused(ctx, cluster, *_ONE_WAY, failing="version.removed-plugins", environment=environment)

    policy = 'path "sys/step-down" { capabilities = ["sudo", "update"] }\n'
    policy += 'path "sys/storage/raft/*" { capabilities = ["read"] }'
    cluster.admin("PUT", "sys/policies/acl/narrow", {"policy": policy})
    narrow = cluster.admin("POST", "auth/token/create", {"policies": ["narrow"]}).body["auth"]["client_token"]
    halted = _run(ctx, cluster, narrow, "upgrade", "rolling", "--yes", "--no-trial", *_ONE_WAY).finish(expect=5)
    halt = halted.result["halt"]
    check(halt["reason"] == "CannotLead" and "auth/corp/" in halt["message"], f"it halted for {halt}")
    check(sorted(cluster.versions().values()) == [old, old, new], f"the servers run {cluster.versions()}")
    status = _run(ctx, cluster, narrow, "status").finish(expect=(0, 10)).result
    check(status["degraded"]["reason"] == "CannotLead", f"status does not show the halt: {status}")

    cluster.admin("DELETE", "team/app/sys/auth/corp")
    resumed = _run(ctx, cluster, narrow, "resume", "--yes", "--ignore-check", "version.removed-plugins").finish()
    check_secret(cluster)
    return entry(old, new, [first, halted, resumed])


def namespace_on_one_server(ctx: Context) -> Entry:
    """The restart of the only server seals the namespace, which preflight, the result and status report."""
    cluster = pending(ctx, replicas=1, budget=False)
    key = sealable_namespace(cluster, "bank")
    token = least_privilege_token(ctx, cluster)
    run = _run(ctx, cluster, token, "upgrade", "rolling", "--yes", "--allow-downtime").finish()
    check(verdicts(run, "bao.namespace-seals") == {"warn"}, f"preflight did not warn: {run.result['findings']}")
    check("unseal them: bank/" in json.dumps(run.result["warnings"]), f"the warnings: {run.result['warnings']}")
    problems = _run(ctx, cluster, token, "status", "--check").finish(expect=5).result["assessment"]["problems"]
    check([problem["id"] for problem in problems] == ["namespace-sealed"], f"the problems: {problems}")
    cluster.admin("PUT", "sys/namespaces/bank/unseal", {"key": key})
    _run(ctx, cluster, token, "status", "--check").finish()
    return entry(FROM, TO, [run], replicas=1)


def namespace_on_three_servers(ctx: Context) -> Entry:
    """The run waits until each new server has the namespace's key, so no key holder is needed."""
    cluster = pending(ctx)
    sealable_namespace(cluster, "bank")
    token = least_privilege_token(ctx, cluster)
    run = _run(ctx, cluster, token, "upgrade", "rolling", "--yes").finish()
    check("bank/" not in json.dumps(run.result.get("warnings")), f"the warnings: {run.result.get('warnings')}")
    check(cluster.admin("GET", "bank/kv/secret").data == {"value": "of the tenant"}, "the secret has changed")
    return entry(FROM, TO, [run])


def namespace_during_the_run(ctx: Context) -> Entry:
    """The result reports a sealed namespace, although the cluster had no namespaces at preflight."""
    cluster = pending(ctx)
    run = _run(ctx, cluster, least_privilege_token(ctx, cluster), "upgrade", "rolling", "--yes")
    until(lambda: any(it.leaving for it in cluster.nodes()), 60, "the first pod is replaced", every=0.05)
    sealable_namespace(cluster, "bank")
    cluster.admin("POST", "sys/namespaces/bank/seal")
    warnings = run.finish().result.get("warnings")
    check("unseal them: bank/" in json.dumps(warnings), f"the warnings: {warnings}")
    return entry(FROM, TO, [run])


SCENARIOS = [
    Scenario(
        "mounts-nested-ldap", Stage.UNHEALTHY, "LDAP two namespaces down: refused, or halted in time", nested_ldap
    ),
    Scenario("mounts-seal-one-server", Stage.UNHEALTHY, "a restart seals a namespace", namespace_on_one_server),
    Scenario("mounts-seal-three-servers", Stage.UNHEALTHY, "a namespace stays unsealed", namespace_on_three_servers),
    Scenario("mounts-seal-late", Stage.UNHEALTHY, "a namespace is sealed during the run", namespace_during_the_run),
]
