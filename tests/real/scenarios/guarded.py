"""Owns servers whose API port takes more than the usual: no TLS, or a client's certificate."""

import base64
import tempfile
from functools import partial
from pathlib import Path


from .base import Scenario, Stage, built, check, entry, upgrade, watched

FROM, TO = "2.6.2", "2.7.2"


def upgraded(ctx, guard, told, flags, route=()):
    """Without the flags refused, with the reason and nothing written; with them done."""
    cluster, _ = built(ctx, FROM, TO, guard=guard)
    with tempfile.TemporaryDirectory() as folder, watched(ctx, cluster, TO) as beside:
        first = upgrade(ctx, TO, *route).finish(expect=3)
        check(told in str(first.result["error"]), f"{told!r} is not in {first.result['error']}")
        check(not (changes := beside.audit.changes()), f"the refused upgrade wrote: {changes}")
        last = upgrade(ctx, TO, *flags(cluster, Path(folder))).finish()
    return entry(FROM, TO, [first, last], beside)


def _certificate(cluster, folder):
    """The servers' own, which is for clients, too; outside of what is searched for secrets."""
    stored = cluster.object("secrets", f"{cluster.name}-tls-server")["data"]
    for name in ("tls.crt", "tls.key"):
        (folder / name).write_bytes(base64.b64decode(stored[name]))
    return "--client-cert", folder / "tls.crt", "--client-key", folder / "tls.key"


SCENARIOS = [
    Scenario("plain-http", Stage.ROLLING, "listeners without TLS: only a direct connection needs the flag",
             partial(upgraded, guard="plain", told="--allow-plain-http",
                     flags=lambda cluster, folder: (), route=("--connect", "direct"))),
    Scenario("client-certificate", Stage.ROLLING, "listeners that demand a client's certificate",
             partial(upgraded, guard="client-cert", told="--client-cert", flags=_certificate))]
