"""The snapshot of an interrupted upgrade is damaged."""

from stack.scenarios_run import Context

from .base import ON, Baoctl, Scenario, Stage, check, entry, image_of
from .chart import token
from .chart_case import Entry, check_secret, installed, verdicts

FROM, TO = "2.6.2", "2.7.2"
_PAUSED = 7


def damaged_snapshot(ctx: Context) -> Entry:
    """The snapshot is truncated during an interruption, and the user follows the refusal."""
    cluster = installed(ctx, FROM, TO, http_readiness=True)
    cluster.helm_upgrade(image_of(TO))
    file = ctx.workdir / "prod.snap"

    def run(command: str, *flags: object, expect: int = 0) -> Baoctl:
        words = (*command.split(), *ON, "--allow-plain-http", *flags)
        return Baoctl(ctx, *words, output="json", environment=token(cluster)).finish(expect)

    stop = ("--until-point-of-no-return", "--no-trial", "--yes")
    run("upgrade rolling", "--accept-one-way", "--snapshot", file, *stop, expect=_PAUSED)
    check(verdicts(run("preflight"), "backup.snapshot") == {"pass"}, "the intact snapshot is reported")
    file.write_bytes(file.read_bytes()[:9000])
    error = run("resume", "--yes", expect=3).result["error"]
    check("is not the snapshot" in error["message"], f"resume fails with {error}")
    run("snapshot save", "another.snap")
    run("resume", "--yes", "--allow-no-snapshot")
    check(set(cluster.versions().values()) == {TO}, f"the servers run {cluster.versions()}")
    check_secret(cluster)
    return entry(FROM, TO, exit_code=0)


SCENARIOS = [
    Scenario(
        "first-upgrade-damaged-snapshot", Stage.REAL, "a resume after the snapshot was truncated", damaged_snapshot
    ),
]
