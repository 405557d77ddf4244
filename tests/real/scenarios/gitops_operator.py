"""The operator's examples for Flux and Argo CD. The scenario applies their objects in the order of that tool."""

import contextlib
import json
import re
import subprocess
from collections.abc import Iterator
from functools import partial
from pathlib import Path
from typing import Any

from fixture import OpenBaoCluster, OperatorStandIn, install_operator, resource
from fixture.api import ApiError
from fixture.waiting import until
from stack import baoctl_image
from stack.paths import REPOSITORY
from stack.scenarios_run import Context

from .base import NAMESPACE, Scenario, Stage, built, check, entry, image_of, upgrade, watched
from .locked import locked
from .rest import pod_uids
from .terminal import shell

_FIRST, _PATCH, _MINOR = "2.6.1", "2.6.2", "2.7.2"
_PIPELINES = REPOSITORY / "examples/pipelines"
_REPAIR_RECORD = REPOSITORY / "tests/it/fixtures/released/651894f/repairs/member.json"
_REFUSED = 3


class _Example:
    """One example file, and the field manager of its tool."""

    def __init__(self, ctx: Context, name: str, manager: str) -> None:
        self.ctx, self.manager = ctx, manager
        self.text = (_PIPELINES / name).read_text()
        self.kubectl = partial(ctx.stack.kubectl, "-n", NAMESPACE)
        self.environment = shell(ctx)[1]

    def _manifests(self, kind: str) -> list[str]:
        return [it for it in self.text.split("\n---\n") if f"\nkind: {kind}" in it]

    def _paste(self, line: str) -> None:
        words = ["bash", "-o", "pipefail", "-c", line]
        done = subprocess.run(words, env=self.environment, capture_output=True, text=True)
        check(done.returncode == 0, f"{line}: {done.stderr}")

    @contextlib.contextmanager
    def policy(self) -> Iterator[None]:
        manifests = "\n---\n".join(self._manifests("ValidatingAdmissionPolicy"))
        self.ctx.stack.kubectl("apply", "-f", "-", input=manifests)
        try:
            yield
        finally:
            self.ctx.stack.kubectl("delete", "-f", "-", input=manifests)

    @contextlib.contextmanager
    def account(self) -> Iterator[None]:
        """Run the commands of the file's header."""
        create, grant = re.findall(r"^#   (.*)", self.text, re.MULTILINE)
        self._paste(create)
        self._paste(grant)
        try:
            yield
        finally:
            # The roles for impersonation are outside the namespace.
            self._paste(grant.replace("kubectl apply", "kubectl delete"))

    def create_claim(self) -> Path:
        """Return the directory of the claim for snapshots."""
        self.kubectl("apply", "-f", _PIPELINES / "snapshot-claim.yaml")
        claim = partial(self.kubectl, "get", "pvc", "baoctl-snapshots", "-o", "jsonpath={.spec.volumeName}")
        volume = until(lambda: claim().stdout, 30, "the claim is bound")
        folder = Path(self.kubectl("get", "pv", volume, "-o", "jsonpath={.spec.hostPath.path}").stdout)
        # Kubernetes does not apply the pod's fsGroup to the stack's hostPath volumes.
        folder.chmod(0o777)
        return folder

    def apply(self, cluster: OpenBaoCluster, version: str, image: str, *, dry_run: bool = False) -> None:
        """Apply a commit of the OpenBaoCluster."""
        manifest = {
            "apiVersion": cluster.shape.api_version,
            "kind": "OpenBaoCluster",
            "metadata": {"name": cluster.name, "namespace": NAMESPACE},
            "spec": {"version": version, "image": image_of(image)},
        }
        cluster.api.apply(resource.path(cluster.shape), manifest, self.manager, dry_run=dry_run)

    def check_denied(self, cluster: OpenBaoCluster, version: str, image: str) -> None:
        try:
            self.apply(cluster, version, image)
        except ApiError as error:
            # A forced apply answers 422 by deleting the object.
            check(error.status == 403 and "or revert this commit" in error.message, str(error))
        else:
            raise AssertionError(f"version {version} with the image of {image} is admitted without the Jobs")

    def run(self, name: str, expect: int = 0) -> str:
        """Replace a Job, and return its log."""
        (manifest,) = (it for it in self._manifests("Job") if f"name: {name}\n" in it)
        self.kubectl("delete", "job", name, "--ignore-not-found", "--cascade=foreground")
        self.kubectl("create", "-f", "-", input=manifest)

        def ended() -> dict[str, Any] | None:
            pods = json.loads(self.kubectl("get", "pods", "-l", f"job-name={name}", "-o", "json").stdout)["items"]
            states = (it["state"] for pod in pods for it in pod["status"].get("containerStatuses", ()))
            return next((it["terminated"] for it in states if "terminated" in it), None)

        code = until(ended, 420, f"{name} exits", every=1)["exitCode"]
        log = str(self.kubectl("logs", f"job/{name}").stdout)
        with (self.ctx.workdir / "jobs.log").open("a") as file:
            file.write(f"== {name}: exit code {code}\n{log}")
        check(code == expect, f"{name} exits {code}: {log[-3000:]}")
        return log

    def sync(self, cluster: OpenBaoCluster, version: str, expect: int = 0) -> str:
        """Apply a commit with both Jobs, as a denial advises."""
        self.run("baoctl-pause")
        self.apply(cluster, version, version)
        return self.run("baoctl-upgrade", expect)


