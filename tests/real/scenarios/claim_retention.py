"""A blue/green upgrade of a StatefulSet whose retention policy deletes claims."""

from __future__ import annotations

import time
from typing import Any

from stack.scenarios_run import Context

from .base import Scenario, check
from .blue_green import PATCH, told, two, upgrade, watched
from .colours import Colours

# Kubernetes deletes claims asynchronously, after their pods.
_GARBAGE_COLLECTION_SECONDS = 15


def retained(ctx: Context) -> dict[str, Any]:
    """Blue's claims outlive blue, because --delete-blue-volumes was not passed."""
    colours, _ = two(ctx, PATCH, claim_retention="Delete")
    before = _blue_claims(colours)
    owned = [name for name, metadata in before.items() if metadata.get("ownerReferences")]
    check(len(owned) == colours.blue.replicas, f"the retention policy applies only to {owned}")
    with watched(ctx, colours, colours.green, moves=1) as beside:
        run = upgrade(ctx, PATCH[1], "--soak", "1s").finish()
        colours.cluster.shape = colours.green
    time.sleep(_GARBAGE_COLLECTION_SECONDS)
    kept = {metadata["uid"] for metadata in _blue_claims(colours).values() if "deletionTimestamp" not in metadata}
    lost = [name for name, metadata in before.items() if metadata["uid"] not in kept]
    check(not lost, f"blue's claims are deleted or terminating: {lost}")
    return told(colours, PATCH, [run], beside)


def _blue_claims(colours: Colours) -> dict[str, dict[str, Any]]:
    """Return the metadata of blue's claims by name."""
    wanted = colours.claims(colours.blue)
    found = (claim["metadata"] for claim in colours.list("persistentvolumeclaims"))
    return {metadata["name"]: metadata for metadata in found if metadata["name"] in wanted}


SCENARIOS = [Scenario("bg-claim-retention", 10, "blue's claims survive a retention policy of Delete", retained)]
