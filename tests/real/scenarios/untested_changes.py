"""baoctl shows what changes, and what no trial covers, before it stops a server."""

from stack.scenarios_run import Context

from .base import ON, Baoctl, Scenario, Stage, built, check, entry, image_of, upgrade, watched
from .chart import access, token
from .chart_case import Entry, check_secret
from .dialogue import Dialogue
from .rest import pod_uids
from .restarted import renewed
from .service_case import check_mentions
from .terminal import shell
from .trial_case import (
    DOWNTIME,
    IRREVERSIBLE,
    NEW,
    OLD,
    REFUSED,
    REPLACEMENT,
    RESTART,
    Tried,
    expect,
    quota,
    untouched,
)

_DECLINED = 8


def _resources(cpu: str) -> dict[str, dict[str, str]]:
    # Kubernetes copies the limit to the missing memory request, but only in pods.
    return {"requests": {"cpu": cpu}, "limits": {"memory": "1Gi"}}


def template(ctx: Context) -> Entry:
    """The plan names each change without secret values."""
    user = Tried(ctx, to=OLD, replicas=1, resources=_resources("100m"))
    cluster = user.cluster
    with untouched(cluster):
        result = user.run("preflight", "--trial", DOWNTIME)
        expect(result, "pass", "decrypted")
        warnings = {it["id"] for it in result["findings"] if it["verdict"] == "warn"}
        check(not warnings & {"config.untested", REPLACEMENT}, f"an unchanged template has the warnings {warnings}")

        cluster.helm_upgrade(
            resources=_resources("200m"),
            environment=(("SHIPPER_PASSWORD", "not-for-output"),),
            extra_config='max_lease_ttl = "987h"\n',
        )
        result = user.upgrade(DOWNTIME, "--dry-run")
    changes = result["plan"]["configChanges"]
    check_mentions(changes, "requests.cpu", "100m", "200m", "SHIPPER_PASSWORD", "max_lease_ttl")
    check("memory" not in str(changes), f"the plan lists a change to the memory: {changes}")
    check(not any(it in str(result) for it in ("not-for-output", "987h")), f"a value is printed: {result}")
    expect(result, "pass", "", "config.untested")
    user.upgrade(DOWNTIME)
    check_secret(cluster)
    return entry(OLD, OLD, replicas=1, exit_code=0)


def asks_again(ctx: Context) -> Entry:
    """A quota that appears during the confirmation prevents the planned trial."""
    cluster = Tried(ctx, to=OLD, replicas=1).cluster
    before = pod_uids(cluster)
    folder, environment = shell(ctx)
    line = " ".join(("baoctl upgrade rolling", *ON, *RESTART, *access(ctx, cluster)))

    def restart(second_answer: str, exit_code: int) -> None:
        dialogue = Dialogue(ctx, folder, {**environment, **token(cluster)}, line)
        dialogue.read_to("[y/N]")
        with quota(ctx, {"pods": "1"}):
            dialogue.press("y\r")
            check_mentions(dialogue.answer("[y/N]", second_answer), "quota", "Accept the risk")
            dialogue.finish(exit_code)

    with untouched(cluster):
        restart("n", _DECLINED)
    restart("y", 0)
    renewed(before, cluster)
    check_secret(cluster)
    return entry(OLD, OLD, replicas=1, exit_code=0)


def operator_spec(ctx: Context) -> Entry:
    """The operator would apply the other changes of a paused OpenBaoCluster after the upgrade."""
    cluster, _ = built(ctx, OLD, NEW, replicas=1)
    before, flags = pod_uids(cluster), (DOWNTIME, *IRREVERSIBLE)
    device = {"type": "file", "path": "log", "fileOptions": {"filePath": "/var/log/openbao/audit.log"}}
    with watched(ctx, cluster, NEW, rests=False) as beside:
        Baoctl(ctx, "pause", *ON).finish()
        cluster.patch("openbaoclusters", "prod", {"spec": {"version": NEW, "image": image_of(NEW), "audit": [device]}})
        result = upgrade(ctx, NEW, *flags).finish(REFUSED).result
        expect(result, "fail", "audit", "config.audit")
        check_mentions([it for it in result["findings"] if it["id"] == "config.audit"], "separate")
        check(pod_uids(cluster) == before, "the refused upgrade replaced the pod")

        cluster.patch("openbaoclusters", "prod", {"spec": {"audit": None, "configuration": {"logLevel": "debug"}}})
        expect(upgrade(ctx, NEW, *flags).finish(REFUSED).result, "fail", "configuration", "operator.spec")
        run = upgrade(ctx, NEW, *flags, "--ignore-check", "operator.spec").finish()
    check(set(cluster.versions().values()) == {NEW}, f"the server runs {cluster.versions()}")
    return entry(OLD, NEW, [run], beside, replicas=1)


SCENARIOS = [
    Scenario("untested-template", Stage.TRIAL, "the plan lists the changes of the template", template),
    Scenario("untested-operator-spec", Stage.TRIAL, "a new version and other changes in one patch", operator_spec),
    Scenario("trial-asks-again", Stage.TRIAL, "a terminal asks again if the trial could not run", asks_again),
]