def _without_jobs(example: _Example, cluster: OpenBaoCluster) -> None:
    """A bot's commit is denied, also at a retry during a person's maintenance or a repair. Its revert is not."""
    example.apply(cluster, _PATCH, _PATCH)
    example.apply(cluster, _MINOR, _MINOR, dry_run=True)
    example.check_denied(cluster, _MINOR, _PATCH)
    example.check_denied(cluster, _PATCH, _MINOR)
    for paused, record in ((True, None), (True, _REPAIR_RECORD.read_text()), (None, None)):
        change = {"metadata": {"annotations": {"baoctl.openbao.org/run": record}}, "spec": {"paused": paused}}
        cluster.patch("openbaoclusters", cluster.name, change, "kubectl-patch")
        example.check_denied(cluster, _MINOR, _MINOR)
    example.apply(cluster, _PATCH, _PATCH)


def _with_jobs(example: _Example, cluster: OpenBaoCluster) -> None:
    """The Job refuses 2.7, follows the revert, and upgrades once it has consent."""
    snapshots, pods = example.create_claim(), pod_uids(cluster)
    check("--accept-one-way" in example.sync(cluster, _MINOR, _REFUSED), "the Job does not ask for consent")
    check(cluster.resource()["spec"].get("paused"), "the refusal has unpaused the operator")
    example.sync(cluster, _PATCH)
    check(not cluster.resource()["spec"].get("paused"), "the operator is still paused after the revert")
    check(pod_uids(cluster) == pods, "a server has restarted without consent")
    earlier = set(snapshots.glob("*.snap"))
    example.text = example.text.replace("# - --accept-one-way", "- --accept-one-way")
    example.sync(cluster, _MINOR)
    check(set(cluster.versions().values()) == {_MINOR}, f"the servers run {cluster.versions()}")
    check(set(snapshots.glob("*.snap")) - earlier, "the upgrade has saved no snapshot")
    example.check_denied(cluster, _PATCH, _PATCH)


def guarded(ctx: Context, name: str, manager: str) -> dict[str, Any]:
    """The policy admits a new cluster and baoctl's own upgrade, but a commit only together with the Jobs."""
    example = _Example(ctx, name, manager)
    with example.policy():
        cluster, _ = built(ctx, _FIRST, (_PATCH, _MINOR, baoctl_image.REFERENCE), shape="since0.4", read_replicas=0)
        install_operator(cluster.api)
        with example.account(), locked(cluster, "since0.4"):
            with watched(ctx, cluster, _PATCH):
                upgrade(ctx, _PATCH, "--as-operator").finish()
            with OperatorStandIn(cluster) as operator:
                _without_jobs(example, cluster)
                _with_jobs(example, cluster)
            check(not operator.hazards, f"the operator {operator.hazards}")
    return entry(_FIRST, _MINOR, exit_code=0)


SCENARIOS = [
    Scenario(
        f"gitops-operator-{tool}",
        Stage.PACKAGED,
        f"{tool}-operator.yaml denies a version without its Jobs",
        partial(guarded, name=f"{tool}-operator.yaml", manager=manager),
    )
    for tool, manager in (("flux", "kustomize-controller"), ("argo-cd", "argocd-controller"))
]
