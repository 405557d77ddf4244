"""Runs the separate commands of docs/guides/helm-chart.md in a terminal, on a release without TLS or auto-unseal."""

import shlex
import stat
import tempfile
from functools import partial
from pathlib import Path

from fixture import chart_release
from fixture.key_holder import KeyHolder
from stack import images
from stack.scenarios_run import Context

from .base import ON, Baoctl, Scenario, Stage, check, entry, image_of
from .chart import served, token
from .chart_case import Entry, check_secret, installed, verdicts
from .chart_rolling_update import check_strategy_restored
from .gitops import documented
from .readme import README, commands
from .rest import pod_uids
from .restarted import renewed
from .terminal import Terminal, shell, shown

FROM, TO = "2.6.2", "2.7.2"
_PAGE = README.parent / "docs/guides/helm-chart.md"
_PLACEHOLDERS = {"openbao/openbao": "CHART", "values.yaml": "VALUES"}
_CTRL_C, _INTERRUPTED, _PAUSED = "\x03", 130, 7


class _Reader:
    """A user who follows the page, and whose `bao` CLI has the root token."""

    def __init__(self, ctx: Context, directory: Path, strategy: str) -> None:
        self.ctx, self.directory = ctx, directory
        root_tokens: list[str] = []
        self.cluster = installed(
            ctx, FROM, TO, release="prod", shamir=True, update_strategy=strategy, keep_root_token=root_tokens.append
        )
        images.extract_bao(FROM, directory / "bao")
        leader = self.cluster.node(self.cluster.leader_ordinal())
        self.login = {"BAO_ADDR": f"http://{leader.address}:{leader.port}", "BAO_TOKEN": root_tokens[0]}
        _, environment = shell(ctx)
        self.environment = {**environment, **self.login, "PATH": f"{directory}:{environment['PATH']}"}
        self.environment["SNAPSHOTS"] = str(directory)

    def check_root_token_is_refused(self) -> None:
        """Check that the page needs its token file."""
        flags = ("--to", TO, "--allow-plain-http")
        run = Baoctl(self.ctx, "preflight", *ON, *flags, output="json", environment=self.login).finish(expect=3)
        check(verdicts(run, "auth.not-root") == {"fail"}, "preflight accepts the root token")

    def run(self, line: str, interrupt_at: str | None = None) -> None:
        """Run a command and confirm its plan. If `interrupt_at` is given, press Ctrl-C when that text appears."""
        self.ctx.say(f"  $ {line}")
        terminal = Terminal(line, self.directory, self.environment)
        if terminal.until("[y/N]"):
            terminal.press("y\n")
        if interrupt_at:
            shown(terminal, interrupt_at)
            terminal.press(_CTRL_C)
        code = terminal.ended()
        with open(self.ctx.workdir / "terminal.txt", "a") as transcript:
            transcript.write(f"$ {line}\n{terminal.seen}\n[{code}]\n")
        check(code == (_INTERRUPTED if interrupt_at else 0), f"`{line}` exits {code}: {terminal.seen[-2000:]}")

    def run_helm(self, line: str) -> None:
        """Run a `helm upgrade` with the chart under test instead of the published one."""
        self.ctx.say(f"  $ {line}")
        words = [_PLACEHOLDERS.get(word, word) for word in shlex.split(line)[1:]]
        cluster, edit = self.cluster, _PAGE.read_text().split("```yaml")[1].split("```")[0]
        cluster.values = chart_release.run_printed(
            self.ctx.stack, cluster.api, cluster.values, words, self.directory, edit
        )


def follow_page(ctx: Context, strategy: str = "OnDelete", is_interrupted: bool = False) -> Entry:
    """The page's commands, in their order, upgrade every pod and lose no write."""
    policy, create_token = documented("bao token create", "reference/authentication").splitlines()
    preflight, helm, upgrade, status, *_ = commands(_PAGE)
    pause = documented("baoctl pause", "guides/helm-chart").strip()
    # The scenario's own directory is kept, and must not contain a token.
    with tempfile.TemporaryDirectory() as scratch:
        reader = _Reader(ctx, Path(scratch), strategy)
        cluster, pods = reader.cluster, pod_uids(reader.cluster)
        reader.check_root_token_is_refused()
        for line in (policy, create_token, preflight):
            reader.run(line)
        with served(ctx, cluster, TO) as beside, KeyHolder(cluster, after=3):
            if strategy == "RollingUpdate":
                reader.run(pause)
            reader.run_helm(helm)
            check(pod_uids(cluster) == pods, "Helm replaced a pod")
            if is_interrupted:
                reader.run(upgrade, interrupt_at="exec -it")
            reader.run(upgrade)
            reader.run(status)
        (snapshot,) = Path(scratch).glob("*.snap")
        for name in ("baoctl.token", snapshot.name):
            check(stat.S_IMODE(Path(scratch, name).stat().st_mode) == 0o600, f"other users can read {name}")
    if strategy == "RollingUpdate":
        check_strategy_restored(cluster)
    renewed(pods, cluster)
    check_secret(cluster)
    return entry(FROM, TO, [], beside, exit_code=0)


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
    Scenario("first-upgrade", Stage.PACKAGED, "the manual's commands for a chart cluster", follow_page),
    Scenario(
        "first-upgrade-held",
        Stage.REAL,
        "a first upgrade with RollingUpdate, interrupted and repeated",
        partial(follow_page, strategy="RollingUpdate", is_interrupted=True),
    ),
]
