"""An upgrade and a restore of 2 GB, with the default timeouts of baoctl and of the server."""

from typing import Any

from stack.scenarios_run import Context

from .base import Baoctl, Scenario, Stage, check, entry, image_of
from .chart_case import Entry
from .repair_case import Case
from .trial_case import DOWNTIME, NEW, OLD, Tried

_MEGABYTES, _RUN_SECONDS = 2000, 1800
_TEXT = "written before the snapshot"


def _measured(ctx: Context, run: Baoctl, *progress: str) -> dict[str, Any]:
    lines = [it for it in run.stderr.splitlines() if "snapshot: " in it]
    figures = {
        "seconds": run.seconds,
        "peak_rss_kib": run.peak_rss_kib,
        # Only a transfer of ten seconds gets a line, so a fast machine shows none.
        "progress_lines": {word: sum(it.endswith(word) for it in lines) for word in progress},
    }
    ctx.say(f"  {run.name}: {figures}")
    return figures


def two_gigabytes(ctx: Context) -> Entry:
    """One server is upgraded with a trial and a snapshot, which is then restored."""
    cluster = Tried(ctx, replicas=1).cluster
    case, file = Case(ctx, cluster), ctx.workdir / "before.snap"
    case.fill(_MEGABYTES)
    case.write(_TEXT)
    cluster.helm_upgrade(image_of(NEW))
    try:
        words = case.words("upgrade rolling", DOWNTIME, "--accept-one-way", "--snapshot", file)
        run = Baoctl(ctx, *words, output="json", environment={"BAO_TOKEN": cluster.token()})
        run.finish(seconds=_RUN_SECONDS)
        figures = {"upgrade": _measured(ctx, run, "trial", "received"), "bytes": file.stat().st_size}
        check("decrypted the cluster's keys" in run.stderr, f"the trial did not load the snapshot: {run.stderr}")
        check(set(cluster.versions().values()) == {NEW}, f"the server runs {cluster.versions()}")
        case.write("written after the snapshot")
        restore = case.start(*case.words("restore", file)).finish(seconds=_RUN_SECONDS)
        figures["restore"] = _measured(ctx, restore, "verified", "received", "sent")
    finally:
        for snapshot in ctx.workdir.glob("*.snap"):
            snapshot.unlink()
    check(case.read() == _TEXT, "the server does not serve the snapshot")
    secrets = cluster.admin("GET", "kv/metadata/filling?list=true").data["keys"]
    check(len(secrets) == _MEGABYTES * 2, f"only {len(secrets)} secrets remain")
    return entry(OLD, NEW, replicas=1, exit_code=0, transfers=figures)


SCENARIOS = [Scenario("large-data", Stage.BENCH, "an upgrade and a restore of 2 GB", two_gigabytes, alone=True)]
