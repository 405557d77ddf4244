"""baoctl's chart keeps OpenBao 2.7 and chart 0.30 away from `file` storage, and lets other storage through."""

import json
import re
import time
from dataclasses import replace
from functools import partial

from fixture.chart import ChartCluster
from fixture.chart_values import standalone_config
from fixture.key_holder import KeyHolder
from fixture.waiting import until
from stack.errors import StackError
from stack.scenarios_run import Context

from .base import Scenario, Stage, check, entry, image_of
from .chart_case import FROM, Entry
from .drill_case import NEWER, VERSION
from .everyday import check_applied
from .gitops import Release, documented, set_image
from .migrate_case import REFUSED, Migration

_NO_FILE_STORAGE = "cannot start with file storage"


def _denial(cluster: ChartCluster, version: str = NEWER) -> str:
    return set_image(cluster, image_of(version), "--dry-run=server")


def _commands(denial: str) -> list[str]:
    return re.findall("`(.*?)`", denial)


def _check_denied(cluster: ChartCluster, config: str, denials: int) -> None:
    """Bump the chart with this configuration. Helm must change neither object, so nothing needs a revert."""
    before, error = cluster.values, ""
    try:
        cluster.helm_upgrade(image_of(NEWER), chart_version="0.30.0", standalone_config=config)
    except StackError as denial:
        error = str(denial).splitlines()[-1]
    check(error.count("baoctl migrate") == denials, f"Helm says: {error}")
    check(NEWER not in str(cluster.object("statefulsets", "prod")["spec"]), "the StatefulSet has 2.7")
    check("pebbledb" not in str(cluster.object("configmaps", "prod-config")["data"]), "the ConfigMap has pebbledb")
    cluster.values = replace(before)


def _has_trial(release: Release) -> bool:
    """Run the CronJob with a change that waits for a person, and return whether that has created the trial's pod."""
    events = ("get", "events", "--field-selector=involvedObject.name=baoctl-prod-trial,reason=Scheduled", "-o", "name")
    before = release.kubectl(*events).stdout
    release.tick(3, says="file storage")
    return release.kubectl(*events).stdout != before


def _without_policy(release: Release, case: Migration) -> None:
    """The ConfigMap of chart 0.30 crashes the server. The run advises the revert, and then the restart."""
    release.install(admissionPolicy=False)
    time.sleep(3)
    case.cluster.helm_upgrade(standalone_config=standalone_config("pebbledb"))
    case.restart_into_crash()
    release.tick(3)
    release.status("Revert the change")
    case.cluster.helm_upgrade(standalone_config="")
    release.tick(3)
    release.follow(release.status("delete pod"), "restart the server")
    case.serves("file", VERSION)
    release.install(admissionPolicy=True)
    time.sleep(3)


def _early_consent(release: Release, case: Migration) -> None:
    """With maxVersion raised before the migration, the tag of 2.7 is denied, and the server survives a restart."""
    cluster, before, error = case.cluster, case.cluster.values, ""
    cluster.helm_upgrade()
    release.install(maxVersion="2.7")
    until(lambda: _NO_FILE_STORAGE in _denial(cluster), 30, "2.7 is denied for its storage")
    check("(Forbidden)" in _denial(cluster), "a forced apply would create the StatefulSet again")
    check(not _denial(cluster, "2.6.9"), "a patch release is denied")
    try:
        cluster.helm_upgrade(image_of(NEWER))
    except StackError as denial:
        error = str(denial).splitlines()[-1]
    cluster.values = before
    check(_NO_FILE_STORAGE in error, f"Helm says: {error}")
    case.restart()
    case.serves("file", VERSION)
    migrate, record, _ = _commands(error)
    steps = case.execute([*migrate.split(), *map(str, case.flags)]) or {}
    check(steps["exitCode"] == REFUSED and "--write-values" in str(steps), f"{migrate} ended with {steps}")
    release.paste(record)
    recorded = cluster.object("statefulsets", "prod")["metadata"]["annotations"]["baoctl.openbao.org/storage"]
    check(recorded == "file" and _denial(cluster), f"the command has recorded {recorded!r}, or admitted 2.7")
    _check_denied(cluster, standalone_config("pebbledb"), 2)
    _own_migration(release)
    cluster.helm_upgrade()
    release.install(maxVersion="2.6")
    release.tick()


def _own_migration(release: Release) -> None:
    """One command of either denial admits pebbledb and 2.7, for a user who has moved the data without baoctl."""
    patch = json.dumps({"data": {"extraconfig-from-values.hcl": standalone_config("pebbledb")}})
    change = partial(release.kubectl, "patch", "configmap", "prod-config", "--dry-run=server", "-p", patch)
    command = documented("annotate configmap").strip()
    for denial in (change(check=False).stderr, _denial(release.cluster)):
        check(command in _commands(denial), f"the manual's command is not in: {denial}")
    release.paste(command)
    change()
    check(not _denial(release.cluster), "2.7 is still denied")
    release.kubectl("annotate", "configmap/prod-config", "statefulset/prod", "baoctl.openbao.org/migrated-to-")


