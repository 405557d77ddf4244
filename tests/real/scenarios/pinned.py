"""Owns images that admission rewrites: by digest, in the template."""

from fixture.image_webhook import rewriting

from .base import Scenario, Stage, built, entry, image_of, upgrade, watched

FROM, TO = "2.6.2", "2.7.2"


def rewritten(ctx):
    """The digest is added on the way: the run ends with pods of it, and spec.image as asked for."""
    cluster, _ = built(ctx, FROM, TO)
    tagged = image_of(TO)
    pinned = f"{tagged}@{ctx.stack.digest(tagged)}"
    with rewriting(ctx, tagged, pinned), watched(ctx, cluster, TO, running=pinned) as beside:
        run = upgrade(ctx, TO).finish()
    return entry(FROM, TO, [run], beside, admitted=pinned)


SCENARIOS = [
    Scenario("image-rewritten", Stage.ROLLING, "admission adds the digest to the template's image", rewritten)]
