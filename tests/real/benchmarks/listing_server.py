"""A loopback API server that lists any number of OpenBaoClusters and their StatefulSets.

The objects in `data` are those of tests/it/fixtures/operator/at-rest-2.6.2, converted to JSON because the
standard library cannot read YAML.
"""

import json
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

_GROUP_VERSION = "openbao.org/v1alpha1"
_DATA = Path(__file__).parent / "data"
_NAMESPACE_FIELD = b'"namespace":"vault"'
_COLLECTIONS = {
    f"/apis/{_GROUP_VERSION}/openbaoclusters": (_GROUP_VERSION, "OpenBaoClusterList", "openbaoclusters.json"),
    "/apis/apps/v1/statefulsets": ("apps/v1", "StatefulSetList", "statefulsets.json"),
}
_RESOURCE = {"name": "openbaoclusters", "singularName": "", "namespaced": True, "kind": "OpenBaoCluster"}
_DISCOVERY = {
    "apiVersion": "v1",
    "kind": "APIResourceList",
    "groupVersion": _GROUP_VERSION,
    "resources": [{**_RESOURCE, "verbs": ["get", "list"]}],
}
_NOT_FOUND = {"apiVersion": "v1", "kind": "Status", "status": "Failure", "reason": "NotFound", "code": 404}


def namespace_of(number: int) -> str:
    """Return the namespace of the cluster with this number."""
    return f"tenant-{number:05d}"


class ListingServer(ThreadingHTTPServer):
    """Serves `clusters` clusters on a free port, and records the requests."""

    def __init__(self, clusters: int) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.clusters = clusters
        self.requests: list[str] = []

    def kubeconfig(self) -> str:
        """Return a kubeconfig for this server."""
        config = {
            "apiVersion": "v1",
            "kind": "Config",
            "current-context": "benchmark",
            "clusters": [{"name": "benchmark", "cluster": {"server": f"http://127.0.0.1:{self.server_port}"}}],
            "users": [{"name": "benchmark", "user": {}}],
            "contexts": [{"name": "benchmark", "context": {"cluster": "benchmark", "user": "benchmark"}}],
        }
        return json.dumps(config)


class _Handler(BaseHTTPRequestHandler):
    server: ListingServer
    protocol_version = "HTTP/1.1"
    # Otherwise a delayed ACK can add 40 ms to each response.
    disable_nagle_algorithm = True

    def do_GET(self) -> None:
        self.server.requests.append(self.path)
        url = urlsplit(self.path)
        if url.path in _COLLECTIONS:
            self._respond(200, self._page(url.path, parse_qs(url.query)))
        elif url.path == f"/apis/{_GROUP_VERSION}":
            self._respond(200, json.dumps(_DISCOVERY).encode())
        else:
            self._respond(404, json.dumps({**_NOT_FOUND, "message": f"{url.path} is not served"}).encode())

    def log_message(self, format: str, *args: object) -> None:
        """Keep the access log out of the report."""

    def _page(self, path: str, query: dict[str, list[str]]) -> bytes:
        api_version, kind, file = _COLLECTIONS[path]
        total = self.server.clusters
        start = int(query.get("continue", ["0"])[0])
        end = min(total, start + int(query.get("limit", [total])[0]))
        metadata = {"resourceVersion": "1", **({"continue": str(end)} if end < total else {})}
        # Encoding each object would make this server slower than the client that it measures.
        template = (_DATA / file).read_bytes().strip()
        fields = (f'"namespace":"{namespace_of(number)}"'.encode() for number in range(start, end))
        items = b",".join(template.replace(_NAMESPACE_FIELD, field) for field in fields)
        head = json.dumps({"apiVersion": api_version, "kind": kind, "metadata": metadata}).encode()
        return b'%s,"items":[%s]}' % (head[:-1], items)

    def _respond(self, status: int, body: bytes) -> None:
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)
