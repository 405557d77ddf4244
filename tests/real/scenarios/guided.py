"""`baoctl upgrade` without a subcommand. The user supplies only answers, tokens, keys and edits to the values."""

import json
import re
import shlex
import tempfile
import textwrap
from functools import partial
from pathlib import Path
from typing import Any

from fixture import chart_release
from fixture.chart import ChartCluster
from fixture.cluster import OpenBaoCluster
from fixture.key_holder import KeyHolder
from fixture.waiting import until
from stack import helm, images
from stack.scenarios_run import Context

from .base import ON, Baoctl, Scenario, Stage, built, check, entry, image_of, watched
from .chart import served
from .chart_case import Entry, check_secret, installed
from .chart_rolling_update import check_strategy_restored
from .dialogue import CTRL_C, Dialogue, commands
from .locked import locked
from .rest import pod_uids
from .restarted import renewed
from .terminal import shell

FROM, TO = "2.6.2", "2.7.2"
_USAGE, _REFUSED, _PAUSED, _DECLINED, _INTERRUPTED, _TERMINATED = 2, 3, 7, 8, 130, 143
_PLAN_ROWS = 40
_AUDIT_LOG = "/openbao/data/audit.log"
_AUDIT = f'audit "file" "log" {{ options {{ file_path = "{_AUDIT_LOG}" }} }}\n'
_ROOT_MAY = ("auth/token/lookup-self", "sys/policies/acl/baoctl-", "auth/token/create")
_CONFIRMATION = f"[type {TO} to accept]"
_UPGRADE_ANSWERS = {"Accept the downtime?": "y"}


def temporary_objects(cluster: OpenBaoCluster) -> list[str]:
    """Return the policies and tokens that baoctl has created and not removed."""
    names = list(cluster.admin("GET", "sys/policies/acl?list=true").data["keys"])
    for accessor in cluster.admin("GET", "auth/token/accessors?list=true").data["keys"]:
        names.append(cluster.admin("POST", "auth/token/lookup-accessor", {"accessor": accessor}).data["display_name"])
    return [it for it in names if "baoctl-" in it]


class _User:
    """The owner of a chart cluster. Their kubeconfig's namespace is not the cluster's."""

    def __init__(self, ctx: Context, version: str = FROM, **values: Any) -> None:
        root_tokens: list[str] = []
        self.cluster: ChartCluster = installed(
            ctx, version, TO, release="openbao", keep_root_token=root_tokens.append, **values
        )
        self.ctx, self.root = ctx, root_tokens[0]
        # The scenario's directory can be in a Git work tree, which changes the default snapshot file.
        self._scratch = tempfile.TemporaryDirectory()
        self.folder, self.environment = Path(self._scratch.name), shell(ctx)[1]

    def start(self, line: str = "baoctl upgrade", **variables: str) -> Dialogue:
        return Dialogue(self.ctx, self.folder, {**self.environment, **variables}, line)

    def start_answered(self) -> Dialogue:
        """Start the upgrade of one server, with every answer given in advance."""
        flags = f"--to {TO} --allow-downtime --snapshot prod.snap"
        dialogue = self.start(f"baoctl upgrade -n vault {flags}", BAO_TOKEN=self.root)
        dialogue.answer("Create a temporary token?", "y")
        return dialogue

    def finish(self, dialogue: Dialogue, expect: int = 0) -> str:
        return dialogue.finish(expect, (self.root, *self.cluster.secrets()))

    def root_requests(self) -> list[str]:
        """Return the paths for which any server has received the root token."""
        pods = (("-n", self.cluster.namespace, it.name) for it in self.cluster.nodes())
        logs = (self.ctx.stack.kubectl("exec", *it, "--", "cat", _AUDIT_LOG, check=False).stdout for it in pods)
        entries = [json.loads(line) for log in logs for line in log.splitlines()]
        requests = [it for it in entries if it["type"] == "request" and it["auth"].get("policies") == ["root"]]
        return [it["request"]["path"] for it in sorted(requests, key=lambda it: it["time"])]

    def run_pipeline(self, output: str) -> None:
        """Run the printed commands without a terminal. They find nothing left to do."""
        printed = commands(output.split("in a pipeline")[1])
        check(printed, f"no command for a pipeline is printed: {output}")
        last = printed[-1]
        check("--unattended" in last and not {"--to", "--wait-for-unseal"} & set(last), f"{last} cannot stay in a job")
        for command in printed:
            words = [it.replace("SNAPSHOTS", str(self.folder)) for it in command[1:]]
            Baoctl(self.ctx, *words, environment={"BAO_TOKEN": self.cluster.token()}).finish()

    def check_ordinary_work(self) -> None:
        """Check the result, and that it survives the next `helm upgrade` and a restart of every pod."""
        cluster = self.cluster
        check(not (left := temporary_objects(self.cluster)), f"these remain in OpenBao: {left}")
        check(any(it.stat().st_size for it in self.folder.glob("*.snap")), "no snapshot was saved")
        cluster.helm_upgrade()
        for ordinal in reversed(range(cluster.values.replicas)):
            self.restart(ordinal)
        check(set(cluster.versions().values()) == {TO}, f"the servers run {cluster.versions()}")
        check_secret(cluster)

    def restart(self, ordinal: int) -> None:
        uid = self.cluster.delete_pod(ordinal)
        until(lambda: uid not in pod_uids(self.cluster).values(), 90, "the pod is deleted")
        self.cluster.wait()


