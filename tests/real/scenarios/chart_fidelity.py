"""Compares the imitation of the Helm chart with the real chart."""

from dataclasses import replace
from typing import Any

from fixture import chart_imitation, chart_release
from fixture.chart_imitation import Manifest
from fixture.chart_values import Values, standalone_config
from stack.scenarios_run import Context

from .base import NAME, NAMESPACE, Scenario, Stage, check, image_of
from .chart_case import TO, Entry

_VARIANTS: list[dict[str, Any]] = [
    {},
    {"tls": False, "shamir": True},
    {"replicas": 1},
    {"replicas": 1, "tls": False, "standalone": True, "standalone_config": standalone_config("pebbledb")},
    {"replicas": 2},
    {"replicas": 4},
    {"replicas": 5, "policy": "Parallel"},
    {"retry_join": (0, 1), "http_readiness": True, "liveness_probe": True, "log_format": "json"},
    {"anti_affinity": True, "liveness_probe": True, "liveness_path": "/v1/sys/leader", "liveness_delay": 5},
    {"http_readiness": True, "readiness_path": "/v1/sys/leader", "resources": {"requests": {"cpu": "100m"}}},
    {"openshift": True, "secret_mode": 0o440, "node_selector": {"pool": "servers"}},
    {"budget": False, "set_node_id": True, "api_addr": "https://bao.example:8200"},
    {"name": "keys", "release": "openbao", "config_annotation": True, "service_registration": False},
]


def imitation(ctx: Context) -> Entry:
    """The imitation has the same objects and fields as the output of `helm template`."""
    for variant in _VARIANTS:
        values = replace(Values(NAME, NAMESPACE, image_of(TO)), **variant)
        real = _fields(chart_release.template(ctx.stack, values))
        imitated = _fields(chart_imitation.render(values))
        differences = [
            f"{path}: the chart has {real.get(path)!r}, the imitation has {imitated.get(path)!r}"
            for path in sorted({*real, *imitated})
            if real.get(path) != imitated.get(path)
        ]
        check(not differences, f"with {variant or 'the base values'}: " + "; ".join(differences))
    return {"variants": len(_VARIANTS)}


def _fields(manifests: list[Manifest]) -> dict[str, object]:
    fields: dict[str, object] = {}
    for manifest in manifests:
        fields.update(_flatten(f"{manifest['kind']}/{manifest['metadata']['name']}", manifest))
    return fields


def _flatten(path: str, value: Any) -> dict[str, object]:
    if isinstance(value, (dict, list)):
        children = value.items() if isinstance(value, dict) else enumerate(value)
        return {name: leaf for key, child in children for name, leaf in _flatten(f"{path}.{key}", child).items()}
    if path.endswith(".args.0"):
        # The imitation has its own start script. Only the command that starts the server must match.
        return {path: value.strip().splitlines()[-1]}
    if path.endswith(("/config-checksum", ".helm.sh/chart")):
        # The hash depends on the chart's indentation, and the label on its version.
        return {path: "(set)"}
    return {path: value}


SCENARIOS = [
    Scenario("chart-imitation", Stage.CHART, "the imitation matches `helm template`", imitation, needs_chart=True)
]
