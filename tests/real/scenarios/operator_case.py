"""Steps shared by the scenarios beside the real operator."""

import contextlib
import itertools
import json
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any

from fixture import names
from fixture.cluster import OpenBaoCluster
from fixture.operated import OperatedCluster, build_operated
from fixture.still_managed import check_accepted
from fixture.waiting import until
from stack.operator import Operator, require
from stack.scenarios_run import Context

from .base import NAME, PLAIN_ADMIN, Audit, Baoctl, Beside, Scenario, built, check

Entry = dict[str, Any]

FROM, TO = "2.6.1", "2.6.2"
# No image has this tag.
MISSING = "2.6.99"
_ACCOUNT_NUMBERS = itertools.count(1)


def operated_cluster(
    ctx: Context, version: str = FROM, to: str | tuple[str, ...] = TO, **options: Any
) -> OperatedCluster:
    """Return a new cluster in the scenario's own namespace. The options are those of `build_operated`."""
    if require().operator is Operator.MAIN and "requests" not in options:
        printed = Baoctl(ctx, "rbac", NAME, "-n", ctx.name, "--self-init", output="json").finish()
        options["requests"] = json.loads(printed.stdout)
    cluster: OperatedCluster = built(ctx, version, to, make=build_operated, namespace=ctx.name, **options)[0]
    return cluster


@contextlib.contextmanager
def writing(ctx: Context, cluster: OperatedCluster) -> Iterator[Any]:
    """Write to the cluster during the block, and then check that no write was lost."""
    beside: Any = Beside(cluster, operator=False)
    beside.audit = Audit(ctx.stack, PLAIN_ADMIN)
    # The watch counts every blue pod as a voter, also after its demotion.
    beside.led_early = cluster.shape.blue_green
    with beside:
        yield beside
    check(not (problems := beside.problems()), "; ".join(problems))


@contextlib.contextmanager
def under_load(
    ctx: Context, version: str = FROM, to: str | tuple[str, ...] = TO, **options: Any
) -> Iterator[tuple[OperatedCluster, Any]]:
    """Combine `operated_cluster` and `writing`."""
    cluster = operated_cluster(ctx, version, to, **options)
    with writing(ctx, cluster) as beside:
        yield cluster, beside


class User:
    """A ServiceAccount with only the Role that `baoctl rbac` prints for these flags.

    user = User(ctx, cluster, "--for", "bluegreen", "--as-operator")
    user.run("upgrade bluegreen", "--to", TO, "--as-operator", "--yes")
    """

    def __init__(self, ctx: Context, cluster: OpenBaoCluster, *flags: str) -> None:
        self._ctx, self._on = ctx, (cluster.name, "-n", cluster.namespace)
        metadata = {"name": f"user-{next(_ACCOUNT_NUMBERS)}", "namespace": cluster.namespace}
        subject = f"serviceaccount:{cluster.namespace}:{metadata['name']}"
        printed = Baoctl(ctx, "rbac", *self._on, "--subject", subject, *flags, output="json").finish().result
        ctx.stack.apply({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata}, *printed["items"])
        self.name = f"system:{subject}"
        self.kubeconfig = Path(ctx.stack.service_account_kubeconfig(cluster.namespace, metadata["name"]))

    def start(self, command: str, *arguments: object, **options: Any) -> Baoctl:
        """Start a command on the cluster. The options are those of `Baoctl`."""
        self._ctx.say(f"  baoctl {command} {' '.join(map(str, arguments))}")
        options.setdefault("output", "ndjson" if command.startswith(("upgrade", "resume")) else "json")
        return Baoctl(self._ctx, *command.split(), *self._on, *arguments, kubeconfig=self.kubeconfig, **options)

    def run(self, command: str, *arguments: object, expect: int = 0, **options: Any) -> Baoctl:
        """Run a command on the cluster, and check its exit code."""
        run: Baoctl = self.start(command, *arguments, **options).finish(expect)
        return run

    def run_printed(self, command: dict[str, Any], *more: object, expect: int = 0) -> Baoctl:
        """Run a baoctl command from a next step, and check its exit code."""
        self._ctx.say(f"  $ baoctl {' '.join(command['args'])}")
        run: Baoctl = Baoctl(self._ctx, *command["args"], *more, kubeconfig=self.kubeconfig).finish(expect)
        return run


def beside_other(operator: Operator, scenarios: list[Scenario], *wanted: str) -> list[Scenario]:
    """Return copies of the named scenarios that run beside another operator, such as `legacy-job-pause`."""
    by_name = {it.name: it for it in scenarios}
    return [replace(by_name[it], name=f"{operator.name.lower()}-{it}", operator=operator) for it in wanted]


def get_stuck(ctx: Context, cluster: OperatedCluster) -> None:
    """Request a version that does not exist, and wait until the operator's upgrade makes no more progress."""

    def pull_failed() -> bool:
        return any(
            container["state"].get("waiting", {}).get("reason") in ("ErrImagePull", "ImagePullBackOff")
            for pod in cluster.objects("pods")
            for container in pod["status"].get("containerStatuses", ())
        )

    ctx.say(f"  requesting {MISSING} from the operator")
    cluster.declare(MISSING)
    until(pull_failed, 120, "a pod fails to pull its image", every=0.5)
    check(is_upgrading(cluster), f"the operator reports no upgrade: {cluster.status()}")


def blue_green_phase(cluster: OperatedCluster) -> str:
    return str((cluster.status().get("blueGreen") or {}).get("phase", "Idle"))


def is_upgrading(cluster: OperatedCluster) -> bool:
    status = cluster.status()
    return bool(status.get("upgrade") or status.get("operationLock")) or blue_green_phase(cluster) != "Idle"


def check_version(cluster: OperatedCluster, version: str) -> None:
    """Check that the operator is idle, and that the spec, status, StatefulSets and servers have `version`."""
    check_accepted(cluster)
    cluster.expect(version)
    found, shape = cluster.resource(), cluster.shape
    declared = (found["spec"]["version"], found["spec"].get("image"))
    check(declared == (version, shape.image if shape.has_image else None), f"the spec has {declared}")
    templates = {
        it["metadata"]["name"]: it["spec"]["template"]["spec"]["containers"][0]["image"]
        for it in cluster.objects("statefulsets")
    }
    wanted = [shape.set_name, *([f"{cluster.name}-read"] if shape.read_replicas else [])]
    check(templates == dict.fromkeys(wanted, shape.image), f"the StatefulSets have the images {templates}")
    if shape.blue_green:
        selected = cluster.object("services", f"{cluster.name}-public")["spec"]["selector"].get(names.REVISION)
        check(selected == shape.revision, f"the Service selects revision {selected}")
        # The operator renders the StatefulSet from this field.
        recorded = found["status"]["blueGreen"]["blueImage"]
        check(recorded == shape.image, f"status.blueGreen.blueImage is {recorded}")
    # Pods of a deleted StatefulSet may still be terminating when baoctl exits.
    until(lambda: [it.name for it in cluster.nodes()] == shape.pods(), 60, "only the current pods exist", every=0.5)
    cluster.wait(30)
    running = cluster.versions() | cluster.versions(read_replicas=True)
    check(set(running.values()) == {version}, f"the servers run {running}")
