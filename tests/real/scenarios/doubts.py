"""A doubt stops each command with default flags and the printed Role. After each refusal, a good change passes."""

import json
import shlex
from dataclasses import replace
from functools import partial
from pathlib import Path

from fixture.cluster import ca_of
from fixture.waiting import until
from stack.operator import Operator
from stack.scenarios_run import Context

from .base import Baoctl, Scenario, Stage, check, entry, image_of
from .dialogue import Dialogue
from .everyday import Pipeline, check_applied, new_pipeline
from .operator_case import FROM, MISSING, TO, Entry, User, operated_cluster
from .outage_case import BAD_AUDIT_DEVICE
from .rest import pod_uids
from .terminal import shell
from .trial_case import DOWNTIME, NEW, REFUSED, audit_file, expect, quota


def one_server(ctx: Context) -> Entry:
    """The jobs of the example pipeline, with `--yes`, meet mistakes that would stop the only server."""
    pipeline = new_pipeline(ctx, replicas=1, resources={"requests": {"cpu": "100m"}})
    cluster = pipeline.cluster
    good, pods = cluster.values, pod_uids(cluster)
    ctx.stack.ensure_images(image_of(TO), image_of(NEW))

    def refusal(*flags: str) -> str:
        error = str(pipeline.upgrade(*flags).finish(REFUSED).result["error"])
        check(pod_uids(cluster) == pods, f"the server was replaced: {error}")
        return error

    for mistake, cause in (
        (replace(good, image=image_of(MISSING)), "cannot be pulled"),
        (replace(good, extra_config=BAD_AUDIT_DEVICE), "cannot become leader"),
    ):
        answer = pipeline.gate(mistake, expect=REFUSED)
        check(cause in answer, answer)
    answer = pipeline.review(replace(good, image=image_of(TO)))
    check("did not check" in answer and "trial.server" in answer, answer)

    with quota(ctx, {"pods": "1"}):
        cluster.helm_upgrade(image_of(MISSING))
        for flags in ((), ("--dry-run",)):
            error = refusal(DOWNTIME, *flags)
            check("Raise that quota" in error and "pass --no-trial" in error, error)
    cluster.helm_upgrade(good.image, resources={"requests": {"cpu": "100"}})
    check("Insufficient cpu" in (error := refusal(DOWNTIME)), error)

    # A person overrules the trial without a snapshot. The pipeline's revert asks for one, which no server can save.
    by_hand = ("upgrade", "rolling", cluster.name, "-n", cluster.namespace, *pipeline.trust)
    Baoctl(ctx, *by_hand, DOWNTIME, "--no-trial", "--yes", "--timeout", "30s", **pipeline.writer).finish(124)
    cluster.helm_upgrade(resources=good.resources)
    pipeline.upgrade(DOWNTIME).finish()
    check_applied(cluster)
    pods = pod_uids(cluster)

    device = good.extra_config + audit_file("log", "/openbao/data/audit.log")
    pipeline.gate(replace(good, extra_config=device))
    cluster.helm_upgrade(extra_config=device)
    check(DOWNTIME in (error := refusal()), error)
    run = pipeline.upgrade(DOWNTIME).finish()
    check_applied(cluster)
    check("log/" in cluster.admin("GET", "sys/audit").body, "the audit device is missing")

    irreversible = replace(cluster.values, image=image_of(NEW))
    pipeline.gate(irreversible, expect=REFUSED)
    check(not list(pipeline.snapshots.glob("*.early")), "a refused change has saved a snapshot")
    pipeline.gate(irreversible, "--accept-one-way=2.7")
    (early,) = pipeline.snapshots.glob("*.early")
    Baoctl(ctx, "snapshot", "verify", early, output="json").finish()

    cluster.helm_upgrade(image_of(TO))
    folder, environment = shell(ctx)
    variables = {**environment, **pipeline.writer["environment"], "KUBECONFIG": str(pipeline.writer["kubeconfig"])}
    line = shlex.join(
        ["baoctl", "upgrade", "rolling", cluster.name, "-n", cluster.namespace, DOWNTIME, *pipeline.trust]
    )
    with quota(ctx, {"pods": "1"}):
        for answer, code in (("n", 8), ("y", 0)):
            dialogue = Dialogue(ctx, folder, variables, line)
            dialogue.answer("[y/N]", "y")
            dialogue.answer("trial.server reports above?", answer)
            dialogue.finish(code, tuple(cluster.secrets()))
    check_applied(cluster)
    _revert_behind_a_pause(ctx, pipeline)
    return entry(FROM, TO, [run], replicas=1)


