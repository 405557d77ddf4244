"""Commands that users paste into a shell: the printed unseal command, and the manual's pipeline commands."""

import re
import subprocess
import time
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any

from fixture import chart_release
from fixture.waiting import until
from stack.scenarios_run import Context

from . import readme
from .base import Scenario, Stage, built, check, entry, image_of, watched
from .chart import ca_file, served, token
from .chart_case import Entry, check_secret, installed
from .dialogue import Dialogue
from .terminal import shell

OLDER, FROM, TO = "2.6.1", "2.6.2", "2.7.2"


def unseal_with_tls(ctx: Context, is_ca_mounted: bool) -> Entry:
    """The certificate lacks 127.0.0.1, and the pod has no BAO_CACERT."""
    hosts = ("*.prod-internal.vault.svc", "*.prod-internal.vault.svc.cluster.local")
    cluster = installed(ctx, OLDER, FROM, tls=True, shamir=True, replicas=1, tls_names=hosts)
    folder, environment = shell(ctx)
    terminal = partial(Dialogue, ctx, folder, {**environment, **token(cluster)})
    flags = "-n vault" if is_ca_mounted else f"-n vault --ca-cert {ca_file(ctx, cluster).name}"

    def unseal_as_printed_by(command: str) -> None:
        dialogue = terminal(f"baoctl {command} {flags}")
        shown = dialogue.read_to("bao operator unseal") + dialogue.read_to("\n")
        printed = re.findall(r"kubectl .*exec -it .*bao operator unseal.*", shown)
        check(printed, f"the command is not on one line: {shown}")
        check(not re.search("skip.verify", printed[0], re.I), f"the command skips verification: {printed[0]}")
        for key in cluster.keys:
            prompt = terminal(printed[0])
            prompt.read_to("will be hidden")
            # `bao` turns the echo off only after it has printed the prompt.
            time.sleep(0.5)
            prompt.press(f"{key}\r")
            prompt.finish(0, (key,))
        dialogue.finish()
        cluster.wait()

    def restart() -> None:
        uid = cluster.delete_pod(0)
        until(lambda: (it := cluster.node(0)).uid != uid and it.health(), 90, "the new server responds")
        unseal_as_printed_by("status")

    if not is_ca_mounted:
        cluster.patch("secrets", "prod-tls", {"data": {"ca.crt": None}})
        # The running pod would keep the file for up to a minute.
        restart()
    cluster.helm_upgrade(image_of(FROM))
    unseal_as_printed_by("upgrade rolling --wait-for-unseal --allow-downtime --no-trial --yes")
    if is_ca_mounted:
        restart()
    check(set(cluster.versions().values()) == {FROM}, f"the server runs {cluster.versions()}")
    check_secret(cluster)
    return entry(OLDER, FROM, replicas=1, exit_code=0)


def _documented(heading: str, word: str) -> str:
    """Return the first command with this word below this heading of the page about pipelines."""
    page = (readme.README.parent / "docs/guides/pipelines.md").read_text()
    return next(it for it in readme.console_lines(page.split(f"## {heading}\n")[1]) if word in it)


def _run_without_terminal(ctx: Context, place: tuple[Path, dict[str, str]], line: str, **variables: str) -> None:
    folder, environment = place
    ctx.say(f"  $ {line}")
    run = subprocess.run(
        ["bash", "-c", line],
        cwd=folder,
        env={**environment, **variables},
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        start_new_session=True,
        timeout=420,
    )
    check(run.returncode == 0, f"`{line}` exits {run.returncode}: {run.stderr[-2000:]}")


def chart_pipeline(ctx: Context) -> Entry:
    cluster = installed(ctx, FROM, TO, tls=True, http_readiness=True)
    place = shell(ctx)
    snapshots = place[0] / "snapshots"
    snapshots.mkdir()
    variables = {"SNAPSHOTS": str(snapshots), **token(cluster)}
    review, upgrade = (_documented("With the Helm chart", it) for it in ("preflight", "baoctl upgrade"))

    def deliver(consent: str, **values: Any) -> None:
        (place[0] / "rendered.yaml").write_text(chart_release.rendered(ctx.stack, replace(cluster.values, **values)))
        _run_without_terminal(ctx, place, f"{review.rpartition('|')[2]} {consent} < rendered.yaml", **variables)
        cluster.helm_upgrade(**values)
        _run_without_terminal(ctx, place, f"{upgrade} {consent}", **variables)

    with served(ctx, cluster, TO) as beside:
        deliver("--accept-one-way=2.7", image=image_of(TO))
    deliver("", extra_config='log_level = "debug"')
    check(len(list(snapshots.glob("*.early"))) == 1, "no snapshot preceded the irreversible change")
    check(len(list(snapshots.glob("*.snap"))) == 2, "a restart got no snapshot")
    return entry(FROM, TO, [], beside, exit_code=0)


def downgrade(ctx: Context) -> Entry:
    cluster = installed(ctx, FROM, OLDER, tls=True, http_readiness=True)
    line = f"{_documented('With the Helm chart', 'baoctl upgrade')} --ignore-check version.no-downgrade"
    cluster.helm_upgrade(image_of(OLDER))
    with served(ctx, cluster, OLDER) as beside:
        _run_without_terminal(ctx, shell(ctx), line, SNAPSHOTS=".", **token(cluster))
    return entry(FROM, OLDER, [], beside, exit_code=0)


def operator_pipeline(ctx: Context) -> Entry:
    cluster, _ = built(ctx, FROM, TO)
    with watched(ctx, cluster, TO) as beside:
        _run_without_terminal(ctx, shell(ctx), _documented("With the operator", "baoctl upgrade"), SNAPSHOTS=".")
    return entry(FROM, TO, [], beside, exit_code=0)


SCENARIOS = [
    Scenario(
        "unseal-mounted-ca", Stage.PATHS, "the unseal command with TLS", partial(unseal_with_tls, is_ca_mounted=True)
    ),
    Scenario(
        "unseal-given-ca",
        Stage.PATHS,
        "the unseal command if the pod has no CA",
        partial(unseal_with_tls, is_ca_mounted=False),
    ),
    Scenario("pipeline-downgrade", Stage.PATHS, "the manual's command undoes a patch upgrade", downgrade),
    Scenario("pipeline-chart", Stage.PATHS, "the manual's command for the chart, without a terminal", chart_pipeline),
    Scenario(
        "pipeline-operator", Stage.PATHS, "the manual's command for the operator, without a terminal", operator_pipeline
    ),
]
