"""Ordinary commits to the chart's default server, which has file storage."""

import re
import shlex
from dataclasses import replace
from typing import Any

from fixture import chart_release
from fixture.key_holder import KeyHolder
from fixture.waiting import until
from stack.scenarios_run import Context

from .base import ON, Baoctl, Scenario, Stage, check, entry, image_of
from .chart_case import FROM, TO, Entry, check_secret, installed
from .dialogue import Dialogue, commands
from .everyday import Pipeline
from .migrate_case import printed, suggested
from .rest import pod_uids
from .terminal import shell


def _restart_as_printed(pipeline: Pipeline, *alternatives: str) -> None:
    cluster, pods = pipeline.cluster, pod_uids(pipeline.cluster)
    result = pipeline.upgrade().finish(3).result
    for word in ("unseal", *alternatives):
        suggested(result, word)
    check(pod_uids(cluster) == pods and "image.tag" not in str(result), str(result))
    pipeline.paste(shlex.join(suggested(result, "delete")))
    with KeyHolder(cluster):
        cluster.wait()
    check_secret(cluster)
    pipeline.upgrade().finish()


def standalone(ctx: Context) -> Entry:
    """Both jobs work for the chart's default server. The user makes the restarts."""
    pipeline = Pipeline(ctx, installed(ctx, standalone=True, replicas=1, shamir=True, chart_version="0.28.6"))
    cluster, pods = pipeline.cluster, pod_uids(pipeline.cluster)
    for version in ("0.28.6", "0.29.0"):
        answer = pipeline.review(replace(cluster.values, chart_version=version))
        check("restarts no server" in answer, answer)
        cluster.helm_upgrade(chart_version=version)
        run = pipeline.upgrade().finish()
    check(cluster.object("pods", "prod-0")["metadata"]["labels"]["helm.sh/chart"].endswith("0.29.0"), "an old label")

    file = cluster.values.config()
    raft = re.sub(r'storage "file" \{.*?\}', 'storage "raft" { path = "/openbao/data/raft" }', file, flags=re.DOTALL)
    cases: tuple[tuple[dict[str, Any], int, str], ...] = (
        ({"image": image_of(TO)}, 0, "file storage"),
        ({"image": image_of("2.7.2")}, 3, "does not include file storage"),
        ({"standalone_config": file + "}"}, 3, "invalid syntax"),
        ({"standalone_config": raft}, 0, "baoctl migrate"),
        ({"standalone_config": raft.replace("/openbao/data/raft", "/tmp")}, 3, "would restart without it"),
    )
    for values, expect, text in cases:
        answer = pipeline.review(replace(cluster.values, **values), expect=expect)
        check(text in answer, answer)
    for image, config in ((image_of("2.7.2"), ""), (image_of(FROM), file + '\nmax_lease_ttl = "24h"')):
        cluster.helm_upgrade(image, standalone_config=config)
        result = pipeline.upgrade("--allow-downtime", "--wait-for-unseal").finish(3).result
        check(not any("delete" in it for it in printed(result)), f"a fatal restart is advised: {result}")
        check("Either revert the change" in result["error"]["hint"], f"the next restart is not mentioned: {result}")
    check(pod_uids(cluster) == pods, "the server restarted")
    cluster.helm_upgrade(image_of(TO), standalone_config="")
    _restart_as_printed(pipeline, "migrate")

    good = cluster.values
    cluster.helm_upgrade(image_of("2.6.99"))
    cluster.delete_pod(0)
    until(lambda: "ImagePullBackOff" in str(cluster.object("pods", "prod-0")["status"]), 90, "the pull fails")
    pipeline.review(good)
    cluster.helm_upgrade(good.image)
    status = Baoctl(ctx, "status", *ON, *pipeline.trust, **pipeline.writer).finish((0, 10)).result
    check("delete pod prod-0" in pipeline.paste(shlex.join(suggested(status, "preflight")), 3), "no restart")
    _restart_as_printed(pipeline)
    return entry(FROM, TO, [run], replicas=1)


def guided(ctx: Context) -> Entry:
    """The guide applies a setting with a restart, and a patch release with the migration. Then the volume is lost."""
    cluster = installed(ctx, standalone=True, replicas=1, shamir=True)
    pipeline, (folder, environment) = Pipeline(ctx, cluster), shell(ctx)
    cluster.helm_upgrade(standalone_config=cluster.values.config() + '\nlog_level = "debug"')
    with KeyHolder(cluster):
        dialogue = Dialogue(ctx, folder, environment)
        dialogue.answer("To apply the change:", "Restart it on")
        delete, _ = commands(dialogue.read_to("waiting until the new server"), "kubectl")
        ctx.stack.kubectl(*delete[1:])
        dialogue.finish()
        cluster.wait()
        pipeline.upgrade().finish()

        cluster.helm_upgrade(image_of(TO))
        dialogue = Dialogue(ctx, folder, environment)
        dialogue.answer("To apply the change:", "Migrate")
        dialogue.read_to("waiting until your values are applied")
        (file,) = folder.rglob("prod-raft.yaml")
        values = chart_release.with_file(ctx.stack, cluster.values, file)
        pipeline.review(values)
        cluster.values = values
        cluster.helm_upgrade()
        dialogue.answer("[y/N]", "y")
        dialogue.finish()
        check("image.tag" not in dialogue.text, dialogue.text)
        cluster.wait()
    state = cluster.node(0).ask("GET", "sys/seal-status").body
    check((state["storage_type"], state["version"]) == ("raft", TO), f"the server reports {state}")
    check_secret(cluster)
    check(not pipeline.upgrade().finish().events, "a change is still pending")
    cluster.reinstall()
    return entry(FROM, TO, replicas=1, exit_code=0)


SCENARIOS = [
    Scenario("everyday-standalone", Stage.CHART, "commits to the chart's default server", standalone, needs_chart=True),
    Scenario(
        "everyday-standalone-guided", Stage.CHART, "a restart, a migration and a new volume", guided, needs_chart=True
    ),
]
