"""Clusters that use the operator's own features, and that it must still manage after baoctl's commands."""

import base64
import datetime
from typing import Any

from fixture import names, pki
from fixture.operated import OperatedCluster
from fixture.real_operator import Manifest
from fixture.still_managed import check_accepted, server_states
from fixture.waiting import until
from stack.operator import Operator
from stack.scenarios_run import Context

from .base import NAME, Baoctl, Scenario, Stage, check, entry, image_of
from .drill_case import TEXT, diagnosed, healthy
from .events import on
from .operator_case import FROM, TO, Entry, User, beside_other, check_version, operated_cluster, under_load, writing
from .repair_case import Case

_REFUSED, _HALTED, _UNREACHABLE = 3, 5, 10
_CLAIMS = "persistentvolumeclaims"
_AS_OPERATOR = ("--as-operator", "--yes")


def _secret(name: str, files: dict[str, str]) -> Manifest:
    data = {key: base64.b64encode(text.encode()).decode() for key, text in files.items()}
    return {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "data": data}


def _external_tls() -> list[Manifest]:
    """The certificate has only the name that the operator requires."""
    files = pki.authority_and_servers(NAME, tls=[f"openbao-cluster-{NAME}.local"])
    return [
        _secret(f"{NAME}-tls-ca", {"ca.crt": files["ca.crt"]}),
        _secret(f"{NAME}-tls-server", {key: files[key] for key in ("ca.crt", "tls.crt", "tls.key")}),
    ]


def _printed(steps: list[dict[str, Any]]) -> list[str]:
    return list(next(it["command"]["args"] for it in steps if "command" in it))


def _problems(user: User) -> list[str]:
    return [it["id"] for it in user.run("status", "--check", expect=_HALTED).result["assessment"]["problems"]]


def first_use(ctx: Context) -> Entry:
    """The first commands on a cluster with external certificates, which has never been upgraded."""
    spec = {"tls": {"mode": "External", "rotationPeriod": None}}
    cluster = operated_cluster(ctx, spec=spec, objects=_external_tls())
    reader, saver = (User(ctx, cluster, "--for", it) for it in ("status", "snapshot"))
    user = User(ctx, cluster, "--for", "rolling", "--as-operator")
    printed = _printed(reader.run("status", "--check", expect=_UNREACHABLE).result["nextSteps"])
    Baoctl(ctx, *printed, kubeconfig=user.kubeconfig, output="json").finish()
    reader.run("status", "--check")

    cluster.api.delete(cluster.shape.path("serviceaccounts", f"{NAME}-upgrade-serviceaccount"))
    saver.run("snapshot save", "first.snap")
    reader.run("status", "--check")

    # The operator's own upgrade must accept the account that baoctl has created.
    cluster.declare(TO)
    until(lambda: cluster.status()["currentVersion"] == TO, 400, "the operator upgrades the cluster", every=1)
    check_version(cluster, TO)
    return entry(FROM, TO)


def vendor_tag(ctx: Context) -> Entry:
    """A tag with a suffix stops the operator, unless the image has a digest. The run halts once on its way."""
    with under_load(ctx) as (cluster, beside):
        user = User(ctx, cluster, "--for", "rolling", "--as-operator")
        cluster.change({"image": f"{image_of(FROM)}-acme-1.0.0"})
        until(lambda: cluster.status()["workload"].get("lastError"), 30, "the operator reports an error")
        check("operator-failing" in (found := _problems(user)), f"status reports {found}")
        cluster.change({"image": None})
        check_accepted(cluster)

        image = f"{image_of(TO)}-acme-1.0.0"
        refused = user.run("upgrade rolling", "--to", TO, "--image", image, *_AS_OPERATOR, expect=_REFUSED)
        finding = next(it for it in refused.result["findings"] if it["id"] == "version.image-tag")
        pinned = f"{image}@sha256:{ctx.stack.digest(image_of(TO)).rpartition(':')[2]}"
        words = [it.replace("IMAGE", pinned) for it in _printed(finding["nextSteps"])]
        only_at_start = ("--verify", 'test "$BAOCTL_PHASE" = start')
        first = Baoctl(ctx, *words, "--yes", *only_at_start, kubeconfig=user.kubeconfig).finish(_HALTED)

        cluster.patch("openbaoclusters", NAME, {"metadata": {"labels": {"edited": "true"}}}, "kubectl-label")
        until(lambda: not _is_degraded(cluster), 30, "the paused operator resets Degraded")
        status = user.run("status", "--check", expect=_HALTED).result
        check(status["degraded"]["reason"] == first.result["halt"]["reason"], f"status shows {status['degraded']}")
        last = user.run("resume", "--no-verify", *_AS_OPERATOR)
        user.run("status", "--check")

    user.run("pause", "--wait")
    outdated = {"status": {"currentVersion": FROM}}
    cluster.patch("openbaoclusters", NAME, outdated, "openbao-status-controller", sub="status")
    servers = server_states(cluster)
    (problem,) = user.run("status", "--check", expect=_HALTED).result["assessment"]["problems"]
    check(problem["id"] == "version-differs", f"status reports {problem}")
    Baoctl(ctx, *_printed(problem["nextSteps"]), "--yes", kubeconfig=user.kubeconfig).finish()
    check(server_states(cluster) == servers, "the correction of the status has restarted a server")
    cluster.expect(TO)
    return entry(FROM, TO, [first, last], beside)