def default_install(ctx: Context) -> Entry:
    """One server with file storage, a Shamir seal and no TLS is migrated and upgraded."""
    user = _User(ctx, standalone=True, replicas=1, shamir=True)
    with KeyHolder(user.cluster, after=2):
        dialogue = user.start(TEST_COLUMNS="80")
        dialogue.answer("Upgrade to:", TO)
        dialogue.answer_when_asked({"Migrate to Raft?": "y", "Token for": user.root})
        dialogue.answer_when_asked(_UPGRADE_ANSWERS)
        dialogue.apply_values(user.cluster)
        dialogue.answer("[y/N]", "y")
        check(not dialogue.unasked, f"the migration started before these questions: {list(dialogue.unasked)}")
        dialogue.apply_values(user.cluster)
        dialogue.answer(_CONFIRMATION, TO)
        user.run_pipeline(user.finish(dialogue))
        user.check_ordinary_work()
    return entry(FROM, TO, replicas=1, exit_code=0, questions=dialogue.questions)


def shamir(ctx: Context) -> Entry:
    """Three servers with the chart's defaults need three answers, and the root token only creates a token."""
    user = _User(ctx, shamir=True, extra_config=_AUDIT)
    cluster, earlier = user.cluster, len(user.root_requests())
    with KeyHolder(cluster, after=2):
        with served(ctx, cluster, TO) as beside:
            dialogue = user.start()
            dialogue.answer("Upgrade to:", TO)
            dialogue.answer("Token for", user.root)
            dialogue.read_to("trial: a throwaway")
            dialogue.apply_values(cluster)
            plan = dialogue.answer(_CONFIRMATION, TO).split("Your values are applied.")[1]
            output = user.finish(dialogue)
        rows = len(plan.splitlines())
        check(rows <= _PLAN_ROWS, f"the plan has {rows} rows")
        paths = user.root_requests()[earlier:]
        check(paths and all(it.startswith(_ROOT_MAY) for it in paths), f"the root token was used for {paths}")
        user.run_pipeline(output)
        user.check_ordinary_work()
    return entry(FROM, TO, [], beside, exit_code=0, questions=dialogue.questions, plan_rows=rows)


def rolling_update(ctx: Context) -> Entry:
    """With TLS and RollingUpdate, the command is interrupted while it waits for Helm, and repeated."""
    user = _User(ctx, tls=True, update_strategy="RollingUpdate", http_readiness=True)
    cluster, pods = user.cluster, pod_uids(user.cluster)
    (Path(user.environment["HOME"]) / ".vault-token").write_text(user.root)

    def begin(line: str) -> Dialogue:
        dialogue = user.start(line, TEST_COLUMNS="120")
        dialogue.answer("Upgrade to:", TO)
        dialogue.answer("Send it to", "y")
        dialogue.answer("Create a temporary token?", "y")
        return dialogue

    def interrupt() -> list[list[str]]:
        dialogue = begin("baoctl upgrade")
        dialogue.answer("waiting until your values are applied", CTRL_C)
        printed = commands(user.finish(dialogue, _INTERRUPTED))
        check(not (left := temporary_objects(user.cluster)), f"these remain in OpenBao: {left}")
        return printed

    try:
        with served(ctx, cluster, TO) as beside:
            _, end_pause = interrupt()
            Baoctl(ctx, *end_pause[1:]).finish()
            check_strategy_restored(cluster)
            again, _ = interrupt()
            dialogue = begin(shlex.join(again))
            dialogue.apply_values(cluster)
            dialogue.read_to(_CONFIRMATION)
            check(pod_uids(cluster) == pods, "Kubernetes replaced a pod before the confirmation")
            dialogue.press(TO + "\r")
            output = user.finish(dialogue)
    finally:
        (Path(user.environment["HOME"]) / ".vault-token").unlink()
    user.run_pipeline(output)
    check_strategy_restored(cluster)
    user.check_ordinary_work()
    return entry(FROM, TO, [], beside, exit_code=0)