def _revert_behind_a_pause(ctx: Context, pipeline: Pipeline) -> None:
    """With `RollingUpdate`, a pipeline pauses before its preflight, also to revert an outage."""
    cluster = pipeline.cluster
    cluster.helm_upgrade(update_strategy="RollingUpdate")
    pipeline.writer["kubeconfig"] = User(ctx, cluster, "--rolling-update").kubeconfig
    good = cluster.values
    # Only a new template needs the pause.
    pipeline.gate(replace(good, extra_config=good.extra_config + 'log_level = "debug"\n'))
    check("is not held" in (answer := pipeline.gate(replace(good, image=image_of(FROM)), expect=REFUSED)), answer)
    cluster.helm_upgrade(image_of(MISSING))
    until(lambda: "ImagePull" in str((cluster.object("pods", "prod-0") or {}).get("status")), 90, "a failed pull")
    Baoctl(ctx, "pause", cluster.name, "-n", cluster.namespace, output="json", **pipeline.writer).finish()
    pipeline.gate(good)
    cluster.helm_upgrade(good.image)
    pipeline.upgrade(DOWNTIME).finish()
    check_applied(cluster)


def beside_operator(ctx: Context, strategy: str) -> Entry:
    """Git declares only `spec.version`. A mistyped one stops no voter, and `resume` gives none to the operator."""
    is_blue_green = strategy == "bluegreen"
    cluster = operated_cluster(ctx, blue_green=is_blue_green)
    ctx.stack.ensure_image(image_of(NEW))
    on = (cluster.name, "-n", cluster.namespace)
    writer = User(ctx, cluster, "--for", strategy, "--as-operator").kubeconfig
    reader = User(ctx, cluster, "--for", "read-only").kubeconfig
    pods = pod_uids(cluster)

    def baoctl(command: str, *flags: str, code: int = 0) -> Baoctl:
        ctx.say(f"  baoctl {command} {shlex.join(flags)}")
        output = "ndjson" if command.startswith("upgrade") else "json"
        return Baoctl(ctx, *command.split(), *on, *flags, output=output, kubeconfig=writer).finish(code)

    def declare(version: str) -> None:
        cluster.patch("openbaoclusters", cluster.name, {"spec": {"version": version}}, "kubectl-patch")

    upgrade = f"upgrade {strategy}"
    passed = baoctl("preflight", "--to", TO, "--as-operator").result
    expect(passed, "pass", f"contains OpenBao {TO}")
    expect(passed, "pass", "TTL", "auth.login")
    # The login's ServiceAccount exists by now, so only the Role keeps the reader from using it.
    ca = ca_of(cluster.api, cluster.namespace, cluster.name)
    (ca_file := Path(ctx.workdir, "ca.pem")).write_text(ca)
    for flags, variables in ((("--ca-cert", str(ca_file)), {}), ((), {"BAO_CACERT_BYTES": ca})):
        words = ("preflight", *on, "--to", TO, "--snapshot", "/only-in-the-upgrade/", *flags)
        read = Baoctl(ctx, *words, output="json", kubeconfig=reader, environment=variables).finish().result
        expect(read, "warn", "the login, Raft", "kube.permissions")
        expect(read, "skipped", "may not log in", "auth.login")
    for command, consent in (("preflight", ()), (upgrade, ("--yes",))):
        refused = baoctl(command, "--to", MISSING, "--as-operator", *consent, code=REFUSED).result
        expect(refused, "fail", "cannot be pulled")
    if not is_blue_green:
        moved = ("--to", FROM, "--image", f"mirror.example/openbao/openbao:{FROM}", "--as-operator", "--yes")
        expect(baoctl(upgrade, *moved, code=REFUSED).result, "fail", "cannot be pulled")
        baoctl("pause", "--wait")
        declare(NEW)
        baoctl(upgrade, "--to", FROM, "--as-operator", "--yes")
        check("image" not in cluster.resource()["spec"], "the withdrawal of a version has set spec.image")
    check(pod_uids(cluster) == pods, "a voter was stopped for an image that does not exist")

    run = baoctl(upgrade, "--to", TO, "--as-operator", "--yes")
    spec = cluster.resource()["spec"]
    check("image" not in spec and spec["version"] == TO, f"the spec has {json.dumps(spec)}")
    until(lambda: cluster.resource()["status"]["phase"] == "Running", 60, "the operator reports a running cluster")
    baoctl(upgrade, "--as-operator", "--unattended")
    before = baoctl("status", "--check").result["pods"]

    baoctl("pause", "--wait")
    declare(NEW)
    baoctl(upgrade, "--as-operator", "--unattended", code=REFUSED)
    (step, _) = baoctl("resume", "--as-operator", code=REFUSED).result["error"]["nextSteps"]
    check(cluster.resource()["spec"].get("paused"), "resume has unpaused the operator")
    baoctl("upgrade rolling", "--restart", "--as-operator", "--yes", code=REFUSED)
    declare(TO)
    baoctl("resume")
    baoctl("pause", "--wait")
    check(baoctl("status").result["pods"] == before, "the operator has changed a pod")
    declare(NEW)
    irreversible = ("--accept-one-way=2.7", "--snapshot", "prod.snap", "--unattended")
    last = Baoctl(ctx, *step["command"]["args"], *irreversible, kubeconfig=writer).finish()
    expect(last.result, "pass", "loaded")
    status = baoctl("status", "--wait").result
    check({it["version"] for it in status["pods"]} == {NEW}, f"the servers run {status['pods']}")
    check("image" not in cluster.resource()["spec"], "the spec has an image")
    return entry(FROM, NEW, [run, last])


