"""A user pastes the printed unseal command into a shell."""

import re
import time
from functools import partial

from fixture.waiting import until
from stack.scenarios_run import Context

from .base import Scenario, Stage, check, entry, image_of
from .chart import ca_file, token
from .chart_case import Entry, check_secret, installed
from .dialogue import Dialogue
from .terminal import shell

OLDER, FROM = "2.6.1", "2.6.2"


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
]
