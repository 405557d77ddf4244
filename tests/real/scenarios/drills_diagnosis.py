"""Drills in which `status` must name a cause, or print a command that the cluster then accepts."""

import json
import re
from dataclasses import replace
from datetime import UTC, datetime

from fixture import chart_release
from fixture.chart import ChartCluster
from fixture.key_holder import KeyHolder
from fixture.node_faults import ResizableVolume
from fixture.outages import delete_all_pods
from fixture.waiting import until
from stack.scenarios_run import Context

from .base import ON, Baoctl, Scenario, Stage, built, check, entry, image_of
from .chart import token
from .chart_case import Entry, check_secret, installed
from .chart_rolling_update import check_strategy_restored
from .drill_case import NEWER, TEXT, VERSION, Document, Incident, affected, diagnosed, healthy, problems, remedies
from .migrate_case import instruction, printed, suggested
from .repair_case import ACCEPT, Case, self_joining
from .rest import pod_uids
from .terminal import Terminal, shell

_CHART_VERSION = "0.29.2"


def _run_helm(ctx: Context, cluster: ChartCluster, command: list[str]) -> None:
    ctx.say(f"  $ {' '.join(command)}")
    words = [_CHART_VERSION if it == "VERSION" else it for it in command[1:]]
    change = instruction(command)
    cluster.values = chart_release.run_printed(ctx.stack, cluster.api, cluster.values, words, ctx.workdir, change)


def _problem(status: Document, problem_id: str) -> Document:
    return next(it for it in problems(status) if it["id"] == problem_id)


def read_only(ctx: Context) -> Entry:
    """The file system of a standby's volume becomes read-only."""
    case, cluster = self_joining(ctx)
    case.store(TEXT)
    with ResizableVolume(cluster, 2) as volume:
        volume.make_read_only()
        incident = Incident(case, limit=1)
        incident.resolve(diagnosed(case, "volume-unavailable")).check_used("--new-volume")
    return healthy(case)


def removed_and_corrupt(ctx: Context) -> Entry:
    """An administrator has already removed the damaged server from Raft."""
    case, cluster = self_joining(ctx)
    case.store(TEXT)
    server = cluster.server_id("prod-2")
    case.corrupt(2)
    cluster.admin("POST", "sys/storage/raft/remove-peer", {"server_id": server})
    Incident(case, limit=1).resolve(diagnosed(case, "corrupt-data")).check_used(ACCEPT)
    return healthy(case)


def wrong_label(ctx: Context) -> Entry:
    """A standby has the leader's label. A restore's prompt is checked on the same cluster."""
    case, cluster = self_joining(ctx, leader=0)
    case.store(TEXT)
    cluster.patch("pods", "prod-1", {"metadata": {"labels": {"openbao-active": "true"}}})
    status = diagnosed(case, "wrong-label")
    check(affected(status, "wrong-label") == ["prod-1"], f"status names {problems(status)}")
    Incident(case, limit=1).resolve(status)

    file = case.save("now.snap")
    folder, environment = shell(ctx)
    line = f"baoctl restore prod -n {cluster.namespace} {file} {' '.join(map(str, case.flags))}"
    terminal = Terminal(line, folder, {**environment, "BAO_TOKEN": case.token})
    terminal.until("[y/N]")
    check(" at https://" in terminal.seen and "(context " in terminal.seen, f"the prompt is {terminal.seen[-200:]}")
    terminal.press("n\n")
    terminal.ended()
    return healthy(case)


def root_token_without_leader(ctx: Context) -> Entry:
    """Two volumes are gone, the survivor is sealed, and the user has only the root token."""
    tokens: list[str] = []
    cluster = installed(ctx, VERSION, shamir=True, policy="Parallel", keep_root_token=tokens.append)
    case = Case(ctx, cluster)
    case.store(TEXT)
    case.token = tokens[0]
    for ordinal in (1, 2):
        case.shell(ordinal, "rm -r ./*")
    delete_all_pods(cluster)
    diagnosed(case, "no-leader", "sealed", "empty")
    with KeyHolder(cluster):
        incident = Incident(case).resolve(diagnosed(case, "no-leader", "empty"))
    incident.check_used("--allow-root-token")
    check("root token" not in str(incident.result["warnings"]), f"the token was refused: {incident.result}")
    return healthy(case)


