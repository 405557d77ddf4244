"""Repairs of clusters with a short certificate name, an edited template, or a deleted claim."""

import json
import secrets
from pathlib import Path

from fixture.outages import delete_all_pods
from fixture.waiting import until
from stack.scenarios_run import Context

from .base import NAMESPACE, Scenario, Stage, check, entry, image_of
from .chart_case import Entry
from .printed_role import ACCOUNT, printed_role
from .repair_case import HALTED, self_joining
from .rest import pod_uids

VERSION = "2.6.2"
_TEXT = "written before the fault"
_RELEASED_ROLE = Path(__file__).parents[2] / "it/fixtures/released/ba97117/roles/repair.json"


def short_names(ctx: Context) -> Entry:
    """baoctl must join the emptied servers itself. It has the Role of 0.3.0, which cannot list claims."""
    case, _ = self_joining(ctx, VERSION, tls=True, tls_names=("*.prod-internal",))
    case.store(_TEXT)
    account = {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": ACCOUNT, "namespace": NAMESPACE}}
    ctx.stack.apply(account, *json.loads(_RELEASED_ROLE.read_text())["items"])
    case.kubeconfig = ctx.stack.service_account_kubeconfig(NAMESPACE, ACCOUNT)
    case.run("repair quorum", *case.lose_quorum(2), "--step-timeout", "60s")
    case.check_whole(_TEXT)
    return entry(VERSION, VERSION, case.runs)


def edited_template(ctx: Context) -> Entry:
    """Under OnDelete, `repair start` asks for consent only once the template has had another image."""
    case, cluster = self_joining(ctx, VERSION, policy="OrderedReady")
    case.store(_TEXT)
    path = cluster.shape.path("statefulsets", cluster.name)

    def edit(*words: str) -> None:
        ctx.stack.kubectl(*words, "-n", cluster.namespace)
        generation = cluster.api.get(path)["metadata"]["generation"]
        until(lambda: cluster.api.get(path)["status"]["observedGeneration"] == generation, 30, "the edit is observed")

    edit("patch", "statefulset/prod", "-p", '{"spec":{"template":{"metadata":{"annotations":{"a":"b"}}}}}')
    case.corrupt(0)
    delete_all_pods(cluster)
    until(lambda: cluster.node(0).address, 60, "the first pod starts")
    with printed_role(ctx, "--for", "repair") as case.kubeconfig:
        case.run("repair start", "--dry-run")
        for version in ("2.7.2", VERSION):
            edit("set", "image", "statefulset/prod", f"openbao={image_of(version)}")
        refusal = case.refused("repair start", saying="has had other images")
        case.follow({"error": refusal}, "--accept-new-version")
    check(case.read() == _TEXT, "the started servers lack the data")
    return entry(VERSION, VERSION, case.runs)


def pending_audit_device(ctx: Context) -> Entry:
    """The survivor restarts with a broken audit device. The halt names it, and its command finishes the recovery."""
    case, cluster = self_joining(ctx, VERSION)
    case.store(_TEXT)
    survivor, working = case.lose_quorum(2), cluster.values.extra_config

    def configure(text: str) -> None:
        cluster.helm_upgrade(extra_config=text)
        # A change of the pod makes the kubelet update its files at once.
        ctx.stack.kubectl("annotate", "--overwrite", "-n", NAMESPACE, "pod/prod-2", f"length={len(text)}")
        until(lambda: ("/missing" in case.shell(2, "cat /openbao/config/*")) == (text != working), 120, "the update")

    configure(working + 'audit "file" "log" { options { file_path = "/missing/audit.log" } }\n')
    halt = case.run("repair quorum", *survivor, "--step-timeout", "60s", expect=HALTED)
    check("audit device" in json.dumps(halt["error"]), f"the halt does not name the cause: {halt['error']}")
    configure(working)
    case.follow(halt, "quorum")
    case.check_whole(_TEXT)
    return entry(VERSION, VERSION, case.runs)


def replaced_key(ctx: Context) -> Entry:
    """The printed Role may not read the seal's Secret, but the survivor's mounted key shows that it has changed."""
    case, cluster = self_joining(ctx, VERSION)
    case.store(_TEXT)
    survivor, key = case.lose_quorum(2), cluster.object("secrets", "prod-seal")["data"]

    def mount(contents: dict[str, object]) -> None:
        before = case.shell(2, "readlink /seal/..data")
        cluster.patch("secrets", "prod-seal", contents)
        # A change of the pod makes the kubelet update its files at once.
        ctx.stack.kubectl("annotate", "--overwrite", "-n", NAMESPACE, "pod/prod-2", f"files={before.strip()}")
        until(lambda: case.shell(2, "readlink /seal/..data") != before, 120, "the update")

    with printed_role(ctx, "--for", "repair") as case.kubeconfig:
        case.run("repair quorum", *survivor, "--dry-run")
        mount({"stringData": {"key": secrets.token_hex(32)}})
        error = case.refused("repair quorum", *survivor, saying="/seal/key changed after")
        mount({"data": key})
        case.follow({"error": error}, "quorum", accepting_loss=True)
    case.check_whole(_TEXT)
    return entry(VERSION, VERSION, case.runs)


def claims_deleted(ctx: Context) -> Entry:
    """The claims are deleted after the upload of a restore, and before its restart."""
    case, cluster = self_joining(ctx, VERSION)
    case.store(_TEXT)
    file, before = case.save("before.snap"), pod_uids(cluster)
    claims = cluster.shape.path("persistentvolumeclaims")
    run = case.run_until("[3/", "restore", file)
    cluster.api.delete(claims)
    error = run.finish(expect=HALTED).result["error"]
    check("being deleted" in error["message"], f"the halt does not name the cause: {error}")
    check(pod_uids(cluster) == before and not any(it.leaving for it in cluster.nodes()), "a pod was deleted")
    check(len(cluster.api.get(claims)["items"]) == 3, "a claim is gone")
    return entry(VERSION, VERSION, case.runs)


def named_volumes(ctx: Context) -> Entry:
    """The Roles for new volumes name the claims and volumes, and suffice."""
    case, _ = self_joining(ctx, VERSION)
    case.store(_TEXT)
    with printed_role(ctx, "--for", "new-volume") as case.kubeconfig:
        case.run("repair member", "prod-2", "--new-volume")
    case.check_whole(_TEXT)
    return entry(VERSION, VERSION, case.runs)


SCENARIOS = [
    Scenario("repair-short-names", Stage.REPAIR, "the certificate has only *.RELEASE-internal", short_names),
    Scenario(
        "repair-start-edited", Stage.REPAIR, "missing pods are started after edits of the template", edited_template
    ),
    Scenario("repair-pending-audit", Stage.REPAIR, "the survivor gets a broken audit device", pending_audit_device),
    Scenario("repair-replaced-key", Stage.REPAIR, "the survivor would restart with another seal key", replaced_key),
    Scenario("restore-claims-deleted", Stage.REPAIR, "the claims are deleted during a restore", claims_deleted),
    Scenario("repair-new-volume-role", Stage.REPAIR, "a new volume with only the printed Roles", named_volumes),
]
