"""examples/job.yaml upgrades a cluster from inside it."""

import re
import subprocess
from typing import Any

from fixture import OpenBaoCluster, install_operator
from fixture.waiting import until
from stack import baoctl_image
from stack.paths import REPOSITORY
from stack.scenarios_run import Context

from .base import NAMESPACE, Audit, Scenario, Stage, built, check, entry, watched
from .locked import locked
from .rights import user
from .terminal import shell

FROM, TO = "2.6.1", "2.6.2"
_EXAMPLE = REPOSITORY / "examples/job.yaml"
# The name of the example's Job and ServiceAccount.
_NAME = "baoctl"


def upgraded(ctx: Context) -> dict[str, Any]:
    """Follow the example's header under the admission lock, and apply the file with only its version changed."""
    cluster, _ = built(ctx, FROM, (TO, baoctl_image.REFERENCE), shape="since0.4", read_replicas=0)
    (grant,) = (line.lstrip("# ") for line in _EXAMPLE.read_text().splitlines() if "| kubectl apply" in line)
    _, environment = shell(ctx)

    def run(line: str) -> None:
        done = subprocess.run(["bash", "-o", "pipefail", "-c", line], env=environment, capture_output=True, text=True)
        check(done.returncode == 0, f"{line}: {done.stderr}")

    manifest = ctx.workdir / "job.yaml"
    manifest.write_text(re.sub(r"--to=\S+", f"--to={TO}", _EXAMPLE.read_text()))
    install_operator(cluster.api)
    run(grant)
    try:
        with locked(cluster, "since0.4"), watched(ctx, cluster, TO) as beside:
            beside.audit = Audit(ctx.stack, user(_NAME))
            ctx.stack.kubectl("apply", "-f", manifest)
            status = until(lambda: _outcome(cluster), 420, "a pod of the Job exits", every=1)
            log = ctx.stack.kubectl("logs", "-n", NAMESPACE, f"job/{_NAME}", check=False).stdout
            (ctx.workdir / "job.stdout").write_text(log)
            check(not status.get("failed"), f"the Job's pod failed: {log[-2000:]}")
            # The check for leftovers would report the example's own objects.
            ctx.stack.kubectl("delete", "-f", manifest)
    finally:
        # The roles for impersonation are outside the namespace.
        run(grant.replace("kubectl apply", "kubectl delete"))
    return entry(FROM, TO, [], beside, exit_code=0)


def _outcome(cluster: OpenBaoCluster) -> dict[str, Any] | None:
    status = cluster.object("jobs", _NAME)["status"]
    return status if status.get("succeeded") or status.get("failed") else None


SCENARIOS = [
    Scenario("in-cluster-job", Stage.PACKAGED, "examples/job.yaml upgrades the cluster with baoctl's image", upgraded)
]