def operator(ctx: Context) -> Entry:
    """The operator's admission policy denies the user's writes, so impersonation is a question."""
    cluster, _ = built(ctx, FROM, TO)
    folder, environment = shell(ctx)
    with locked(cluster, "before0.4"), watched(ctx, cluster, TO) as beside:
        dialogue = Dialogue(ctx, folder, environment)
        dialogue.answer("Upgrade to:", TO)
        dialogue.answer("Impersonate the operator?", "y")
        dialogue.answer(_CONFIRMATION, TO)
        (command,) = commands(dialogue.finish(0, tuple(cluster.secrets())).split("in a pipeline")[1])
        Baoctl(ctx, *(it.replace("SNAPSHOTS", str(folder)) for it in command[1:])).finish()
    return entry(FROM, TO, [], beside, exit_code=0, questions=dialogue.questions)


def stopped(ctx: Context) -> Entry:
    """The user stops at each question, mistypes a token and a tag, and interrupts the run while a server is sealed."""
    user = _User(ctx, replicas=1, shamir=True)
    cluster = user.cluster
    (user.folder / "prod.snap").write_text("an older snapshot")
    answers = [
        ("Upgrade to:", TO),
        ("Token for", user.root),
        ("Accept the downtime?", "y"),
    ]

    def answered(given: list[tuple[str, str]], line: str = "baoctl upgrade") -> Dialogue:
        dialogue = user.start(line)
        for question, keys in given:
            dialogue.answer(question, keys)
        return dialogue

    for count, (question, _) in enumerate(answers):
        user.finish(answered([*answers[:count], (question, CTRL_C)]), _INTERRUPTED)
    user.finish(answered([*answers[:2], ("Accept the downtime?", "")]), _DECLINED)
    dialogue = answered(answers[:1], "timeout --foreground --preserve-status 15 baoctl upgrade")
    dialogue.read_to("Token for")
    user.finish(dialogue, _TERMINATED)
    # A cluster that only the search has found gets no token before the user has seen its name.
    user.finish(answered([("Continue with vault/prod?", "n")], f"baoctl upgrade --to {TO}"), _DECLINED)
    check(not (left := temporary_objects(user.cluster)), f"these remain in OpenBao: {left}")

    dialogue = answered([*answers[:1], ("Token for", "s.mistyped")])
    dialogue.read_to("needs another token")
    for question, keys in answers[1:]:
        dialogue.answer(question, keys)
    dialogue.read_to("waiting until your values are applied")
    image = cluster.values.image.rpartition(":")[0]
    cluster.helm_upgrade(f"{image}:2.7.22")
    dialogue.read_to("2.7.22, which is not")
    cluster.helm_upgrade(f"{image}:{TO}")
    dialogue.answer(_CONFIRMATION, TO)
    dialogue.answer("bao operator unseal", CTRL_C)
    output = user.finish(dialogue, _INTERRUPTED)

    # On the same machine, the guide would remove the first token itself.
    dialogue = user.start(shlex.join(commands(output, "baoctl")[-1]), XDG_STATE_HOME=str(ctx.workdir / "elsewhere"))
    dialogue.read_to("waiting for a leader")
    with KeyHolder(cluster):
        dialogue.answer("Token for", user.root)
        dialogue.answer("[y/N]", "y")
        user.finish(dialogue)
    check(temporary_objects(user.cluster), "the sealed server revoked a token")
    _run_bao(user, commands(output, "bao"))
    until(lambda: not temporary_objects(user.cluster), 10, "the printed commands remove the first token")
    check((user.folder / "prod.snap").read_text() == "an older snapshot", "the older snapshot was replaced")
    check(set(cluster.versions().values()) == {TO}, f"the server runs {cluster.versions()}")
    check_secret(cluster)
    return entry(FROM, TO, replicas=1, exit_code=0)


