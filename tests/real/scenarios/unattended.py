"""baoctl's chart stops no server on a guess. After each refusal, a good commit is applied without a further flag."""

import contextlib
import os
import secrets
import threading
from collections.abc import Iterator, Sequence
from functools import partial
from typing import Any

from fixture.transit import transit_seal
from fixture.waiting import until
from stack.scenarios_run import Context

from .base import NAMESPACE, Scenario, Stage, check, entry, image_of
from .chart_case import FROM, TO, Entry
from .everyday import check_applied
from .gitops import Release
from .mounts import sealable_namespace
from .outage_case import BAD_AUDIT_DEVICE

_NO_TRIAL = "the trial could not run"
_WRONG_KEY = "cannot decrypt"
_TEAM = {"team": "platform"}


@contextlib.contextmanager
def policy(release: Release, name: str, expression: str, resources: Sequence[str] = ("pods",)) -> Iterator[None]:
    """Deny the namespace's new objects for which the expression is false. That must include a plain pod."""
    common = {"apiVersion": "admissionregistration.k8s.io/v1", "metadata": {"name": name}}
    rule = {"apiGroups": ["", "batch"], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": resources}
    spec = {"matchConstraints": {"resourceRules": [rule]}, "validations": [{"expression": expression}]}
    selector = {"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": NAMESPACE}}}
    binding = {"policyName": name, "validationActions": ["Deny"], "matchResources": selector}
    release.ctx.stack.apply(
        {**common, "kind": "ValidatingAdmissionPolicy", "spec": spec},
        {**common, "kind": "ValidatingAdmissionPolicyBinding", "spec": binding},
    )

    def is_enforced() -> bool:
        return name in release.kubectl("run", "probe", "--image=none", "--dry-run=server", check=False).stderr

    try:
        until(is_enforced, 30, f"{name} is enforced")
        yield
    finally:
        release.kubectl("delete", f"validatingadmissionpolicy/{name}", f"validatingadmissionpolicybinding/{name}")
    until(lambda: not is_enforced(), 30, f"{name} is gone")


def set_quota(release: Release, hard: dict[str, str]) -> None:
    metadata = {"name": "tight", "namespace": NAMESPACE}
    release.ctx.stack.apply({"apiVersion": "v1", "kind": "ResourceQuota", "metadata": metadata, "spec": {"hard": hard}})
    status = partial(release.cluster.object, "resourcequotas", "tight")
    until(lambda: status()["status"]["hard"] == hard, 30, "the quota is in force")


def _an_hour_passes(release: Release) -> None:
    for marker in release.snapshots.glob("baoctl/.key-tried/*"):
        os.utime(marker, (0, marker.stat().st_mtime - 3600))


def _set_key(release: Release, key: str) -> None:
    release.cluster.patch("secrets", "prod-seal", {"data": {"key": key}})


def _overwrite_key(release: Release) -> str:
    """Give the seal's Secret another key, and return its earlier data."""
    key = str(release.cluster.object("secrets", "prod-seal")["data"]["key"])
    release.cluster.patch("secrets", "prod-seal", {"stringData": {"key": secrets.token_hex(32)}})
    return key


def policies(ctx: Context) -> Entry:
    """The trial meets policies on labels. One that no trial can meet fails an idle run and a commit."""
    with Release(ctx, replicas=1, labels=tuple(_TEAM.items())) as release:
        cluster = release.cluster
        release.install(podLabels=_TEAM)
        release.create_login()
        labels = "object.metadata.?labels.orValue({})"
        with policy(
            release, "labels", f"{labels}[?'team'].orValue('') == 'platform' && 'app.kubernetes.io/name' in {labels}"
        ):
            release.tick()
            cluster.helm_upgrade(extra_config=BAD_AUDIT_DEVICE)
            release.tick(3, says="cannot become leader")
            cluster.helm_upgrade(image_of(TO), extra_config="")
            release.tick(restarts=1)
        has_probe = "has(object.spec.containers[0].readinessProbe) || object.spec.containers[0].name == 'baoctl'"
        with policy(release, "probes", has_probe):
            release.tick()
        with policy(release, "only-owned-pods", "has(object.metadata.ownerReferences)"):
            check("extraArgs sets --no-trial" in release.tick(3, says=_NO_TRIAL), "the waiver is not named")
            cluster.helm_upgrade(extra_config='log_level = "debug"')
            release.tick(3, says="only-owned-pods")
        release.tick(restarts=1)
        check_applied(cluster)
    return entry(FROM, TO, exit_code=0, replicas=1)