def audit_in_a_pause(ctx: Context) -> Entry:
    """`resume` gives the operator of one server no untried audit device, but accepts the revert and the waiver."""
    cluster = operated_cluster(ctx, replicas=1)
    on, pods = (cluster.name, "-n", cluster.namespace), pod_uids(cluster)
    until(lambda: cluster.resource()["status"].get("activeLeader"), 90, "the operator reports the leader")

    def refusal(path: str) -> Baoctl:
        Baoctl(ctx, "pause", *on, "--wait", output="json").finish()
        device = {"type": "file", "path": "log", "fileOptions": {"filePath": path}}
        cluster.patch("openbaoclusters", cluster.name, {"spec": {"audit": [device]}}, "kubectl-patch")
        return Baoctl(ctx, "resume", *on, output="json").finish(REFUSED)

    refusal("/proc/missing/audit.log")
    check(cluster.resource()["spec"].get("paused"), "resume has unpaused the operator")
    cluster.patch("openbaoclusters", cluster.name, {"spec": {"audit": None}}, "kubectl-patch")
    Baoctl(ctx, "resume", *on, output="json").finish()
    check(pod_uids(cluster) == pods, "the server was replaced")

    until(lambda: cluster.resource()["status"].get("activeLeader"), 90, "the operator reports the leader")
    step = refusal("stdout").result["error"]["nextSteps"][-1]
    run = Baoctl(ctx, *step["command"]["args"], output="json").finish()
    until(lambda: "log/" in cluster.admin("GET", "sys/audit", seconds=90).body, 180, "the device is enabled", every=2)
    return entry(FROM, FROM, [run], replicas=1)


SCENARIOS = [
    Scenario(
        "operator-doubts-audit",
        Stage.OPERATOR,
        "resume keeps an untried audit device from the only server",
        audit_in_a_pause,
        operator=Operator.RELEASE,
    ),
    Scenario("doubts-one-server", Stage.CHART, "mistakes stop a pipeline with --yes, and its preflight", one_server),
    *(
        Scenario(
            f"operator-doubts-{strategy}",
            Stage.OPERATOR,
            "a missing image is refused, and resume starts no upgrade",
            partial(beside_operator, strategy=strategy),
            operator=Operator.RELEASE,
        )
        for strategy in ("rolling", "bluegreen")
    ),
]
