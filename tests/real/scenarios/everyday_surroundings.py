"""The example pipeline beside what surrounds a release: certificates, Secrets, Reloader and the snapshot agent."""

import shlex
from dataclasses import replace
from functools import partial

from fixture.outages import mount_certificate, serve_expired_certificate, serve_old_certificate
from fixture.waiting import until
from stack.scenarios_run import Context

from .base import NAMESPACE, ON, Baoctl, Scenario, Stage, check, entry, image_of
from .chart_case import FROM, TO, Entry
from .everyday import check_applied, new_pipeline
from .migrate_case import printed, suggested
from .rest import pod_uids


def certificate(ctx: Context) -> Entry:
    """The printed reload ends the warning about a renewed certificate, and so does a restart in its last hour."""
    pipeline = new_pipeline(ctx, version="2.7.2", replicas=1)
    cluster, pods = pipeline.cluster, pod_uids(pipeline.cluster)
    status = shlex.join(["baoctl", "status", *ON, *pipeline.trust, "--check"])
    renewed = serve_old_certificate(cluster, 20 * 86400)
    pipeline.paste(status)
    serve_old_certificate(cluster, 2 * 86400)
    check("First renew" in pipeline.paste(status, 5), "status does not advise the renewal")
    mount_certificate(cluster, renewed)
    result = pipeline.upgrade().finish().result
    check("expires at" in str(result["warnings"]) and "tls_auto_reload" in str(result), str(result))
    check("expires at" in pipeline.upgrade("--unattended").finish(3).result["error"]["message"], "a timer succeeds")
    (reload,) = printed(result, "is newer")
    pipeline.paste(shlex.join(reload))
    pipeline.paste(status)
    check(pod_uids(cluster) == pods, "the server restarted")

    mount_certificate(cluster, serve_old_certificate(cluster, 600))
    run = pipeline.upgrade("--restart", "--allow-downtime").finish()
    pipeline.paste(status)
    serve_expired_certificate(cluster)
    check("has expired" in pipeline.upgrade().finish(3).result["error"]["message"], "the refusal has another reason")
    return entry("2.7.2", "2.7.2", [run], replicas=1)


def second_file(ctx: Context) -> Entry:
    """A Secret has a part of the configuration, and the rollout is held."""
    pipeline = new_pipeline(ctx, replicas=1)
    cluster = pipeline.cluster
    ctx.stack.kubectl("create", "secret", "generic", "extra", "-n", NAMESPACE, "--from-literal=extra.hcl=ui = true")
    cluster.helm_upgrade(config_secret="extra")
    rbac = [*suggested(pipeline.upgrade("--allow-downtime").finish(3).result, "rbac")[1:], "--rolling-update"]
    grants = Baoctl(ctx, *rbac, "--subject", "serviceaccount:deploy", output="json").finish()
    check("can read Secret extra" in grants.stderr, grants.stderr)
    ctx.stack.apply(*grants.result["items"])
    pipeline.upgrade("--allow-downtime").finish()
    reader = Baoctl(ctx, "rbac", *ON, "--for", "status", output="json").finish()
    check('"secrets"' not in reader.stdout, "the read-only Role gets a Secret")

    cluster.patch("secrets", "extra", {"stringData": {"extra.hcl": "ui = false"}})
    cluster.helm_upgrade(update_strategy="RollingUpdate")
    role, pods = grants.result["items"][0], pod_uids(cluster)
    ctx.stack.apply({**role, "rules": [it for it in role["rules"] if it["resources"] != ["secrets"]]})
    Baoctl(ctx, "pause", *ON, **pipeline.writer).finish()
    cluster.helm_upgrade(chart_version="0.29.0")
    error = pipeline.upgrade().finish(5).result["error"]
    check("cannot get Secret extra" in error["message"], str(error))
    check_applied(cluster)
    strategy = cluster.object("statefulsets", "prod")["spec"]["updateStrategy"]
    check(not strategy.get("rollingUpdate", {}).get("partition") and pod_uids(cluster) == pods, str(strategy))

    ctx.stack.apply(role)
    error = pipeline.upgrade().finish(3).result["error"]
    check("Secret extra changed" in error["message"], f"the new labels hide the change: {error}")
    Baoctl(ctx, "pause", *ON, **pipeline.writer).finish()
    pipeline.review(replace(cluster.values, image=image_of(TO)))
    cluster.helm_upgrade(image_of(TO))
    run = pipeline.upgrade("--allow-downtime").finish()
    check_applied(cluster)
    return entry(FROM, TO, [run], replicas=1)


def other_tools(ctx: Context) -> Entry:
    """Reloader adds its variable, while a Job of the snapshot agent lacks its Secret."""
    pipeline = new_pipeline(ctx, replicas=1, snapshot_secret="missing")
    cluster, kubectl = pipeline.cluster, partial(ctx.stack.kubectl, "-n", NAMESPACE)
    kubectl("create", "job", "backup", "--from=cronjob/prod-snapshot")
    until(lambda: "CreateContainerConfigError" in kubectl("get", "pods").stdout, 60, "the Job cannot start")
    kubectl("set", "env", "statefulset/prod", "STAKATER_TLS_SECRET=1", "--field-manager=Reloader")
    pods = pod_uids(cluster)
    run = pipeline.upgrade("--allow-downtime").finish()
    check(pod_uids(cluster)["prod-0"] != pods["prod-0"], "the server did not restart")
    pods = pod_uids(cluster)
    answer = pipeline.review(replace(cluster.values, chart_version="0.29.0"))
    check("restarts no server" in answer, answer)
    cluster.helm_upgrade(chart_version="0.29.0")
    pipeline.upgrade().finish()
    check(pod_uids(cluster)["prod-0"] == pods["prod-0"], "the server restarted")
    return entry(FROM, FROM, [run], replicas=1)


SCENARIOS = [
    Scenario("everyday-certificate", Stage.CHART, "a certificate is renewed near its end", certificate),
    Scenario("everyday-second-file", Stage.CHART, "a second -config file in a Secret", second_file, needs_chart=True),
    Scenario("everyday-other-tools", Stage.CHART, "Reloader, and a stuck snapshot Job", other_tools, needs_chart=True),
]