def quota(ctx: Context) -> Entry:
    """The trial fits a tight quota. Without any room, a wrong key in a variable is no success."""
    limits: dict[str, Any] = {"requests": {"cpu": "50m"}, "limits": {"cpu": "1", "memory": "512Mi"}}
    with Release(ctx, replicas=1, resources=limits, seal_variable="SEAL_KEY") as release:
        cluster = release.cluster
        release.install(resources={"limits": {"cpu": "500m", "memory": "128Mi"}})
        release.create_login()
        # The pods that bind the claim would use up the quota.
        release.kubectl("wait", "--for=condition=complete", "jobs", "--all", "--timeout=60s")
        set_quota(release, {"limits.cpu": "2"})
        cluster.helm_upgrade(extra_config=BAD_AUDIT_DEVICE)
        release.tick(3, says="cannot become leader")
        set_quota(release, {"limits.cpu": "2", "limits.memory": "768Mi"})
        cluster.helm_upgrade(extra_config="", resources={**limits, "limits": {"cpu": "1", "memory": "16Mi"}})
        release.tick(3, says="already uses")
        cluster.helm_upgrade(image_of(TO), resources={**limits, "requests": {"cpu": "100m"}})
        release.tick(restarts=1)
        key = _overwrite_key(release)
        set_quota(release, {"limits.cpu": "1500m"})
        release.tick(3, says="exceeded quota")
        set_quota(release, {"limits.cpu": "2"})
        release.tick(3, says=_WRONG_KEY)
        _set_key(release, key)
        release.tick()
        check_applied(cluster)
    return entry(FROM, TO, exit_code=0, replicas=1)


def requests(ctx: Context) -> Entry:
    """A request that no node holds is refused. One that fits only in place of the running pod is applied."""
    with Release(ctx, replicas=1, resources={"requests": {"cpu": "100m"}}) as release:
        cluster = release.cluster
        release.create_login()
        cluster.helm_upgrade(resources={"requests": {"cpu": "100"}})
        release.tick(3, says="Insufficient cpu")
        rule = {"type": "Container", "min": {"cpu": "10m", "memory": "32Mi"}}
        metadata = {"name": "least", "namespace": NAMESPACE}
        ctx.stack.apply({"apiVersion": "v1", "kind": "LimitRange", "metadata": metadata, "spec": {"limits": [rule]}})
        size = release.kubectl("get", "nodes", "-o", "jsonpath={.items[0].status.allocatable.memory}").stdout
        for share in (0.6, 0.7, 0.1):
            memory = f"{int(int(size.removesuffix('Ki')) * share)}Ki"
            cluster.helm_upgrade(resources={"requests": {"cpu": "100m", "memory": memory}})
            release.tick(restarts=1)
        check_applied(cluster)
    return entry(FROM, FROM, exit_code=0, replicas=1)


def keys(ctx: Context, has_sub_path: bool) -> Entry:
    """The sync that overwrites the key fails. So does a timer that cannot see the file change, within an hour."""
    with Release(ctx, replicas=1, seal_sub_path=has_sub_path) as release:
        release.create_login()
        release.tick()
        key = _overwrite_key(release)
        if has_sub_path:
            release.tick()
            _an_hour_passes(release)
        else:
            release.values["trigger"] = "argocd"
        release.tick(3, says=_WRONG_KEY)
        _set_key(release, key)
        release.tick()
        release.cluster.helm_upgrade(image_of(TO))
        release.tick(restarts=1)
        check_applied(release.cluster)
    return entry(FROM, TO, exit_code=0, replicas=1)


