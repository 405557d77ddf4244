"""baoctl's chart keeps chart 0.30 away from a server with `file` storage, and lets its migration through."""

import contextlib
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

from .base import Scenario, Stage, check, image_of
from .chart_case import Entry
from .drill_case import NEWER, VERSION
from .gitops import Release, documented, is_denied
from .migrate_case import Migration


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
    """With maxVersion raised before the migration, the ConfigMap is still denied, and the run restarts nothing."""
    cluster, before = case.cluster, case.cluster.values
    release.install(maxVersion="2.7")
    until(lambda: not is_denied(cluster, image_of(NEWER)), 30, "2.7 is admitted")
    with contextlib.suppress(StackError):
        cluster.helm_upgrade(image_of(NEWER), chart_version="0.30.0", standalone_config=standalone_config("pebbledb"))
    check("pebbledb" not in str(cluster.object("configmaps", "prod-config")["data"]), "the ConfigMap has pebbledb")
    release.tick(3)
    cluster.values = before
    cluster.helm_upgrade()
    release.install(maxVersion="2.6")
    release.tick()


def _own_migration(release: Release) -> None:
    """The denial's command admits pebbledb, for a user who has moved the data without baoctl."""
    patch = json.dumps({"data": {"extraconfig-from-values.hcl": standalone_config("pebbledb")}})
    change = partial(release.kubectl, "patch", "configmap", "prod-config", "--dry-run=server", "-p", patch)
    (command,) = re.findall("`(kubectl .*?)`", change(check=False).stderr)
    check(command == documented("annotate configmap").strip(), f"the manual lacks {command}")
    release.paste(command)
    change()
    release.kubectl("annotate", "configmap", "prod-config", "baoctl.openbao.org/migrated-to-")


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
        _own_migration(release)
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
        until(lambda: not is_denied(cluster, image_of(NEWER)), 30, "2.7 is admitted")
        commented = cluster.values.standalone_config + '\n/*\nstorage "file" {}\n*/\n# storage "file" {}'
        cluster.helm_upgrade(standalone_config=commented)
        cluster.helm_upgrade(image_of(NEWER), chart_version="0.30.0")
        release.tick(restarts=1)
        return case.serves("raft", NEWER)


SCENARIOS = [
    Scenario("gitops-file", Stage.CHART, "a file server meets chart 0.30, and migrates", file_storage, needs_chart=True)
]
