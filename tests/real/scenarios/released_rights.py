"""The Roles and OpenBao policies of earlier releases still finish an upgrade."""

from functools import partial
from pathlib import Path

from fixture.cluster import OpenBaoCluster
from stack.scenarios_run import Context

from . import rights
from .base import NAMESPACE, Audit, Baoctl, Scenario, Stage, built, check, entry, image_of, upgrade, watched
from .chart import access, served
from .chart_case import Entry, check_secret, installed
from .trial_case import (
    IRREVERSIBLE,
    NEW,
    OLD,
    REFUSED,
    audit_file,
)

_FIXTURES = Path(__file__).resolve().parents[1] / "fixture/data/released"
_ACCOUNT = "pipeline"
_BEFORE_TRIALS = "0.3.0"


def released_role(ctx: Context, release: str, platform: str) -> Path:
    """Return the kubeconfig of an account that has only this release's Role."""
    rules = rights.least(ctx, _FIXTURES / release / f"{platform}-role.yaml")
    ctx.stack.apply(*rights.account(_ACCOUNT, rules))
    return Path(ctx.stack.service_account_kubeconfig(NAMESPACE, _ACCOUNT))


def _released_token(cluster: OpenBaoCluster, release: str) -> dict[str, str]:
    """Return the environment with a token that has only this release's policy."""
    cluster.admin("PUT", "sys/policies/acl/pipeline", {"policy": (_FIXTURES / release / "policy.hcl").read_text()})
    request = {"policies": ["pipeline"], "no_default_policy": True, "ttl": "2h"}
    return {"BAO_TOKEN": cluster.admin("POST", "auth/token/create", request).body["auth"]["client_token"]}


def _upgraded(ctx: Context, release: str, kubeconfig: Path, environment: dict[str, str], *flags: object) -> Baoctl:
    """Upgrade. If the Role allows no trial, pass the flag that the refusal names."""
    start = partial(upgrade, ctx, NEW, *IRREVERSIBLE, *flags, kubeconfig=kubeconfig, environment=environment)
    if release == _BEFORE_TRIALS:
        error = start().finish(REFUSED).result["error"]
        check("pass --no-trial" in error["hint"], f"the refusal names no flag: {error}")
        start = partial(start, "--no-trial")
    run: Baoctl = start().finish()
    return run


def chart(ctx: Context, release: str) -> Entry:
    """An unchanged audit device does not count as new, although the leader's log does not show it."""
    config = 'log_level = "warn"\n' + audit_file("log", "/openbao/data/audit.log")
    cluster = installed(ctx, OLD, NEW, policy="Parallel", http_readiness=True, extra_config=config)
    kubeconfig, environment = released_role(ctx, release, "chart"), _released_token(cluster, release)
    cluster.helm_upgrade(image_of(NEW), chart_version="0.29.99")
    with served(ctx, cluster, NEW) as beside:
        beside.audit = Audit(ctx.stack, rights.user(_ACCOUNT))
        run = _upgraded(ctx, release, kubeconfig, environment, *access(ctx, cluster))
    check_secret(cluster)
    return entry(OLD, NEW, [run], beside)


def operator(ctx: Context, release: str) -> Entry:
    """An OpenBaoCluster is upgraded."""
    cluster, _ = built(ctx, OLD, NEW)
    kubeconfig, environment = released_role(ctx, release, "operator"), _released_token(cluster, release)
    with watched(ctx, cluster, NEW) as beside:
        beside.audit = Audit(ctx.stack, rights.user(_ACCOUNT))
        run = _upgraded(ctx, release, kubeconfig, environment)
    return entry(OLD, NEW, [run], beside)


SCENARIOS = [
    Scenario(f"released-{it}-{platform}", Stage.REAL, f"the Role and policy of {it}", partial(body, release=it))
    for it in ("0.3.0", "0.4.0", "0.5.0", "0.6.0")
    for platform, body in (("chart", chart), ("operator", operator))
    # 0.7.0 only adds to the rules of 0.6.0, which for the operator are those of 0.5.0.
    if (it, platform) != ("0.6.0", "operator")
]
