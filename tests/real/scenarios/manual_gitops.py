"""A user of baoctl's chart follows the manual, with one server that has a Shamir seal."""

import json
import re
import shutil
import tempfile
import time
from pathlib import Path

from fixture.waiting import until
from stack import baoctl_image, helm
from stack.errors import NotAvailable
from stack.paths import REPOSITORY
from stack.scenarios_run import Context

from .base import Scenario, Stage, check, entry, image_of
from .chart_case import FROM, TO, Entry, check_secret
from .dialogue import Dialogue
from .everyday import check_applied
from .gitops import POLICIES, Release, documented, is_denied
from .recorder import Recorder

_NEXT_MINOR = "2.7.2"
_PAUSED = 7


class _User:
    """Has the root token and the unseal keys, and works in a directory of their own."""

    def __init__(self, ctx: Context, folder: Path) -> None:
        root: list[str] = []
        self.ctx, self.folder = ctx, folder
        self.release = Release(ctx, replicas=1, shamir=True, keep_root_token=root.append)
        self.cluster, self.root = self.release.cluster, root[0]
        self.environment = {**self.release.environment, "HOME": str(folder)}

    def terminal(self, lines: str) -> Dialogue:
        return Dialogue(self.ctx, self.folder, self.environment, lines.strip())

    def with_bao(self, lines: str) -> Dialogue:
        """Log in as the manual says, and then run these lines in the same shell."""
        connect = documented("bao login", "reference/authentication")
        dialogue = self.terminal(f"set -e\n{connect}trap 'kill $! || true; rm ~/.vault-token' EXIT\n{lines}")
        dialogue.read_to("will be hidden")
        # The port-forward starts while the user types.
        time.sleep(3)
        dialogue.press(f"{self.root}\r")
        return dialogue

    def unseal(self, text: str) -> None:
        """Run the unseal command in this output once for each key."""
        (command, *_) = re.findall(r"kubectl .*exec -it .*bao operator unseal.*", text)
        for key in self.cluster.keys:
            prompt = self.terminal(command)
            prompt.read_to("will be hidden")
            # `bao` turns the echo off only after it has printed the prompt.
            time.sleep(0.5)
            prompt.press(f"{key}\r")
            prompt.finish(0, (key,))

    def upgrade(self, dialogue: Dialogue, confirmation: tuple[str, str] = ("[y/N]", "y")) -> None:
        answers = {"Token for": self.root, "Accept the downtime?": "y"}
        dialogue.answer_when_asked(answers)
        dialogue.answer(*confirmation)
        self.unseal(dialogue.read_to("bao operator unseal") + dialogue.read_to("\n"))

    def restore(self, block: str, snapshot: Path) -> None:
        token = documented("baoctl-repair", "guides/repair")
        lines = block.replace("prod.snap", snapshot.name)
        dialogue = self.with_bao(token + lines)
        dialogue.answer("[y/N]", "y")
        self.unseal(dialogue.read_to("bao operator unseal") + dialogue.read_to("\n"))
        dialogue.finish()

    def last_snapshot(self) -> Path:
        return max(self.folder.glob("*.snap"), key=lambda it: it.stat().st_mtime)

    def check_green(self) -> None:
        self.release.tick()
        check_applied(self.cluster)


def _patch(user: _User) -> None:
    user.cluster.helm_upgrade(image_of(TO))
    user.release.tick(3)
    trial = user.terminal(documented("--trial", "guides/manual-unsealing").strip())
    trial.answer("Token for", user.root)
    trial.finish(0, (user.root,))
    recorder = Recorder(user.ctx, user.folder, user.environment)
    shown = recorder.show("red", documented("baoctl status").strip(), "")
    with recorder.record("keys", re.findall(r"baoctl upgrade vault/prod.*", shown)[0]) as dialogue:
        user.upgrade(dialogue)
    check(user.root not in dialogue.seen, "the root token appeared on the terminal")
    user.check_green()
    check(not user.release.saved(), "the claim has a snapshot")


def _undo_mistake(user: _User) -> None:
    release, cluster = user.release, user.cluster
    good = cluster.values
    cluster.helm_upgrade(extra_config='log_level = "debug"')
    release.tick(3)
    release.status("baoctl upgrade vault/prod", lacks="upgrade rolling")
    cluster.helm_upgrade(extra_config='log_level = "verbose"')
    check("baoctl upgrade" not in release.tick(3).splitlines()[-1], "the key holders are called for a mistake")
    cluster.helm_upgrade(extra_config="", listeners='listener "tcp" {\ntls_disabled = 1\naddress = "[::]:8200"\n}')
    release.tick(10, says="turns TLS on")
    release.kubectl("delete", "jobs", "-l", "app.kubernetes.io/name=baoctl", "--cascade=foreground")
    cluster.helm_upgrade(listeners=good.listeners)
    user.check_green()
    cluster.helm_upgrade(log_format="text")
    release.kubectl("delete", "pod", "prod-0")
    until(lambda: "CrashLoopBackOff" in str(cluster.object("pods", "prod-0")["status"]), 120, "prod-0 crashes")
    cluster.helm_upgrade(log_format="")
    release.tick(6, restarts=1)
    user.unseal(release.status("bao operator unseal"))
    user.check_green()