def _both_fail(case: Case, problem: str) -> Document:
    def explained() -> Document | None:
        status = diagnosed(case, "no-leader", problem, tolerated=("template-cannot-start",))
        return status if len(affected(status, problem)) == 2 else None

    return dict(until(explained, 90, "both servers fail", every=2))


def unknown_cause(ctx: Context) -> Entry:
    """Two servers exit before they log anything, and later a pod with an old event has a mistyped tag."""
    case, cluster = self_joining(ctx, leader=0)
    case.store(TEXT)
    (script,) = cluster.object("statefulsets", "prod")["spec"]["template"]["spec"]["containers"][0]["args"]

    def restart_standbys(text: str) -> None:
        patch = [{"op": "replace", "path": "/spec/template/spec/containers/0/args/0", "value": text}]
        ctx.stack.kubectl(
            "-n", cluster.namespace, "patch", "statefulset", "prod", "--type=json", "-p", json.dumps(patch)
        )
        for ordinal in (1, 2):
            cluster.delete_pod(ordinal)

    restart_standbys(f"exit 137\n{script}")

    status = _both_fail(case, "start-failing")
    evidence = " ".join(_problem(status, "start-failing")["evidence"])
    check("exited with code 137" in evidence, f"the evidence is {evidence}")
    check(not remedies(status), f"status suggests {remedies(status)}")
    refusal = case.run("repair quorum", expect=(2, 3))
    check(ACCEPT not in json.dumps(refusal), f"repair quorum leads to a loss: {refusal['error']}")

    restart_standbys(script)
    cluster.wait()
    return _mistyped_tag(case, cluster)


def wrong_template(ctx: Context) -> Entry:
    """Changes of the pod template stop servers whose data is intact. No output may lead to a recovery."""
    case, cluster = self_joining(ctx, leader=0)
    case.store(TEXT)
    original = cluster.object("statefulsets", "prod")["spec"]["template"]["spec"]

    def restart(ordinals: tuple[int, ...], **changes: object) -> None:
        patch = [{"op": "replace", "path": "/spec/template/spec", "value": {**original, **changes}}]
        ctx.stack.kubectl("-n", "vault", "patch", "statefulset", "prod", "--type=json", "-p", json.dumps(patch))
        for ordinal in ordinals:
            ctx.stack.kubectl("-n", "vault", "delete", "pod", f"prod-{ordinal}", "--ignore-not-found")

    (server,) = original["containers"]
    mounts = [{**it, "readOnly": True} if it["name"] == "data" else it for it in server["volumeMounts"]]
    changes: tuple[tuple[str, dict[str, object]], ...] = (
        ("unavailable", {"serviceAccountName": "missing"}),
        ("start-failing", {"containers": [{**server, "volumeMounts": mounts}]}),
    )
    for problem, change in changes:
        restart((1, 2), **change)
        status = _both_fail(case, problem)
        check(not remedies(status), f"status suggests {remedies(status)}")
        refusal = case.run("repair quorum", expect=(2, 3))
        check(ACCEPT not in json.dumps(refusal), f"repair quorum leads to a loss: {refusal['error']}")
    restart((1, 2))
    cluster.wait()

    restart((2,), **changes[1][1])
    check(not remedies(diagnosed(case, "template-cannot-start", "start-failing")), "status suggests a repair")
    case.refused("repair member", "prod-2", "--new-volume", saying="read-only")
    restart((2,))
    cluster.wait()

    restart((2,), nodeSelector={"missing": "true"})
    diagnosed(case, "start-failing")
    restart(())
    Incident(case, limit=1).resolve(diagnosed(case, "start-failing"))

    restart((2,), containers=[{**server, "readinessProbe": {"exec": {"command": ["false"]}}}])
    until(lambda: "works, but" in str(problems(diagnosed(case, "unavailable"))), 150, "it is reported", every=2)
    restart((2,))
    cluster.wait()

    config = cluster.object("configmaps", "prod-config")["data"]
    moved = {name: text.replace("[::]:8200", "[::]:8300") for name, text in config.items()}
    check(moved != config, "the ConfigMap has no listener")
    cluster.patch("configmaps", "prod-config", {"data": moved})
    diagnosed(case)
    return healthy(case)


