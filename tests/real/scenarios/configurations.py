"""Chart clusters with other listeners, votes, keys and autopilot settings than the default ones."""

import json
from functools import partial

from fixture import pki
from fixture.chart_values import SEAL_DIRECTORY, TLS_DIRECTORY
from fixture.key_holder import KeyHolder
from fixture.waiting import until
from stack.scenarios_run import Context

from .base import ON, Baoctl, Scenario, Stage, check, entry, image_of
from .chart import run_on, token
from .chart_case import FROM, TO, Entry, check_secret, installed, pending, refused
from .chart_disturbed import released
from .unhealthy import follow, reported


def _listener(address: str, directory: str) -> str:
    files = f'tls_cert_file = "{directory}/tls.crt"\n tls_key_file = "{directory}/tls.key"'
    return f'listener "tcp" {{\n address = "{address}"\n {files}\n}}\n'


def listeners(ctx: Context) -> Entry:
    """A port-forward reaches only port 8443, and the first listener has a certificate of another CA."""
    inner = _listener("POD_IP:8200", TLS_DIRECTORY) + _listener("127.0.0.1:8443", TLS_DIRECTORY)
    cluster = installed(ctx, tls=True, listeners=inner)
    front = pki.authority_and_servers("front", tls=["bao.example"])
    cluster.patch("secrets", f"{cluster.name}-seal", {"stringData": {it: front[it] for it in ("tls.crt", "tls.key")}})
    cluster.helm_upgrade(image_of(TO), listeners=_listener("POD_IP:8210", SEAL_DIRECTORY) + inner)
    run = Baoctl(ctx, "upgrade", "rolling", *ON, "--yes", environment=token(cluster)).finish()
    check(set(cluster.versions().values()) == {TO}, f"the servers run {cluster.versions()}")
    check_secret(cluster)
    return entry(FROM, TO, [run])


def split_listener(ctx: Context, route: str, ports: tuple[int, int]) -> Entry:
    """The next pod has the listener for this route on port 8443, which the running pod does not serve."""
    cluster = installed(ctx, tls=True, replicas=1, budget=False, listeners=_listener("[::]:8200", TLS_DIRECTORY))
    split = _listener(f"POD_IP:{ports[0]}", TLS_DIRECTORY) + _listener(f"127.0.0.1:{ports[1]}", TLS_DIRECTORY)
    cluster.helm_upgrade(image_of(TO), listeners=split)
    if route == "direct":
        # The chart's default probe uses the loopback listener, and so does not reveal the other port.
        probe = {"httpGet": None, "exec": {"command": ["/bin/sh", "-ec", "bao status -tls-skip-verify"]}}
        patch = {"spec": {"template": {"spec": {"containers": [{"name": "openbao", "readinessProbe": probe}]}}}}
        ctx.stack.kubectl("patch", "statefulset", "prod", "-n", cluster.shape.namespace, "-p", json.dumps(patch))
    on, login = (*ON, "--connect", route), token(cluster)
    run = Baoctl(ctx, "upgrade", "rolling", *on, "--yes", "--allow-downtime", environment=login).finish()
    image = cluster.object("pods", "prod-0")["spec"]["containers"][0]["image"]
    check(image == image_of(TO), f"the server runs {image}")
    Baoctl(ctx, "status", *on, "--check", environment=login).finish()
    return entry(FROM, TO, [run], replicas=1)


def non_voter(ctx: Context) -> Entry:
    """A demoted server is replaced first, and stays a non-voter."""
    cluster = pending(ctx, replicas=4, policy="Parallel", set_node_id=True)
    cluster.place_leader(0)
    cluster.admin("POST", "sys/storage/raft/demote", {"server_id": "prod-1"})
    until(lambda: not cluster.peers()["prod-1"], 30, "prod-1 loses its vote", every=0.5)
    run = run_on(ctx, cluster, "upgrade", "rolling", "--yes").finish()
    check(released(run) == ["prod-1", "prod-3", "prod-2", "prod-0"], f"the order was {released(run)}")
    check([pod for pod, votes in cluster.peers().items() if not votes] == ["prod-1"], str(cluster.peers()))
    check(set(cluster.versions().values()) == {TO}, f"the servers run {cluster.versions()}")
    run_on(ctx, cluster, "status", "--check").finish()
    check_secret(cluster)
    return entry(FROM, TO, [run], replicas=4)


def seal_key(ctx: Context) -> Entry:
    """The static seal of the only server would no longer list its key."""
    cluster = installed(ctx, replicas=1, budget=False)
    cluster.helm_upgrade(image_of(TO), seal_key_id="2")
    run = refused(ctx, cluster, "--allow-downtime", failing="config.seal")
    check("change from 1 to 2" in str(run.result["error"]), f"the IDs are not named: {run.result['error']}")
    return entry(FROM, FROM, [run], replicas=1)


def dead_servers(ctx: Context) -> Entry:
    """Autopilot removes a server that waits for its keys. The run warns, counts down, halts and is repaired."""
    cluster = pending(ctx, replicas=4, policy="Parallel", set_node_id=True, shamir=True)
    cleanup = {"cleanup_dead_servers": True, "dead_server_last_contact_threshold": "1m", "min_quorum": 3}
    cluster.admin("POST", "sys/storage/raft/autopilot/configuration", cleanup)
    run = run_on(ctx, cluster, "upgrade", "rolling", "--yes", "--wait-for-unseal").finish(expect=5, seconds=150)
    numbers = "after 60 s without contact, but the run waits up to 1800 s"
    check(numbers in str(run.result["findings"]), f"the findings are {run.result['findings']}")
    beats = [event.body for event in run.events if event.type == "heartbeat"]
    waits = [beat for beat in beats if "nodeSealed" in str(beat)]
    check(waits and waits[0]["leftS"] <= 60, f"the waits were {waits}")
    halt = run.result["halt"]
    check(halt["reason"] == "NotVoter" and "removed" in halt["message"], f"it halted for {halt}")
    with KeyHolder(cluster):
        follow(ctx, cluster, reported(ctx, cluster, "removed", with_text="replace it with the leader"))
        resumed = run_on(ctx, cluster, "resume", "--yes").finish()
    return entry(FROM, TO, [run, resumed], replicas=4)


SCENARIOS = [
    Scenario(
        "config-listeners", Stage.UNHEALTHY, "the API is on another port, beside a listener of another CA", listeners
    ),
    Scenario(
        "config-split-listener",
        Stage.UNHEALTHY,
        "new values move the loopback listener to another port",
        partial(split_listener, route="port-forward", ports=(8200, 8443)),
    ),
    Scenario(
        "config-moved-listener",
        Stage.UNHEALTHY,
        "new values move the listener that a direct connection uses",
        partial(split_listener, route="direct", ports=(8443, 8200)),
    ),
    Scenario("config-non-voter", Stage.UNHEALTHY, "a permanent non-voter is replaced first", non_voter),
    Scenario("config-seal-key", Stage.UNHEALTHY, "a static seal would lose its key: refused", seal_key),
    Scenario("config-dead-servers", Stage.UNHEALTHY, "autopilot removes a sealed server", dead_servers),
]
