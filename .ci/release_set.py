"""The checks that a release must pass."""

import hashlib

from checks import Check, named
from passes import Passes

# The real scenarios should take about five hours on two cores. To add one, remove one that matters less.
REQUIRED = {
    "whole groups and stages": "simulated config distribution ci conformance",
    "rolling and blue/green upgrades with the real operator, each with a kill and a pause": """
        operator-status-rolling operator-status-bluegreen operator-declared
        operator-bluegreen-promoted operator-bluegreen-stuck operator-sync-halt operator-doubts-*
        drill-locked-member drill-locked-quorum drill-locked-too-old
        operator-rollback operator-bluegreen-claims operator-way-back
    """,
    "operator 0.8": "main-upgrades main-break-glass main-one-server main-migrated-*",
    "earlier operators": "previous-job-rolling-operator legacy-job-rolling-operator",
    "the stand-in for the operator": "killed-partition point-of-no-return bluegreen/bg-killed bg-rollback",
    "the chart with one server and three, with Shamir and auto-unseal": """
        doubts-one-server everyday-one-server everyday-three-shamir chart/chart-killed chart-keys-killed
        chart-within-2.7 checked-*
        chart-imitation rolling-update-leader-1 rolling-update-killed guided-default
        seal-production trial-shamir replacement-one-server maintenance-journey fleet-terminal
    """,
    "the manual's main jobs": "job-*",
    "the history": "history-*",
    "the cure": "everyday-revert-* everyday-cure-* everyday-correction",
    "unattended runs": "gitops-* unattended-*",
    "each repair": """
        repair-member-killed repair-quorum repair-quorum-killed repair-start-edited repair-new-volume-role
        repair-cancelled-sealed restore-running restore-shamir restore-downgrade restore-cancelled
        reinitialize-new-release-killed drill-dead-node
    """,
    "the migration": "migrate-killed migrate-cancelled migrate-returned migrate-reverted drill-migrate-*",
    "the Roles of earlier releases": "released-* everyday-released",
}
# This many of the other scenarios take about an hour.
ROTATING = 40
# No pinned version of OpenBao can run it.
_NEVER_REQUIRED = "chart-given-servers"


def release_set(checks: list[Check], passes: Passes) -> list[Check]:
    """Return the required checks, those that have failed or need a retest, and the oldest of the others."""
    required = named(" ".join(REQUIRED.values()).split(), checks)
    others = [it for it in checks if it.scenario not in ("", _NEVER_REQUIRED) and it not in required]

    def turn(check: Check) -> tuple[bool, int, bytes]:
        # Those that have run stay in the set, so that it does not change when a run continues.
        has_run = passes.has_passed(check) or passes.needs_retest(check)
        # The digest mixes the stages.
        return not has_run, passes.last_pass_time(check), hashlib.sha256(str(check).encode()).digest()

    owed = [it for it in checks if passes.has_failed(it) or passes.needs_retest(it)]
    return list(dict.fromkeys([*required, *sorted(others, key=turn)[:ROTATING], *owed]))