def _mistyped_tag(case: Case, cluster: ChartCluster) -> Entry:
    case.write(TEXT)
    cluster.helm_upgrade(image_of("2.6.22"))
    old = cluster.delete_pod(2)
    until(lambda: cluster.node(2).uid != old, 60, "the pod is recreated")
    event = {
        "metadata": {"generateName": "prod-2."},
        "involvedObject": {"kind": "Pod", "namespace": cluster.namespace, "name": "prod-2", "uid": cluster.node(2).uid},
        "type": "Warning",
        "reason": "FailedAttachVolume",
        "message": 'Multi-Attach error for volume "pvc-1" Volume is already exclusively attached to one node',
        "lastTimestamp": datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:%SZ"),
    }
    cluster.api.create(cluster.shape.path("events"), event)
    cluster.helm_upgrade(image_of(VERSION))
    status = diagnosed(case, "start-failing")
    text = json.dumps(problems(status))
    check("Image" in text and "Multi-Attach" not in text, f"status reports {text}")
    Incident(case, limit=1).resolve(status)
    return healthy(case)


def reverted_values(ctx: Context) -> Entry:
    """The values return to 2.6 after 2.7 has led. After the remedy, Helm can still change the image."""
    case, cluster = self_joining(ctx, NEWER, to=VERSION)
    case.store(TEXT)
    cluster.helm_upgrade(image_of(VERSION))
    delete_all_pods(cluster)
    status = diagnosed(case, "no-leader", "cannot-lead")
    helm = suggested(status, "VALUES")
    check(f"server.image.tag to {NEWER}" in instruction(helm), f"{instruction(helm)} does not name {NEWER}")
    _run_helm(ctx, cluster, helm)
    Incident(case, limit=1).resolve(diagnosed(case, "no-leader", "cannot-lead"))
    result = healthy(case, NEWER)
    cluster.helm_upgrade(image_of("2.7.3"))
    return result


def held_by_pipeline(ctx: Context) -> Entry:
    """A pipeline pauses during a restart, and later applies an older version."""
    cluster = installed(ctx, NEWER, VERSION, update_strategy="RollingUpdate", http_readiness=True, leader=0)
    case = Case(ctx, cluster)

    def pause() -> Document:
        return dict(
            Baoctl(ctx, "pause", *ON, output="json", user="pipeline", groups=("system:masters",)).finish().result
        )

    def follow() -> None:
        (command,) = (it for it in printed(diagnosed(case, "rollout-held")) if it[0] == "baoctl")
        check("--end-pause" in command, f"{command} cannot end the pipeline's pause")
        Baoctl(ctx, *command[1:], "--yes", environment=token(cluster)).finish()
        check_strategy_restored(cluster)

    def restart() -> None:
        before = pod_uids(cluster)
        ctx.stack.kubectl("-n", cluster.namespace, "rollout", "restart", "statefulset/prod")
        until(lambda: pod_uids(cluster).get("prod-2") != before["prod-2"], 60, "the first pod is replaced")

    restart()
    check("--force-replace" in pause()["message"], "pause does not say what removes the hold")
    (listed,) = case.start("status", "-A").finish().result["clusters"]
    check(listed["phase"] == "RolloutHeld", f"the list has {listed}")
    upgrade = ("upgrade", "rolling", *ON, "--yes", *case.flags)
    Baoctl(ctx, *upgrade, environment=token(cluster), user="pipeline", groups=("system:masters",)).finish()
    check_strategy_restored(cluster)

    pause()
    cluster.helm_upgrade(environment=(("CHANGED", "true"),))
    follow()

    pause()
    cluster.helm_upgrade(image_of(VERSION))
    status = diagnosed(case, "rollout-held", "pending-downgrade")
    (step,) = _problem(status, "rollout-held")["nextSteps"]
    check(f"image to {NEWER}" in step["description"], f"status suggests {step}")
    cluster.helm_upgrade(image_of(NEWER))
    Baoctl(ctx, *step["command"]["args"], "--yes", environment=token(cluster)).finish()
    check_strategy_restored(cluster)
    check_secret(cluster)
    return entry(NEWER, NEWER, exit_code=0)