def _undo_patch(user: _User) -> None:
    user.cluster.helm_upgrade(image_of(FROM))
    user.release.tick(3)
    dialogue = user.terminal(documented("no-downgrade", "guides/runbook"))
    user.upgrade(dialogue)
    dialogue.finish()
    user.check_green()


def _restore(user: _User) -> None:
    snapshot = user.last_snapshot()
    user.release.paste(documented("baoctl pause"))
    user.cluster.admin("DELETE", "kv/metadata/before-upgrade")
    user.restore(documented("prod.snap -n vault\n", "guides/repair"), snapshot)
    user.release.tick(_PAUSED)
    user.release.paste(documented("baoctl resume"))
    user.check_green()


def _undo_minor_version(user: _User) -> None:
    release, cluster = user.release, user.cluster
    release.install(maxVersion="2.7")
    time.sleep(3)
    cluster.helm_upgrade(image_of(_NEXT_MINOR))
    dialogue = user.terminal(release.tick(3).splitlines()[-1])
    user.upgrade(dialogue, (f"[type {_NEXT_MINOR} to accept] ", _NEXT_MINOR))
    dialogue.finish()
    user.check_green()
    snapshot = user.last_snapshot()
    release.paste(documented("baoctl pause"))
    cluster.helm_upgrade(image_of(FROM))
    release.install(maxVersion="2.6")
    release.tick(_PAUSED)
    release.status("restore a snapshot from before the upgrade")
    plan = release.paste(f"baoctl restore prod {snapshot} -n vault --reinitialize --dry-run")
    check("Save a snapshot from prod-0" in plan, f"the plan has no backup: {plan}")
    user.restore(documented("baoctl resume", "guides/repair"), snapshot)
    user.check_green()


def unsealing(ctx: Context) -> Entry:
    """The set-up, a patch release with the keys, each way to undo a commit, and the uninstallation."""
    # The scenario's own directory is kept, and must not contain a token.
    with tempfile.TemporaryDirectory() as folder:
        user = _User(ctx, Path(folder))
        with user.release as release:
            user.with_bao(documented("bao auth enable")).finish()
            release.tick()
            release.status("the last run succeeded")
            for step in (_patch, _undo_mistake, _undo_patch, _restore, _undo_minor_version):
                step(user)
        _uninstall(release)
    return entry(FROM, FROM, exit_code=0, replicas=1)


def _objects(release: Release) -> set[str]:
    kinds = "cronjobs,jobs,pods,pvc,leases,serviceaccounts,roles,rolebindings"
    names = release.kubectl("get", f"{kinds},{POLICIES}", "-o", "name").stdout.split()
    return {it for it in names if "baoctl" in it and "-status" not in it}


def _uninstall(release: Release) -> None:
    release.paste(documented("bao policy delete"))
    until(lambda: not _objects(release), 60, "nothing is left", every=2)
    check(
        "baoctl" not in release.paste("bao policy list; bao list auth/kubernetes/role || true").split(),
        "the login is left",
    )


def kustomize(ctx: Context) -> Entry:
    """Kustomize installs the chart, which applies a patch and denies 2.7. The user then uninstalls it."""
    if not shutil.which("kustomize"):
        raise NotAvailable("kustomize must be on PATH; .ci/full manual installs it")
    release = Release(ctx, replicas=1, tls=True)
    cluster = release.cluster
    (ctx.workdir / "bin/helm").symlink_to(helm.program())
    shutil.copytree(REPOSITORY / "examples/chart", ctx.workdir / "charts/baoctl")
    page = (REPOSITORY / "docs/guides/gitops.md").read_text()
    (manifest,) = re.findall(r"```yaml\n(helmCharts:.*?)```", page, re.DOTALL)
    manifest = re.sub(r"image: .*", f"image: {baoctl_image.REFERENCE}", manifest)
    (ctx.workdir / "kustomization.yaml").write_text(
        f"{manifest}      allowDowntime: true\n      schedule: {json.dumps(release.values['schedule'])}\n"
    )
    apply = documented("kustomize build")
    release.paste(apply)
    release.open_claim()
    release.create_login()
    cluster.helm_upgrade(image_of(TO))
    release.tick(restarts=1)
    check(is_denied(cluster, image_of(_NEXT_MINOR)), "the policy allows 2.7")
    release.paste(apply)
    # Argo CD prunes the objects that the chart does not mark.
    rendered = release.kubectl("get", "-f", "-", "-o", "json", input=release.paste(apply.partition("|")[0])).stdout
    pruned = [it for it in json.loads(rendered)["items"] if "Prune=false" not in str(it["metadata"])]
    release.kubectl("delete", "-f", "-", input=json.dumps({"apiVersion": "v1", "kind": "List", "items": pruned}))
    _uninstall(release)
    check_secret(cluster)
    return entry(FROM, TO, exit_code=0, replicas=1)


SCENARIOS = [
    Scenario("manual-unsealing", Stage.MANUAL, "the manual's routine for a Shamir server", unsealing, needs_chart=True),
    Scenario("manual-kustomize", Stage.MANUAL, "the manual's steps for Kustomize", kustomize, needs_chart=True),
]
