"""The changes that a user makes to the Helm values."""

from collections.abc import Callable
from typing import Any, NamedTuple

from fixture.audit_collector import AuditCollector
from fixture.chart_values import PROBE_PATH, Values


class Site(NamedTuple):
    """What a change can refer to."""

    sink: AuditCollector
    # A node that does not run the first server.
    other_node: str


Edit = Callable[[Values, Site], dict[str, Any]]


class Change(NamedTuple):
    """`edit` returns the fields to set. If the change can be a mistake, output that matches `clue` points to it."""

    edit: Edit
    clue: str = ""


def _set(**fields: Any) -> Edit:
    return lambda _values, _site: fields


def _append(stanza: str) -> Edit:
    return lambda values, _: {"extra_config": f"{values.extra_config}{stanza}\n"}


def _container(field: str, script: str) -> Edit:
    container = {"name": field.partition("_")[0], "command": ["sh", "-c", script]}
    return lambda values, _: {field: ({**container, "image": values.image},)}


def _audit_socket(values: Values, site: Site) -> dict[str, Any]:
    return {"extra_config": values.extra_config.replace(site.sink.stanza, "") + site.sink.stanza}


def _allowed_audit_socket(values: Values, site: Site) -> dict[str, Any]:
    return {**_audit_socket(values, site), "egress_ports": None if values.egress_ports is None else (site.sink.port,)}


CHANGES = {
    "chart-bump": Change(_set(chart_version="0.29.99")),
    "json-logs": Change(_set(log_format="json")),
    "environment": Change(_set(environment=(("TEAM", "platform"),))),
    "config-annotation": Change(_set(config_annotation=True)),
    "no-budget": Change(_set(budget=False)),
    "liveness-probe": Change(_set(liveness_probe=True, liveness_path=f"{PROBE_PATH}&sealedcode=204&uninitcode=204")),
    "log-level": Change(_append('log_level = "debug"')),
    "resources": Change(_set(resources={"requests": {"cpu": "100m"}, "limits": {"memory": "512Mi"}})),
    "sidecar": Change(_container("extra_containers", "trap exit TERM; sleep 3600 & wait")),
    "init-container": Change(_container("init_containers", "true")),
    "linux-nodes": Change(_set(node_selector={"kubernetes.io/os": "linux"})),
    "audit-socket": Change(_allowed_audit_socket),
    "mistyped-tag": Change(lambda it, _: {"image": it.image + "2"}, r"ImagePull|ErrImage|pulled|\d\.\d\.\d2"),
    "log-format": Change(_set(log_format="text"), r"log format"),
    "lease-ttl": Change(_append('max_lease_ttl = "24h"'), r"LeaseTTL"),
    "seal-key-id": Change(_set(seal_key_id="2"), r"key.?id|seal's key|seal key|decrypt"),
    "raft-path": Change(_set(raft_path="/openbao/data/new"), r"/openbao/data/new"),
    "syntax": Change(_append('listener "tcp" {'), r"cannot parse|invalid syntax|error (loading|parsing) config"),
    "audit-path": Change(_append('audit "file" "log" { options { file_path = "/missing/audit.log" } }'), r"audit"),
    "node-id": Change(_set(set_node_id=True), r"node.?id"),
    "no-registration": Change(_set(service_registration=False), r"service_registration|openbao-active"),
    "audit-without-egress": Change(_audit_socket, r"audit"),
    "cpu-unit": Change(_set(resources={"requests": {"cpu": "100"}}), r"cpu"),
    "one-node": Change(
        lambda _, site: {"node_selector": {"kubernetes.io/hostname": site.other_node}}, r"selector|affinity"
    ),
    "liveness-path": Change(_set(liveness_probe=True, liveness_path="/v1/sys/healthz"), r"liveness"),
    "readiness-path": Change(_set(readiness_path="/v1/sys/healthz"), r"readiness"),
    "failing-sidecar": Change(_container("extra_containers", "exit 1"), r"container extra"),
    "failing-init": Change(_container("init_containers", "exit 1"), r"container init|init container"),
}
# The mistakes with which a restarted server does not serve.
FATAL = ("mistyped-tag", "log-format", "lease-ttl", "syntax", "raft-path", "cpu-unit", "failing-init")
# Those that stay in a pod until it is replaced. A crashing container reads a corrected ConfigMap without any help.
FATAL_IN_TEMPLATE = ("mistyped-tag", "log-format", "cpu-unit", "failing-init")
