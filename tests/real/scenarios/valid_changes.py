"""Twenty changes that people really commit. The example pipeline applies each with its default flags."""

from collections.abc import Iterator
from dataclasses import replace
from functools import partial
from typing import Any

from fixture.chart import ChartCluster
from fixture.chart_values import PLUGIN_DIRECTORY, PROBE_PATH
from fixture.cloud import Cloud
from stack.scenarios_run import Context

from .base import NAMESPACE, Scenario, Stage, check, entry, image_of
from .chart_case import FROM, TO, Entry
from .everyday import check_applied, new_pipeline
from .rest import pod_uids
from .seals import stanza
from .trial_case import DOWNTIME, REFUSED, audit_file


def _secret(name: str, **content: Any) -> dict[str, Any]:
    return {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name, "namespace": NAMESPACE}, **content}


def _changes(ctx: Context, cluster: ChartCluster, cloud: Cloud) -> Iterator[tuple[str, dict[str, Any]]]:
    """Yield the name and the values of each change. It adds to those before it."""

    def config(text: str) -> dict[str, Any]:
        return {"extra_config": cluster.values.extra_config + text}

    def server(**values: Any) -> dict[str, Any]:
        return {"server": {**(cluster.values.server or {}), **values}}

    requests = {"requests": {"cpu": "50m", "memory": "128Mi"}}
    yield "requests", {"resources": requests}
    yield "a first memory limit", {"resources": {**requests, "limits": {"memory": "512Mi"}}}
    yield "a label", {"labels": (("team", "platform"),)}
    yield "annotations", server(annotations={"prometheus.io/scrape": "true"})
    yield "a liveness path", {"liveness_probe": True, "liveness_path": f"{PROBE_PATH}&sealedcode=204&uninitcode=204"}
    yield "a readiness command", {"http_readiness": False}
    script = "bao status -tls-skip-verify -address https://127.0.0.1:8200 || test $? = 2"
    liveness = {
        "enabled": True,
        "execCommand": ["/bin/sh", "-c", script],
        "initialDelaySeconds": 10,
        "timeoutSeconds": 10,
    }
    yield "a liveness command", {"http_readiness": True, **server(livenessProbe=liveness)}
    ctx.stack.apply(_secret("shipper", stringData={"token": "not-for-output"}))
    shipper = {
        "name": "shipper",
        "image": image_of(FROM),
        "command": ["sh", "-c", "trap exit TERM; sleep 86400 & wait"],
        "envFrom": [{"secretRef": {"name": "shipper"}}],
    }
    yield "a sidecar", {"extra_containers": (shipper,)}
    inspect = {
        "name": "inspect",
        "image": image_of(FROM),
        "command": ["sh", "-c", "test -s /data/vault.db"],
        "volumeMounts": [{"name": "data", "mountPath": "/data"}],
    }
    yield "an init container that needs the data", {"init_containers": (inspect,)}
    yield "telemetry", config('telemetry { prometheus_retention_time = "30s" disable_hostname = true }\n')
    yield "an audit device", config(audit_file("log", "/openbao/data/audit.log"))
    plugin = f'plugin_directory = "{PLUGIN_DIRECTORY}"\nplugin_auto_download = true\nplugin_auto_register = true\n'
    yield "a plugin", {"plugin_volume": True, **config(plugin + stanza(cloud, "secret", "probe"))}
    ctx.stack.apply(_secret("renewed", data=cluster.object("secrets", f"{cluster.name}-tls")["data"]))
    volumes = [it for it in cluster.values.volumes() if it["name"] != "tls"]
    yield "a certificate", server(volumes=[*volumes, {"name": "tls", "secret": {"secretName": "renewed"}}])
    yield "a variable", {"environment": (("GOMEMLIMIT", "400MiB"),)}
    yield "the log format", {"log_format": "json"}
    yield "the web interface and a lease time", config('ui = true\ndefault_lease_ttl = "24h"\n')
    yield (
        "a toleration and a node selector",
        {
            "node_selector": {"kubernetes.io/os": "linux"},
            **server(tolerations=[{"key": "dedicated", "operator": "Exists"}]),
        },
    )
    spread = {"maxSkew": 1, "topologyKey": "kubernetes.io/hostname", "whenUnsatisfiable": "DoNotSchedule"}
    selector = {"labelSelector": {"matchLabels": {"component": "server"}}}
    yield "a spread constraint", server(topologySpreadConstraints=[{**spread, **selector}])
    yield "a security context", {"restricted": True, **server(shareProcessNamespace=True)}
    yield "a patch release", {"image": image_of(TO)}


def all_applied(ctx: Context, replicas: int) -> Entry:
    pipeline = new_pipeline(ctx, "--unattended", replicas=replicas)
    cluster, runs = pipeline.cluster, []
    ctx.stack.ensure_image(image_of(TO))
    with Cloud() as cloud:
        for name, values in _changes(ctx, cluster, cloud):
            pods = pod_uids(cluster)
            # With three servers, the scenario is long enough without a second trial of each change.
            flags = []
            if replicas == 1:
                # No trial runs these programs, and an only server stays down if one of them fails.
                if values.keys() & {"extra_containers", "init_containers"}:
                    pipeline.gate(replace(cluster.values, **values), expect=REFUSED)
                    flags = ["--ignore-check", "config.untested"]
                pipeline.gate(replace(cluster.values, **values), *flags)
                flags.append(DOWNTIME)
            cluster.helm_upgrade(**values)
            runs.append(pipeline.upgrade(*flags).finish())
            check(not pod_uids(cluster).items() & pods.items(), f"a server lacks {name}")
            check_applied(cluster)
            ctx.say(f"  {name}: applied in {runs[-1].seconds:.0f} s")
    check(len(runs) == 20, f"there are {len(runs)} changes")
    return entry(FROM, TO, runs, replicas=replicas)


SCENARIOS = [
    Scenario(
        f"valid-changes-{replicas}",
        Stage.TRIAL,
        "twenty valid changes are applied",
        partial(all_applied, replicas=replicas),
        needs_chart=True,
        needs_plugins=True,
    )
    for replicas in (1, 3)
]
