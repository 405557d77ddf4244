"""Drills in which the data is intact, but the seal, a certificate, an address or the version is wrong."""

from fixture.outages import delete_all_pods, serve_expired_certificate
from fixture.transit import key_service_down, transit_seal
from stack.scenarios_run import Context

from .base import Scenario, Stage, check, image_of
from .chart_case import Entry, installed
from .drill_case import TEXT, VERSION, Incident, diagnosed, healthy, problems, remedies
from .repair_case import Case, self_joining
from .rest import pod_uids


def seal_down(ctx: Context) -> Entry:
    """All pods restart while the key service is down. Only that service needs a fix."""
    with transit_seal(ctx.stack, image_of(VERSION)) as seal:
        case, cluster = self_joining(ctx, seal=seal, policy="OrderedReady")
        case.store(TEXT)
        with key_service_down(ctx.stack, has_endpoints=False):
            delete_all_pods(cluster)
            # The server may hang at startup without logging an error.
            printed = diagnosed(case, "no-leader", "withheld", tolerated=("unavailable", "start-failing"))
            incident = Incident(case)
            while steps := remedies(printed):
                check(all("restore" not in it["command"]["args"] for it in steps), f"a restore is suggested: {steps}")
                incident.run(incident.chosen(printed))
                printed = incident.result
        with key_service_down(ctx.stack, has_endpoints=True):
            delete_all_pods(cluster)
            status = diagnosed(case, "no-leader", "start-failing", "withheld")
            (failing,) = (it for it in problems(status) if it["id"] == "start-failing")
            check("seal" in failing["message"], f"status does not name the seal: {failing}")
            check(not remedies(status), f"status suggests {remedies(status)}")
        cluster.wait(120)
        diagnosed(case)
        return healthy(case)


def expired_certificate(ctx: Context) -> Entry:
    """The Secret was renewed, but no server has reloaded its certificate."""
    case, cluster = self_joining(ctx, tls=True)
    case.store(TEXT)
    pods = pod_uids(cluster)
    serve_expired_certificate(cluster)
    Incident(case).resolve(diagnosed(case, "certificate-expired")).check_used("HUP")
    check(pod_uids(cluster) == pods, "a pod was replaced")
    return healthy(case)


def loopback_address(ctx: Context) -> Entry:
    """A single server was initialized with a loopback address, which Raft keeps after the values are fixed."""
    cluster = installed(ctx, VERSION, replicas=1, set_node_id=True, cluster_addr="https://127.0.0.1:8201")
    case = Case(ctx, cluster)
    case.store(TEXT)
    diagnosed(case, "loopback-address")
    cluster.helm_upgrade(cluster_addr="")
    delete_all_pods(cluster)
    cluster.wait(60)
    Incident(case).resolve(diagnosed(case, "loopback-address")).check_used("--survivor")
    (server,) = cluster.admin("GET", "sys/storage/raft/configuration").data["config"]["servers"]
    check(server["address"].startswith("prod-0.prod-internal"), f"Raft lists {server}")
    return healthy(case)


SCENARIOS = [
    Scenario("drill-seal-down", Stage.DRILLS, "the key service of a transit seal is down", seal_down),
    Scenario("drill-certificate", Stage.DRILLS, "an expired certificate whose Secret was renewed", expired_certificate),
    Scenario("drill-loopback", Stage.DRILLS, "a single server with a loopback Raft address", loopback_address),
]
