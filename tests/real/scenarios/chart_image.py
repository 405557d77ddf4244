"""Owns the chart's clusters whose image baoctl sets itself."""

import shlex

from fixture import build_chart, names
from fixture.api import ApiError

from .base import NAMESPACE, Baoctl, Scenario, Stage, built, check, entry, image_of
from .chart import ca_file, run_on, served, token
from .events import done
from .readme import README, commands
from .rest import pod_uids

_GUIDE = README.parent / "docs/guides/helm-chart.md"
_OWNER = "--ignore-check chart.owner"


def _typed():
    """The words that the guide has for it, and the version in them."""
    (line,) = (it for it in commands(_GUIDE) if "--set-image" in it)
    check(f"`{_OWNER}`" in _GUIDE.read_text(), f"the guide does not say {_OWNER}")
    words = shlex.split(line)[1:]
    return words, words[words.index("--to") + 1]


def _is_free(cluster, version):
    """Whether Helm 4 could put this image into the template: it applies, and forces nothing."""
    image = {"name": "openbao", "image": image_of(version)}
    template = {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": cluster.name},
                "spec": {"template": {"spec": {"containers": [image]}}}}
    path = names.path("statefulsets", NAMESPACE, cluster.name)
    try:
        cluster.api.apply(path, template, "another-helm", force=False, dry_run=True)
    except ApiError as error:
        check(error.status == 409, f"the apply fails otherwise: {error}")
        return False
    return True


def set_by_name(ctx):
    """Refused where a release writes the template, then by name: killed once the image is there, and resumed."""
    frm = "2.6.2"
    words, to = _typed()
    cluster, _ = built(ctx, frm, to, leader=1, make=build_chart)
    before = pod_uids(cluster)
    words.append("--yes")
    ca_file(ctx, cluster)
    with served(ctx, cluster, to) as beside:
        refused = Baoctl(ctx, *words, environment=token(cluster)).finish(expect=3)
        check("the Helm release bao" in str(refused.result["error"]), f"the refusal is {refused.result['error']}")
        check(cluster.versions() == dict.fromkeys(before, frm), "a refused command has changed something")
        first = Baoctl(ctx, *words, *shlex.split(_OWNER), environment=token(cluster), kill_at=done("setImage"))
        first.killed()
        check(not _is_free(cluster, frm), "the image is free although baoctl died as its owner")
        last = run_on(ctx, cluster, "resume", "--yes").finish()
    check("helm upgrade" in str(last.result["warnings"]), f"the values to change are not told: {last.result['warnings']}")
    check(_is_free(cluster, frm), "whoever applies the template next is refused")
    now = pod_uids(cluster)
    check(not set(now.values()) & set(before.values()), f"pods that were not replaced: {now}")
    return entry(frm, to, [refused, first, last], beside)


SCENARIOS = [
    Scenario("chart-set-image", Stage.CHART, "the image put into the chart's template by baoctl, killed right after it",
             set_by_name)]