def _is_degraded(cluster: OperatedCluster) -> bool:
    return any((it["type"], it["status"]) == ("Degraded", "True") for it in cluster.status()["conditions"])


def after_restart(ctx: Context) -> Entry:
    """The upgrade starts while the operator restarts the pods."""
    with under_load(ctx) as (cluster, beside):
        user, before = User(ctx, cluster, "--for", "rolling", "--as-operator"), server_states(cluster)
        now = datetime.datetime.now(datetime.UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
        cluster.change({"runtime": {"restartAt": now}})
        until(lambda: server_states(cluster) != before, 60, "the operator restarts a pod", every=0.2)
        run = user.start("upgrade rolling", "--to", TO, *_AS_OPERATOR).finish(seconds=600)
        check("waiting for the operator" in run.stdout, "the command did not wait")
        check_version(cluster, TO)
    return entry(FROM, TO, [run], beside)


def during_backup(ctx: Context) -> Entry:
    """The steps for Git begin during a backup. The commit has a leading v, and the run is handed over."""
    # No Service has this name, so the backup fails after it has taken the lock.
    target = {"endpoint": f"http://s3.{ctx.name}.svc:9000", "bucket": "backups", "usePathStyle": True}
    target["credentialsSecretRef"] = {"name": "s3"}
    spec = {"backup": {"schedule": "0 3 1 1 *", "target": target}}
    credentials = _secret("s3", {"accessKeyId": "test", "secretAccessKey": "test"})
    with under_load(ctx, has_image=True, spec=spec, objects=[credentials]) as (cluster, beside):
        user = User(ctx, cluster, "--for", "rolling", "--as-operator")
        trigger = {"metadata": {"annotations": {"openbao.org/trigger-backup": "now"}}}
        cluster.patch("openbaoclusters", NAME, trigger, "kubectl-annotate")
        until(lambda: cluster.status().get("operationLock"), 60, "a backup takes the lock", every=0.1)
        user.run("pause", "--wait")
        check(cluster.status()["operationLock"]["operation"] == "Backup", "the backup has ended too soon")
        check("takes no backups" in user.run("status").stdout, "status does not mention the backups")

        cluster.change({"version": f"v{TO}", "image": image_of(TO)})
        first = user.start("upgrade rolling", *_AS_OPERATOR, kill_at=on("podDone"))
        first.killed()
        last = user.run("resume", "--hand-over", *_AS_OPERATOR)
        started = {cluster.status()["upgrade"]["startedAt"]}

        def is_finished() -> bool:
            upgrade = cluster.status().get("upgrade")
            started.update([upgrade["startedAt"]] if upgrade else [])
            return not upgrade

        until(is_finished, 400, "the operator finishes the upgrade", every=0.5)
        check(len(started) == 1, f"the operator has started again: {started}")
        cluster.expect(TO)
        cluster.wait()
    check(set(cluster.versions().values()) == {TO}, f"the servers run {cluster.versions()}")
    cluster.change({"backup": None})
    return entry(FROM, TO, [first, last], beside)


def _lose_last_volume(cluster: OperatedCluster) -> None:
    """Kubernetes creates neither the pod nor its claim again while an earlier pod is not Ready."""
    api = cluster.api.acting_as(names.OPERATOR_USER)
    api.delete(cluster.shape.path(_CLAIMS, f"data-{NAME}-2"))
    api.delete(cluster.shape.path("pods", f"{NAME}-2"), {"gracePeriodSeconds": 1})
    until(lambda: len(cluster.objects(_CLAIMS)) == 2, 60, "the claim is gone", every=0.5)


def repairs_in_a_row(ctx: Context) -> Entry:
    """The second repair also lacks a claim. The restarts of both do not keep an upgrade from starting."""
    cluster = operated_cluster(ctx)
    case = Case(ctx, cluster, kubeconfig=User(ctx, cluster, "--for", "repair", "--as-operator").kubeconfig)
    case.store(TEXT)
    case.token = ""
    with writing(ctx, cluster):
        case.corrupt(0)
        diagnosed(case, "corrupt-data")
        case.run("repair member", f"{NAME}-0", "--as-operator")
        cluster.place_leader(0)
        recovery = case.lose_quorum(0)
        _lose_last_volume(cluster)
        case.run("repair quorum", *recovery, "--as-operator", "--accept-data-loss")
    user = User(ctx, cluster, "--for", "rolling", "--as-operator")
    cluster.wait()
    problems = user.run("status").result["assessment"]["problems"]
    check(not problems, f"status reports {problems}")
    user.run("upgrade rolling", "--to", TO, "--dry-run", "--as-operator", output="json")
    return healthy(case, FROM)


SCENARIOS = [
    Scenario(f"operator-{name}", Stage.OPERATOR, summary, body, operator=operator)
    for name, summary, body, operator in (
        ("first-use", "status and a snapshot before any upgrade, with external TLS", first_use, Operator.RELEASE),
        ("vendor-tag", "a tag that stops the operator, and a halt that it hides", vendor_tag, Operator.RELEASE),
        ("after-restart", "an upgrade during the operator's own restart", after_restart, Operator.RELEASE),
        ("during-backup", "a pause during a backup, and a hand-over with a leading v", during_backup, Operator.RELEASE),
        ("repairs-in-a-row", "a member repair, and a recovery from that member", repairs_in_a_row, Operator.RELEASE),
    )
]
SCENARIOS += beside_other(Operator.MAIN, SCENARIOS, "operator-after-restart", "operator-repairs-in-a-row")