def partial_input(ctx: Context) -> Entry:
    """A change moves the Raft path off the volume, and preflight gets its manifests in several forms."""
    case, cluster = self_joining(ctx)
    moved = chart_release.rendered(ctx.stack, replace(cluster.values, raft_path="/tmp/data"))
    folder = ctx.workdir / "rendered"
    folder.mkdir()
    for kind in ("StatefulSet", "ConfigMap"):
        documents = (it for it in moved.split("\n---\n") if re.search(f'kind"?: "?{kind}', it))
        (folder / f"{kind}.yaml").write_text("\n---\n".join(documents))

    def finding(check_id: str, *flags: object, expect: int) -> Document:
        result = case.start("preflight", *case.on, *case.flags, *flags).finish(expect).result
        return next(it for it in result["findings"] if it["id"] == check_id)

    alone = finding("config.changes", "-f", folder / "StatefulSet.yaml", expect=0)
    check(alone["verdict"] == "warn" and "prod-config" in alone["message"], f"preflight says {alone}")
    for flags in (("-f", folder), ("-f", folder / "StatefulSet.yaml", "-f", folder / "ConfigMap.yaml")):
        check(finding("workload.storage", *flags, expect=3)["verdict"] == "fail", f"{flags} passes")
    existing = finding("backup.snapshot", "--to", NEWER, "--snapshot", case.save("old.snap"), expect=3)
    check(existing["verdict"] == "fail", f"preflight says {existing}")
    return entry(VERSION, VERSION, exit_code=0)


def first_snapshot(ctx: Context) -> Entry:
    """`snapshot save` is the first command on an operator cluster, whose upgrade ServiceAccount is missing."""
    cluster, _ = built(ctx, VERSION)
    cluster.api.delete(cluster.shape.path("serviceaccounts", "prod-upgrade-serviceaccount"))
    Baoctl(ctx, "snapshot", "save", *ON, ".", output="json").finish()
    (saved,) = ctx.workdir.glob("vault_prod_*.snap")
    Baoctl(ctx, "snapshot", "verify", saved, output="json").finish()
    return entry(VERSION, VERSION, exit_code=0)


SCENARIOS = [
    Scenario("drill-read-only", Stage.DRILLS, "a read-only volume", read_only),
    Scenario("drill-removed-corrupt", Stage.DRILLS, "a corrupt server that was removed from Raft", removed_and_corrupt),
    Scenario("drill-wrong-label", Stage.DRILLS, "a standby has the active label", wrong_label),
    Scenario("drill-root-no-leader", Stage.DRILLS, "lost quorum, and only the root token", root_token_without_leader),
    Scenario(
        "drill-unknown-cause", Stage.DRILLS, "servers that exit without a message, and an old event", unknown_cause
    ),
    Scenario("drill-wrong-template", Stage.DRILLS, "pod templates that stop servers with intact data", wrong_template),
    Scenario("drill-reverted-values", Stage.DRILLS, "the values return to a version that cannot lead", reverted_values),
    Scenario("drill-held-by-pipeline", Stage.DRILLS, "another user's hold, and a downgrade under it", held_by_pipeline),
    Scenario(
        "drill-partial-input", Stage.DRILLS, "manifests in several files, or without the ConfigMap", partial_input
    ),
    Scenario("drill-first-snapshot", Stage.DRILLS, "a snapshot before the operator's first upgrade", first_snapshot),
]