def first_commands(ctx: Context) -> Entry:
    """A new user omits the namespace, and then runs the command with which each result ends."""
    user = _User(ctx, replicas=1, update_strategy="RollingUpdate")
    login = {"BAO_TOKEN": user.cluster.token()}

    def run(line: str, expect: int = 0) -> str:
        return user.finish(user.start(line, **login), expect)

    def last_command(line: str) -> str:
        return shlex.join(commands(run(line))[-1])

    for line in ("baoctl status", "baoctl upgrade rolling", "baoctl status prod"):
        error = run(line, _USAGE)
        check("namespace default has no" in error and "prod -n vault" in error, f"`{line}` says {error}")
    run("baoctl upgrade < /dev/null", _USAGE)
    check(TO in run(last_command("baoctl preflight -n vault")), f"{TO} is not listed")
    dialogue = user.start(last_command("baoctl status -n vault"))
    dialogue.answer("Upgrade to:", CTRL_C)
    user.finish(dialogue, _INTERRUPTED)
    # Nothing was applied, so this only ends the pause.
    run(last_command("baoctl pause -n vault"))
    check_strategy_restored(user.cluster)
    return entry(FROM, FROM, replicas=1, exit_code=0)


def lost_hold(ctx: Context) -> Entry:
    """A sync removes the hold while baoctl waits. The user then declines twice."""
    user = _User(ctx, replicas=1, update_strategy="RollingUpdate")
    cluster, pods = user.cluster, pod_uids(user.cluster)
    dialogue = user.start_answered()
    request = dialogue.read_to("waiting until your values are applied")
    cluster.patch("statefulsets", "prod", {"spec": {"updateStrategy": {"rollingUpdate": {"partition": 0}}}})
    dialogue.read_to("free to replace the pods")
    dialogue.read_to("is held")
    dialogue.apply_values(cluster, request)
    for attempt in (dialogue, None):
        dialogue = attempt or user.start_answered()
        dialogue.answer(_CONFIRMATION, "")
        output = user.finish(dialogue, _DECLINED)
        check("stays held" in output and "resume" not in output, f"the end is {output}")
    check(pod_uids(cluster) == pods, "Kubernetes replaced the pod")
    return entry(FROM, FROM, replicas=1, exit_code=_DECLINED)


def switched_context(ctx: Context) -> Entry:
    """While baoctl waits, the user selects another context, and recreates the StatefulSet without its pods."""
    user = _User(ctx, replicas=1)
    file = user.folder / "kubeconfig"
    config = json.loads(Path(user.environment["KUBECONFIG"]).read_text())
    own = config["current-context"]
    # Any use of this context fails, because its cluster is not defined.
    config["contexts"].append({"name": "other", "context": {"cluster": "other"}})
    file.write_text(json.dumps(config))
    flags = f"--to {TO} --allow-downtime --snapshot prod.snap"
    dialogue = user.start(f"baoctl upgrade -n vault {flags}", KUBECONFIG=str(file))
    dialogue.answer(f"(context {own}):", user.root)
    request = dialogue.read_to("waiting until your values are applied")
    check(all(own in it for it in commands(request)), f"a command lacks the context: {request}")
    file.write_text(json.dumps({**config, "current-context": "other"}))
    ctx.stack.kubectl("delete", "statefulset", "prod", "-n", "vault", "--cascade=orphan")
    dialogue.apply_values(user.cluster, request)
    dialogue.answer(_CONFIRMATION, TO)
    user.finish(dialogue)
    user.check_ordinary_work()
    return entry(FROM, TO, replicas=1, exit_code=0)


def patch_release(ctx: Context) -> Entry:
    """A reversible upgrade saves one snapshot without a question, and says what a pinned tag means."""
    user = _User(ctx, "2.7.1", replicas=1)
    dialogue = user.start(f"baoctl upgrade -n vault --to {TO} --allow-downtime", BAO_TOKEN=user.root)
    dialogue.answer("Create a temporary token?", "y")
    dialogue.read_to("no longer upgrade the server")
    dialogue.apply_values(user.cluster)
    dialogue.answer("[y/N]", "y")
    user.run_pipeline(user.finish(dialogue))
    check(len(saved := list(user.folder.glob("*.snap*"))) == 1, f"the snapshots are {saved}")
    return entry("2.7.1", TO, replicas=1, exit_code=0)