def transit_token(ctx: Context) -> Entry:
    """An ended token fails an idle run. With the next one, the printed command restarts the server."""
    with transit_seal(ctx.stack, image_of(FROM)) as seal:
        bao = partial(ctx.stack.kubectl, "-n", "keys", "exec", "keys", "--", "bao", "token")
        # Later scenarios search the cluster's audit log for anything that looks like a generated token.
        first, second = "first-token", "second-token"
        for name in (first, second):
            bao("create", f"-id={name}")
        with Release(ctx, replicas=1, seal=seal.replace("test-only", first)) as release:
            release.create_login()
            release.tick()
            bao("revoke", first)
            _an_hour_passes(release)
            release.tick(3, says="permission denied")
            release.cluster.helm_upgrade(seal=seal.replace("test-only", second))
            command = release.tick(5, says="SnapshotFailed").splitlines()[-1]
            release.status("--snapshot ./", lacks="--snapshot /snapshots")
            release.paste(f"{command} --yes")
            release.tick()
            check_applied(release.cluster)
    return entry(FROM, FROM, exit_code=0, replicas=1)


def tenant(ctx: Context) -> Entry:
    """Neither a namespace's own seal nor a listener for client certificates may lock anyone out."""
    with Release(ctx, replicas=1, tls=True) as release:
        cluster = release.cluster
        release.create_login()
        listener = cluster.values.config().partition("}")[0]
        mutual = 'tls_require_and_verify_client_cert = true\ntls_client_ca_file = "/tls/ca.crt"\n'
        cluster.helm_upgrade(listeners=f"{listener}{mutual}}}\n")
        release.tick(3, says="requires a client certificate")
        cluster.helm_upgrade(listeners="")
        key = sealable_namespace(cluster, "bank")
        release.tick()
        cluster.helm_upgrade(image_of(TO))
        message = release.tick(3, says="the restart would seal them")
        check(message.splitlines()[-1].strip().startswith("baoctl upgrade vault/prod"), message)
        release.install(hasUnsealer=True)

        def unseal() -> None:
            until(lambda: set(cluster.versions().values()) == {TO}, 180, "the server is replaced", every=1)
            finished.wait(25)
            cluster.admin("PUT", "sys/namespaces/bank/unseal", {"key": key})
            unsealed.set()

        finished, unsealed = threading.Event(), threading.Event()
        threading.Thread(target=unseal, daemon=True).start()
        try:
            release.tick(restarts=1)
            check(unsealed.is_set(), "the run has succeeded while the namespace was sealed")
        finally:
            finished.set()
        check(cluster.admin("GET", "bank/kv/secret").data["value"] == "of the tenant", "the tenant has no secret")
    return entry(FROM, TO, exit_code=0, replicas=1)


def halt(ctx: Context) -> Entry:
    """A run stops at a key that was overwritten with the commit, and continues once that Secret is reverted."""
    with Release(ctx) as release:
        cluster = release.cluster
        release.install(extraArgs=["--start-timeout=40s"])
        release.create_login()
        # These commits need no trial of the seal, which would find the key.
        for cpu, has_recovered in (("30m", False), ("20m", True)):
            key = _overwrite_key(release)
            cluster.helm_upgrade(image_of(TO), resources={"requests": {"cpu": cpu}})
            release.tick(6, says="fails to unseal", restarts=1)
            release.tick(6, says=_WRONG_KEY)
            _set_key(release, key)
            if has_recovered:
                release.kubectl("delete", "pod", next(it.name for it in cluster.nodes() if not it.ready))
                cluster.wait()
            release.tick(restarts=2 if has_recovered else 3)
        # A run that is out of time records no halt.
        release.install(extraArgs=["--timeout=30s"])
        key = _overwrite_key(release)
        cluster.helm_upgrade(resources={"requests": {"cpu": "10m"}})
        release.tick(124, restarts=1)
        _set_key(release, key)
        release.install(extraArgs=[])
        release.tick(restarts=3)
        check_applied(cluster)
    return entry(FROM, TO, exit_code=0)


SCENARIOS = [
    Scenario(f"unattended-{name}", Stage.CHART, summary, body, needs_chart=name == "quota")
    for name, summary, body in (
        ("policies", "the trial meets a label policy, or the run fails", policies),
        ("quota", "the trial fits a quota, or the run fails", quota),
        ("requests", "a request that no node holds is refused", requests),
        ("key-hook", "the sync that overwrites a key fails", partial(keys, has_sub_path=False)),
        ("key-sub-path", "a key behind a subPath is tried hourly", partial(keys, has_sub_path=True)),
        ("transit", "an ended transit token fails an idle run", transit_token),
        ("tenant", "client certificates and a namespace's seal stop a commit", tenant),
        ("halt", "a halt ends with its cause", halt),
    )
]
