"""The token of `bao login` upgrades its own cluster, and reaches no other."""

import contextlib
import json
import ssl
import threading
from collections.abc import Iterator, Mapping
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from fixture import names, pki
from fixture.chart import ChartCluster, build_chart
from fixture.cluster import OpenBaoCluster
from stack.scenarios_run import Context

from .base import NAME, ON, Baoctl, Scenario, Stage, built, check, entry
from .chart import ca_file, served
from .chart_case import FROM, TO, Entry, check_secret, pending
from .chart_login import log_in
from .printed_role import printed_role
from .rest import pod_uids
from .restarted import renewed

_CHART_AUDIT_LOG = "/openbao/data/audit.log"
_OPERATOR_AUDIT_LOG = "/bao/data/audit.log"
_AUDIT_DEVICE = f'audit "file" "to-file" {{\n  options {{\n    file_path = "{_CHART_AUDIT_LOG}"\n  }}\n}}\n'


def stays_with_its_cluster(ctx: Context) -> Entry:
    """BAO_ADDR names an ingress of the token's cluster. A chart cluster and an operator cluster are unrelated."""
    own = pending(ctx, tls=True)
    home = ctx.workdir / "home"
    home.mkdir(exist_ok=True)
    token = log_in(ctx, own, str(home))

    with _ingress(ctx, own) as environment:
        # Both releases name this object, and Helm refuses one that belongs to another release.
        own.api.delete(names.path("clusterrolebindings", name=f"{NAME}-server-binding"))
        chart, _ = built(ctx, FROM, make=build_chart, namespace="chart", replicas=1, extra_config=_AUDIT_DEVICE)
        _check_withheld(ctx, chart, _CHART_AUDIT_LOG, token, environment)
        operated, _ = built(ctx, FROM, namespace="operated", replicas=1, audit_file=_OPERATOR_AUDIT_LOG)
        # baoctl considers the stored token only if the login is refused.
        account = {"metadata": {"name": f"{NAME}-upgrade-serviceaccount"}}
        operated.api.create(operated.shape.path("serviceaccounts"), account)
        operated.admin("DELETE", "sys/auth/jwt-operator")
        _check_withheld(ctx, operated, _OPERATOR_AUDIT_LOG, token, environment)

        leader = own.node(own.leader_ordinal())
        direct = {"BAO_ADDR": f"https://{leader.address}:{leader.port}", "BAO_TLS_SERVER_NAME": leader.host}
        direct["BAO_CACERT"] = str(ca_file(ctx, own))
        status = Baoctl(ctx, "status", *ON, output="human", environment=direct).finish()
        check("is not sent" not in status.stderr, f"status withheld the token from its own cluster: {status.stderr}")

        pods = pod_uids(own)
        flags = ("--yes", "--ca-cert", ca_file(ctx, own))
        with printed_role(ctx) as kubeconfig, served(ctx, own, TO) as beside:
            run = Baoctl(ctx, "upgrade", "rolling", *ON, *flags, environment=environment, kubeconfig=kubeconfig)
            run.finish()
    renewed(pods, own)
    check_secret(own)
    return entry(FROM, TO, [run], beside)


def _check_withheld(
    ctx: Context, cluster: OpenBaoCluster, audit_log: str, token: str, environment: Mapping[str, str]
) -> None:
    """Check that the cluster's audit log has the token only after the user has passed it explicitly."""
    hashed = cluster.admin("POST", "sys/audit-hash/to-file", {"input": token}).body["hash"]

    def was_received() -> bool:
        log = ctx.stack.kubectl("exec", "-n", cluster.namespace, f"{NAME}-0", "--", "cat", audit_log).stdout
        requests = [json.loads(line)["request"] for line in log.splitlines()]
        return any(request.get("client_token") == hashed for request in requests)

    def run(*words: object, variables: Mapping[str, str], expect: int) -> str:
        arguments = (*words, NAME, "-n", cluster.namespace, "--ca-cert", ca)
        command = Baoctl(ctx, *arguments, output="human", environment=variables, kubeconfig=kubeconfig)
        return " ".join(command.finish(expect=expect).stderr.split())

    ca = ctx.workdir / f"{cluster.namespace}-ca.pem"
    ca.write_text(cluster.ca)
    restart = ("upgrade", "rolling", "--restart", "--allow-downtime")
    shells: tuple[tuple[Mapping[str, str], str], ...] = (
        (environment, "BAO_ADDR names another cluster"),
        ({**environment, "BAO_TOKEN": token}, "BAO_ADDR names another cluster"),
        ({}, "neither BAO_CACERT nor BAO_ADDR"),
    )
    with printed_role(ctx, namespace=cluster.namespace) as kubeconfig:
        for variables, why in shells:
            for words, exit_code in ((("status",), 0), ((*restart, "--dry-run"), 3), ((*restart, "--yes"), 3)):
                stderr = run(*words, variables=variables, expect=exit_code)
                check(not was_received(), f"{words} sent the token to the cluster in namespace {cluster.namespace}")
                check(why in stderr, f"{words} did not report why: {stderr}")
        run("status", "--token-file", ctx.workdir / "home/.vault-token", variables={}, expect=0)
    check(was_received(), "the audit log does not show a token that was sent")


@contextlib.contextmanager
def _ingress(ctx: Context, cluster: ChartCluster) -> Iterator[dict[str, str]]:
    """Forward reads to the leader, with a certificate from a CA that stands in for a public one.

    Yields the environment of a shell that uses this ingress.
    """

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            response = cluster.node(cluster.leader_ordinal()).ask("GET", self.path.removeprefix("/v1/"))
            self.send_response(response.status)
            body = json.dumps(response.body).encode()
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_: object) -> None:
            pass

    pems = pki.authority_and_servers("public", ingress=["127.0.0.1"])
    pair, public_ca = ctx.workdir / "ingress.pem", ctx.workdir / "public-ca.pem"
    pair.write_text(pems["ingress.crt"] + pems["ingress.key"])
    public_ca.write_text(pems["ca.crt"])
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(pair)
    pair.unlink()
    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield {"BAO_ADDR": f"https://127.0.0.1:{server.server_port}", "SSL_CERT_FILE": str(public_ca)}
        finally:
            server.shutdown()


SCENARIOS = [
    Scenario(
        "stored-token", Stage.REAL, "the token of `bao login` reaches only its own cluster", stays_with_its_cluster
    )
]