def pending_minor(ctx: Context) -> Entry:
    """Helm has applied a new minor version before baoctl ran. `status` leads to the guide."""
    user = _User(ctx, replicas=1)
    user.cluster.helm_upgrade(image_of(TO))
    status = user.finish(user.start("baoctl status -n vault"))
    check("pending-irreversible" in status, f"status does not warn: {status}")
    dialogue = user.start(shlex.join(commands(status, "baoctl")[0]))
    dialogue.answer_when_asked({"Token for": user.root, **_UPGRADE_ANSWERS})
    dialogue.answer(_CONFIRMATION, TO)
    user.finish(dialogue)
    user.check_ordinary_work()
    return entry(FROM, TO, replicas=1, exit_code=0)


def late_restart(ctx: Context) -> Entry:
    """The only server restarts with the new version at the last question. The early snapshot undoes that."""
    user = _User(ctx, replicas=1)
    cluster, old = user.cluster, user.cluster.values.image
    dialogue = user.start_answered()
    dialogue.apply_values(cluster)
    dialogue.read_to(_CONFIRMATION)
    user.restart(0)
    dialogue.press(TO + "\r")
    check("has restarted with" in user.finish(dialogue, _REFUSED), "the refusal does not name the restart")
    cluster.helm_upgrade(old)
    words = ("restore", *ON, user.folder / "prod.snap.early", "--reinitialize", "--yes")
    Baoctl(ctx, *words, output="json").finish()
    check(set(cluster.versions().values()) == {FROM}, f"the server runs {cluster.versions()}")
    check_secret(cluster)
    return entry(FROM, FROM, replicas=1, exit_code=_REFUSED)


def disturbed_migration(ctx: Context, is_held: bool) -> Entry:
    """A hold withholds the template that goes with the new storage, or the server restarts on the empty storage."""
    strategy = "RollingUpdate" if is_held else "OnDelete"
    user = _User(ctx, standalone=True, replicas=1, shamir=True, update_strategy=strategy, config_annotation=is_held)
    cluster, dialogue = user.cluster, user.start(f"baoctl upgrade vault/prod -n vault --to {TO}")
    answers = {"Migrate to Raft?": "y", "Token for": user.root, **_UPGRADE_ANSWERS}
    dialogue.answer_when_asked(answers)
    dialogue.apply_values(cluster)
    if is_held:
        (patch,) = commands(dialogue.read_to("waiting until the server"), "kubectl")
        ctx.stack.kubectl(*patch[1:])
    else:
        dialogue.answer("[y/N]", CTRL_C)
        (again,) = commands(user.finish(dialogue, _INTERRUPTED))
        uid = cluster.delete_pod(0)
        until(lambda: cluster.node(0).uid != uid, 60, "the pod is recreated")
        until(lambda: cluster.object("pods", "prod-0")["status"]["containerStatuses"][0]["restartCount"], 60, "a crash")
        dialogue = user.start(shlex.join(again))
        dialogue.answer_when_asked(answers)
    with KeyHolder(cluster):
        dialogue.answer("[y/N]", "y")
        dialogue.apply_values(cluster)
        dialogue.answer(_CONFIRMATION, TO)
        user.finish(dialogue)
        user.check_ordinary_work()
    return entry(FROM, TO, replicas=1, exit_code=0)


def umbrella(ctx: Context, dependency: str) -> Entry:
    """The user works in the parent chart's directory, and first runs Helm without the new values."""
    user = _User(ctx, replicas=1, dependency=dependency)
    cluster, state = user.cluster, user.folder
    user.folder = chart = chart_release.umbrella(ctx.stack, cluster.values)
    dialogue = user.start(f"baoctl upgrade -n vault --to {TO}", XDG_STATE_HOME=str(state))
    dialogue.answer_when_asked({"Token for": user.root, **_UPGRADE_ANSWERS})
    request = dialogue.read_to("waiting until your values are applied")
    (snippet,) = map(textwrap.dedent, re.findall(r"(?:^ +[\w-]+:\n)+ +tag: .*\n", request, re.M))
    check(snippet.startswith(f"{dependency}:"), f"the values are not below {dependency}: {snippet}")
    (command,) = commands(request, "helm upgrade")
    # Helm ignores --version for a directory.
    if "--version" in command:
        check(chart_release.UMBRELLA_VERSION in command, f"the version is not the parent's: {command}")
    words = [{"CHART": str(chart), "VALUES": "-"}.get(it, it) for it in command[1:]]
    helm.run(ctx.stack.kubeconfig, ctx.stack.workdir, *words, stdin="{}")
    dialogue.read_to("did not change the pod template")
    helm.run(ctx.stack.kubeconfig, ctx.stack.workdir, *words, stdin=snippet)
    dialogue.answer(_CONFIRMATION, TO)
    user.finish(dialogue)
    check(not (stray := list(chart.rglob("*.snap*"))), f"the chart contains {stray}")
    saved = list((state / "baoctl").rglob("*.snap"))
    check(saved and str(saved[0]) in dialogue.text, f"no snapshot in the state directory is printed: {saved}")
    check(set(cluster.versions().values()) == {TO}, f"the server runs {cluster.versions()}")
    check_secret(cluster)
    return entry(FROM, TO, replicas=1, exit_code=0)


