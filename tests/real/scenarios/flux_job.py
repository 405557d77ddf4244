"""The Job of the Flux example runs again after each change of the release, and logs in with its ServiceAccount."""

from __future__ import annotations

import json
import re
import subprocess
from pathlib import Path

from fixture.waiting import until
from stack import baoctl_image
from stack.paths import REPOSITORY
from stack.scenarios_run import Context

from .base import NAMESPACE, Scenario, Stage, check, entry
from .chart_case import FROM, Entry, check_secret, installed
from .kubernetes_auth import login_flags
from .rest import pod_uids
from .terminal import shell

_EXAMPLES = REPOSITORY / "examples/pipelines"


def synced(ctx: Context) -> Entry:
    """`kubectl kustomize` and `kubectl apply --force` take the place of Flux."""
    cluster, kubectl = installed(ctx, tls=True, policy="Parallel", http_readiness=True), ctx.stack.kubectl
    ctx.stack.ensure_image(baoctl_image.REFERENCE)
    login_flags(ctx, cluster)
    header = (_EXAMPLES / "argo-cd-chart.yaml").read_text()
    path, *fields = re.findall(r"bao write (.*)", header)[0].split()
    cluster.admin("POST", path, dict(it.split("=") for it in fields))
    (grant,) = re.findall(r"baoctl rbac .*kubectl apply.*", header)
    subprocess.run(["bash", "-o", "pipefail", "-c", grant], env=shell(ctx)[1], capture_output=True, check=True)
    kubectl("create", "serviceaccount", "baoctl", "-n", NAMESPACE)
    kubectl("create", "secret", "generic", "baoctl-ca", "-n", NAMESPACE, f"--from-literal=ca.crt={cluster.ca}")
    kubectl("apply", "-f", _EXAMPLES / "snapshot-claim.yaml")
    # Kubernetes does not apply the Job's fsGroup to the stack's hostPath volumes.
    claim = ("persistentvolumeclaims", "baoctl-snapshots")
    volume = until(lambda: cluster.object(*claim)["spec"].get("volumeName"), 30, "the claim is bound")
    Path(ctx.stack.api("GET", f"/api/v1/persistentvolumes/{volume}")["spec"]["hostPath"]["path"]).chmod(0o777)

    directory = ctx.workdir / "openbao"
    (directory / "release").mkdir(parents=True)
    *_, kustomization, job = (_EXAMPLES / "flux-chart.yaml").read_text().split("---\n")
    (directory / "kustomization.yaml").write_text(kustomization)
    (directory / "job.yaml").write_text(job)
    for change, restarts in (({"chart_version": "0.29.99"}, 0), ({"extra_config": 'log_level = "debug"'}, 3)):
        pods = set(pod_uids(cluster).values())
        cluster.helm_upgrade(**change)
        (directory / "release/helmrelease.yaml").write_text(json.dumps(change))
        kubectl("apply", "--force", "-f", "-", input=kubectl("kustomize", directory).stdout)
        ends = until(
            lambda: {"succeeded", "failed"} & set(cluster.object("jobs", "baoctl")["status"]),
            420,
            "the Job exits",
            every=1,
        )
        log = kubectl("logs", "-n", NAMESPACE, "job/baoctl").stdout
        (ctx.workdir / f"job-{restarts}.stdout").write_text(log)
        check(ends == {"succeeded"} and len(pods - set(pod_uids(cluster).values())) == restarts, log)
        check(("/snapshots/vault_prod_" in log) == bool(restarts), log)
    check_secret(cluster)
    return entry(FROM, FROM, exit_code=0)


SCENARIOS = [Scenario("flux-job", Stage.PACKAGED, "the Flux example's Job follows each commit", synced)]
