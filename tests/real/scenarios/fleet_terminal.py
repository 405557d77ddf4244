"""`baoctl status -A` lists three clusters, and `baoctl fleet upgrade` upgrades them in two waves."""

from typing import Any

from stack.scenarios_run import Context

from .base import PLAIN_ADMIN, Audit, Baoctl, Scenario, Stage, check, image_of
from .fleet_case import (
    FROM,
    SECOND_WAVE,
    TO,
    Fleet,
    build_fleet,
    check_snapshots,
    check_soak,
    untouched,
    upgraded_under_load,
    write_fleet_file,
)

_MISSING_IMAGE = f"docker.io/openbao/missing:{TO}"
_REFUSED = 3


def upgraded(ctx: Context) -> dict[str, Any]:
    """Stop in the first wave, finish with a corrected file, then find nothing to do."""
    fleet = build_fleet(ctx)
    snapshots = ctx.workdir / "snapshots"
    snapshots.mkdir()

    def upgrade(canary_image: str, exit_code: int, states: list[str]) -> list[dict[str, Any]]:
        file = write_fleet_file(ctx, fleet, canary_image)
        run = Baoctl(ctx, "fleet", "upgrade", file, "--yes", "--snapshot-dir", snapshots, output="json")
        reports = run.finish(expect=exit_code, seconds=360).result["clusters"]
        found = [(report["cluster"]["namespace"], report["state"]) for report in reports]
        expected = [(cluster.namespace, state) for cluster, state in zip(fleet.clusters, states, strict=False)]
        check(found == expected, f"expected {expected}, found {found}")
        ctx.say(f"  exit code {exit_code} after {run.seconds} s: {', '.join(states)}")
        return reports

    with upgraded_under_load(ctx, fleet):
        _check_listing(ctx, fleet)
        with untouched(fleet.second_wave):
            canary = upgrade(_MISSING_IMAGE, _REFUSED, ["failed", "pending", "pending"])[0]
        check("cannot be pulled" in canary["message"], f"the first wave failed for another reason: {canary['message']}")

        reports = upgrade(image_of(TO), 0, ["upgraded"] * 3)
        check_soak(ctx, fleet)
        files = check_snapshots(fleet, snapshots)
        reported = [report.get("snapshot") for report in reports]
        check(reported == [str(file) for file in files], f"the reported snapshots are {reported}, not {files}")

        audit = Audit(ctx.stack, PLAIN_ADMIN)
        upgrade(image_of(TO), 0, ["upToDate"] * 3)
        check(not (changes := audit.changes(with_trace=True)), f"a run with nothing to do wrote: {changes}")
        check_snapshots(fleet, snapshots)
    return fleet.entry()


def _check_listing(ctx: Context, fleet: Fleet) -> None:
    """Only the chart has a pending version, because baoctl sets spec.version of the others itself."""
    rows = [(cluster.namespace, FROM, TO if cluster is fleet.chart else FROM) for cluster in fleet.clusters]
    for flags, expected in (((), rows), (("-l", f"stage={SECOND_WAVE}"), rows[1:])):
        listed = Baoctl(ctx, "status", "-A", *flags, output="json").finish().result["clusters"]
        found = [(row["cluster"]["namespace"], row["currentVersion"], row["specVersion"]) for row in listed]
        check(found == expected, f"status -A {' '.join(flags)}: expected {expected}, found {found}")


SCENARIOS = [Scenario("fleet-terminal", Stage.FLEET, "`fleet upgrade` upgrades three clusters in two waves", upgraded)]