def pending_change(ctx: Context) -> Entry:
    """The template has a new variable and the same version. The user accepts the menu's first entry."""
    user = _User(ctx, replicas=1)
    cluster, pods = user.cluster, pod_uids(user.cluster)
    cluster.helm_upgrade(environment=(("TZ", "UTC"),))
    dialogue = user.start("baoctl upgrade -n vault")
    # The entry of each version says whether it is reversible.
    menu = dialogue.answer("reversible,", "")
    check("pending change" in menu, f"the pending change does not precede the versions: {menu}")
    dialogue.answer_when_asked({"Token for": user.root, **_UPGRADE_ANSWERS})
    dialogue.answer("[y/N]", "y")
    user.finish(dialogue)
    renewed(pods, cluster)
    check(set(cluster.versions().values()) == {FROM}, f"the server runs {cluster.versions()}")
    return entry(FROM, FROM, replicas=1, exit_code=0)


def paused(ctx: Context) -> Entry:
    """Another process runs `pause` while the guide waits for the values."""
    user = _User(ctx, replicas=1)
    pods, dialogue = pod_uids(user.cluster), user.start_answered()
    dialogue.read_to("waiting until your values are applied")
    Baoctl(ctx, "pause", *ON, "--reason", "change freeze", output="json").finish()
    dialogue.limit(30)
    user.finish(dialogue, _PAUSED)
    check(not (left := temporary_objects(user.cluster)), f"these remain in OpenBao: {left}")
    check(pod_uids(user.cluster) == pods, "the pod was replaced")
    return entry(FROM, FROM, replicas=1, exit_code=_PAUSED)


def _run_bao(user: _User, printed: list[list[str]]) -> None:
    server = user.cluster.node(0)
    images.extract_bao(TO, user.ctx.workdir / "bin" / "bao")
    login = {"BAO_ADDR": f"http://{server.address}:{server.port}", "BAO_TOKEN": user.root}
    for command in printed:
        user.finish(user.start(shlex.join(command), **login))
    (user.ctx.workdir / "bin" / "bao").unlink()


SCENARIOS = [
    *(
        Scenario(
            name,
            Stage.UMBRELLA,
            f"the guide with the dependency {key}",
            partial(umbrella, dependency=key),
            needs_chart=True,
        )
        for name, key in (("chart-umbrella", "openbao"), ("chart-umbrella-alias", "secrets"))
    ),
    Scenario("guided-pending-change", Stage.PATHS, "the guide offers a pending change first", pending_change),
    Scenario("guided-pending-minor", Stage.PATHS, "`status` leads to the guide", pending_minor),
    Scenario("guided-paused", Stage.PATHS, "`pause` stops a guide that waits for the values", paused),
    Scenario("guided-default", Stage.REAL, "one command migrates and upgrades a default install", default_install),
    Scenario("guided-patch", Stage.REAL, "a patch release also gets a snapshot", patch_release),
    Scenario("guided-shamir", Stage.CI, "one command upgrades three Shamir servers", shamir),
    Scenario("guided-rolling-update", Stage.REAL, "the guide with RollingUpdate and TLS, interrupted", rolling_update),
    Scenario("guided-operator", Stage.REAL, "the guide on an operator cluster with the admission lock", operator),
    Scenario("guided-stopped", Stage.REAL, "the guide is stopped at each question, and continued", stopped),
    Scenario("guided-first-commands", Stage.REAL, "each first command leads to the next", first_commands),
    Scenario("guided-lost-hold", Stage.REAL, "the hold is removed while the guide waits", lost_hold),
    Scenario("guided-switched-context", Stage.REAL, "the context changes while the guide waits", switched_context),
    Scenario("guided-late-restart", Stage.REAL, "the only server restarts at the last question", late_restart),
    Scenario(
        "guided-held-migration", Stage.REAL, "a migration under a hold", partial(disturbed_migration, is_held=True)
    ),
    Scenario(
        "guided-late-migration", Stage.REAL, "a restart precedes the copy", partial(disturbed_migration, is_held=False)
    ),
]
