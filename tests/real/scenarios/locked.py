"""Owns the operator's admission lock, and the ways of passing it."""

import contextlib

from fixture import install_lock, names, remove_lock

from .base import (ON, PLAIN_ADMIN, Audit, Baoctl, Before, Scenario, Stage, built, check, consent, entry, keep,
                   upgrade, watched)

FIRST, MIDDLE, LAST = "2.6.1", "2.6.2", "2.7.2"
POLICY = "lock-managed-resource-mutations"
WAYS = ("--as-operator",)
MASTER = "master"
OVERRIDE = "locked-override"
# Marks that no object may keep: the lock's key, and whatever says who turned it.
_MARKS = (names.MAINTENANCE, "baoctl.openbao.org/")
_EVERYTHING = ("openbaoclusters", "statefulsets", "pods", "services", "configmaps", "secrets", "serviceaccounts",
               "poddisruptionbudgets", "jobs", "persistentvolumeclaims", "roles", "rolebindings")


@contextlib.contextmanager
def locked(cluster, generation):
    """The lock is installed within the block."""
    install_lock(cluster, generation)
    try:
        yield
    finally:
        remove_lock(cluster)


def denied(ctx, cluster, to):
    """Without a way through, preflight and upgrade are refused: the policy is named, and both ways."""
    before, audit = Before(cluster), Audit(ctx.stack, PLAIN_ADMIN)
    for command in (("preflight",), ("upgrade", "rolling", "--yes")):
        run = Baoctl(ctx, *command, *ON, "--to", to, *consent(to), output="json").finish(expect=3)
        failed = {one["id"]: one for one in run.result["findings"] if one["verdict"] == "fail"}
        check(list(failed) == ["kube.admission"], f"refused for {list(failed)}")
        finding = failed["kube.admission"]
        check(POLICY in finding["message"], f"the policy is not named: {finding['message']}")
        for way in WAYS:
            check(way in finding["remedy"] and way in run.result["error"]["hint"], f"{way} is not among the ways")
    check(not (changes := audit.changes()), f"it wrote: {changes}")
    check(not (changed := before.untouched()), f"changed: {changed}")


def marks(cluster):
    """Objects that carry an annotation of the lock's or of baoctl's; one line each."""
    found = []
    for plural in _EVERYTHING:
        for item in cluster.api.get(cluster.shape.path(plural))["items"]:
            left = [key for key in item["metadata"].get("annotations", {}) if key.startswith(_MARKS)]
            found += [f"{plural}/{item['metadata']['name']}: {left}"] * bool(left)
    return found


def as_operator(ctx):
    """As a plain administrator: refused; with --as-operator done, impersonating only where it must."""
    cluster, _ = built(ctx, FIRST, (MIDDLE, LAST))
    with locked(cluster, "before0.4"):
        denied(ctx, cluster, MIDDLE)
        with watched(ctx, cluster, MIDDLE) as beside:
            run = upgrade(ctx, MIDDLE, "--as-operator").finish()
            requests = beside.audit.requests()
    check(not (left := marks(cluster)), f"left behind: {left}")
    acting = [one for one in requests if "impersonatedUser" in one]
    if beside.audit.available:
        check(acting, "nothing was impersonated")
    for one in acting:
        ref = one["objectRef"]
        check(one["impersonatedUser"]["username"] == names.OPERATOR_USER, f"as {one['impersonatedUser']}")
        check((one["verb"], ref["resource"], ref["name"]) == ("patch", "statefulsets", cluster.name)
              and not ref.get("subresource"), f"impersonated: {one['verb']} {one['requestURI']}")
    keep(ctx, cluster, OVERRIDE)
    return entry(FIRST, MIDDLE, [run], beside, impersonated=len(acting))


def override(ctx):
    """January's lock and a user of system:masters: the annotation opens it, and is taken off."""
    cluster, _ = built(ctx, MIDDLE, LAST)
    return _overridden(ctx, cluster, "before0.4", {"user": MASTER, "groups": ("system:masters",)}, MASTER)


def _overridden(ctx, cluster, generation, identity, name):
    with locked(cluster, generation), watched(ctx, cluster, LAST) as beside:
        beside.audit = audit = Audit(ctx.stack, name)
        run = upgrade(ctx, LAST, **identity).finish()
    check(not (left := marks(cluster)), f"left behind: {left}")
    acting = [one for one in audit.requests() if "impersonatedUser" in one]
    check(not acting, f"somebody was impersonated: {acting}")
    return entry(MIDDLE, LAST, [run], beside)


SCENARIOS = [
    Scenario("locked-as-operator", Stage.REAL, "the admission lock, passed as the operator's account", as_operator),
    Scenario(OVERRIDE, Stage.ROLLING, "January's lock, passed with the annotation by system:masters", override)]
