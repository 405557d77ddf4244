"""Owns images that admission rewrites: by digest, in the template."""

from .base import Scenario, Stage, built, entry, image_of, upgrade, watched

FROM, TO = "2.6.2", "2.7.2"
_GROUP = {"apiVersion": "admissionregistration.k8s.io/v1"}


def pin(ctx, tagged, pinned):
    """A mutating policy that replaces one image by another in what is written to a StatefulSet."""
    name, path = "pin-statefulsets", "/spec/template/spec"
    field = "object" + path.replace("/", ".")
    ctx.stack.apply(
        {**_GROUP, "kind": "MutatingAdmissionPolicy", "metadata": {"name": name}, "spec": {
            "matchConstraints": {"resourceRules": [{
                "apiGroups": ["apps"], "apiVersions": ["v1"], "operations": ["CREATE", "UPDATE"],
                "resources": ["statefulsets"]}]},
            "matchConditions": [{"name": "by-tag", "expression": f"{field}.containers[0].image == '{tagged}'"}],
            "failurePolicy": "Fail", "reinvocationPolicy": "Never",
            "mutations": [{"patchType": "JSONPatch", "jsonPatch": {"expression": (
                f"[JSONPatch{{op: 'replace', path: '{path}/containers/0/image', value: '{pinned}'}}]")}}]}},
        {**_GROUP, "kind": "MutatingAdmissionPolicyBinding", "metadata": {"name": name},
         "spec": {"policyName": name}})
    return name


def unpin(ctx, name):
    """Take the policy away; the stack outlives the scenario."""
    for kind in ("mutatingadmissionpolicybinding", "mutatingadmissionpolicy"):
        ctx.stack.kubectl("delete", kind, name)


def rewritten(ctx):
    """The digest is added on the way: the run ends with pods of it, and spec.image as asked for."""
    cluster, _ = built(ctx, FROM, TO)
    tagged = image_of(TO)
    pinned = f"{tagged}@{ctx.stack.digest(tagged)}"
    policy = pin(ctx, tagged, pinned)
    try:
        with watched(ctx, cluster, TO, running=pinned) as beside:
            run = upgrade(ctx, TO).finish()
    finally:
        unpin(ctx, policy)
    return entry(FROM, TO, [run], beside, admitted=pinned)


SCENARIOS = [
    Scenario("image-rewritten", Stage.ROLLING, "admission adds the digest to the template's image", rewritten)]