def file_storage(ctx: Context) -> Entry:
    """A bump to 0.30 is denied, a patch waits for a person, and the server reaches 2.7 after its migration."""
    case = Migration(ctx)
    cluster = case.cluster
    with Release(ctx, cluster) as release, KeyHolder(cluster):
        release.create_login()
        release.tick()
        _without_policy(release, case)
        _check_denied(cluster, standalone_config("pebbledb"), 2)
        release.tick()
        case.restart()
        case.serves("file", VERSION)
        _check_denied(cluster, standalone_config("file"), 1)
        _early_consent(release, case)
        cluster.helm_upgrade(standalone_config=standalone_config("file") + '\nlog_level = "debug"')
        check(_has_trial(release), "a new commit had no trial")
        stored = release.stored()
        check(not _has_trial(release) and release.stored() == stored, "the same commit was tried again")
        advice = release.status("not tried: the cluster's keys")
        trial = re.findall(r"The trial ran at.*\n +(.*)", advice)[0]
        check("became leader" in release.paste(trial, 3), "the printed command has run no trial")
        release.follow(advice, "without a migration")
        until(lambda: "debug" in release.kubectl("logs", "prod-0", check=False).stdout, 90, "prod-0 restarts", every=1)
        case.serves("file", VERSION)
        release.status("has changed since", lacks="delete pod")
        release.tick()
        release.paste(documented("baoctl pause"))
        result = case.complete([["baoctl", *case.words("migrate")]])
        case.serves("raft", VERSION)
        case.execute_all(case.return_steps(result))
        case.serves("file", VERSION)
        release.tick(7, says="paused by")
        release.paste(documented("baoctl resume"))
        _check_denied(cluster, standalone_config("pebbledb"), 2)
        cluster.helm_upgrade()
        case.complete([["baoctl", *case.words("migrate")]])
        case.serves("raft", VERSION)
        release.install(hasUnsealer=True, maxVersion="2.7")
        until(lambda: not _denial(cluster), 30, "2.7 is admitted")
        commented = cluster.values.standalone_config + '\n/*\nstorage "file" {}\n*/\n# storage "file" {}'
        cluster.helm_upgrade(standalone_config=commented)
        cluster.helm_upgrade(image_of(NEWER), chart_version="0.30.0")
        release.tick(restarts=1)
        return case.serves("raft", NEWER)


def _without_ha_role(release: Release) -> str:
    """Make the release look like a standalone server on Raft or PostgreSQL, and return the denial of 2.7."""
    release.kubectl("delete", "rolebinding", "prod-discovery-rolebinding")
    return str(until(lambda: _denial(release.cluster), 30, "the policy takes the server for a standalone one"))


def other_storage(ctx: Context) -> Entry:
    """One Raft server reaches 2.7 in HA mode, and otherwise with the denial's command. More servers need neither."""
    release = Release(ctx, replicas=1, tls=True)
    release.values["maxVersion"] = "2.7"
    cluster = release.cluster
    with release:
        release.create_login()
        until(lambda: _denial(cluster, "2.8.0"), 30, "the policy is enforced")
        check(not _denial(cluster), "one server in HA mode is denied")
        _, record, _ = _commands(_without_ha_role(release))
        new = cluster.object("statefulsets", "prod")
        new["metadata"] = {"name": "prod"}
        new["spec"]["template"]["spec"]["containers"][0]["image"] = image_of(NEWER)
        created = release.kubectl("create", "--dry-run=server", "-f", "-", input=json.dumps(new), check=False)
        # Admission precedes this error.
        check("already exists" in created.stderr, f"a new installation gets: {created.stderr}")
        release.paste(record)
        check(not _denial(cluster), "the denial's command has not admitted 2.7")
        # This also restores the RoleBinding.
        cluster.helm_upgrade(image_of(NEWER))
        release.tick(restarts=1)
        check_applied(cluster)
        release.kubectl("annotate", "statefulset", "prod", "baoctl.openbao.org/storage-")
        check(not set_image(cluster, image_of(FROM)), "a revert is denied")
        _without_ha_role(release)
        release.kubectl("scale", "statefulset", "prod", "--replicas=2")
        check(not set_image(cluster, image_of(NEWER)), "a cluster of two servers is denied")
        release.kubectl("scale", "statefulset", "prod", "--replicas=1")
        check(not _denial(cluster, "2.7.9"), "a StatefulSet that already has 2.7 is denied")
    return entry(FROM, NEWER, exit_code=0, replicas=1)


SCENARIOS = [
    Scenario(
        "gitops-file", Stage.CHART, "a file server meets chart 0.30, and migrates", file_storage, needs_chart=True
    ),
    Scenario("gitops-other-storage", Stage.CHART, "baoctl's chart admits 2.7 for one Raft server", other_storage),
]
