"""The chart's NetworkPolicy blocks the servers, but not the trial's pod."""

from fixture.audit_collector import AuditCollector
from fixture.chart_values import PLUGIN_DIRECTORY
from fixture.cloud import Cloud
from stack.scenarios_run import Context

from .base import Scenario, Stage, check, entry, image_of
from .chart import served
from .chart_case import Entry, check_secret
from .released_rights import released_role
from .seals import stanza
from .trial_case import (
    DOWNTIME,
    IRREVERSIBLE,
    NEW,
    OLD,
    RESTART,
    Tried,
    untouched,
)


def audit_device(ctx: Context) -> Entry:
    """The policy lacks the port of a new audit device, so no upgraded server could lead."""
    with AuditCollector() as collector:
        user = Tried(ctx, egress_ports=())
        cluster = user.cluster
        cluster.helm_upgrade(image_of(NEW), extra_config=collector.stanza)
        with untouched(cluster):
            user.refused("trial.server", collector.address, *IRREVERSIBLE)

        cluster.helm_upgrade(egress_ports=(collector.port,))
        with served(ctx, cluster, NEW) as beside:
            run = user.start("upgrade rolling", "--yes", *IRREVERSIBLE).finish()
        check("siem/" in cluster.admin("GET", "sys/audit").data, "the audit device is not enabled")
        check_secret(cluster)
    return entry(OLD, NEW, [run], beside)


def one_server(ctx: Context) -> Entry:
    """The policy lacks the port of the seal, then of a plugin registry, and then of an audit device."""
    with Cloud() as kms, Cloud() as registry, AuditCollector() as collector:
        user = Tried(ctx, replicas=1, egress_ports=(kms.server_port,), **kms.values())
        cluster, flags = user.cluster, (DOWNTIME, *IRREVERSIBLE)
        plugin = f'plugin_directory = "{PLUGIN_DIRECTORY}"\nplugin_auto_download = true\n'
        plugin += stanza(registry, "kms", "awskms")
        ports = (kms.server_port, registry.server_port)
        with untouched(cluster):
            cluster.helm_upgrade(egress_ports=())
            user.refused("trial.server", kms.address, *RESTART)
            # The policy also applies to a pod with another label.
            cluster.patch("statefulsets", "prod", {"spec": {"template": {"metadata": {"labels": {"team": "a"}}}}})
            user.refused("trial.server", kms.address, DOWNTIME)

            cluster.helm_upgrade(egress_ports=(kms.server_port,), extra_config=plugin, plugin_volume=True)
            user.refused("trial.server", registry.address, DOWNTIME)

            cluster.helm_upgrade(image_of(NEW), egress_ports=ports, extra_config=plugin + collector.stanza)
            # This Role allows a trial, but no command in a server's pod.
            user.kubeconfig = released_role(ctx, "0.4.0", "chart")
            user.refused("config.audit", "siem", *flags)
            user.kubeconfig = None
        cluster.helm_upgrade(egress_ports=(*ports, collector.port))
        user.upgrade(*flags)
        check(set(cluster.versions().values()) == {NEW}, f"the server runs {cluster.versions()}")
        check_secret(cluster)
    return entry(OLD, NEW, replicas=1, exit_code=0)


SCENARIOS = [
    Scenario("egress-audit", Stage.CI, "the servers cannot reach a new audit device", audit_device, nodes=3),
    Scenario("egress-one-server", Stage.TRIAL, "three blocked destinations", one_server, needs_plugins=True, nodes=3),
]
