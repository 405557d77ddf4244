"""Records the terminal output that the manual shows, and runs its recipe for a snapshot in an S3 bucket."""

import contextlib
import secrets
import shlex
import shutil
import socket
import subprocess
import tempfile
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

from fixture import chart_release
from fixture.waiting import until
from stack.errors import NotAvailable
from stack.scenarios_run import Context

from . import readme
from .base import Scenario, Stage, check, entry, image_of
from .chart_case import Entry, check_secret, installed
from .dialogue import Dialogue, commands
from .drill_case import diagnosed
from .recorder import Recorder
from .repair_case import Case
from .terminal import shell
from .trial_case import audit_file

FROM, TO = "2.6.2", "2.7.2"
_REFUSED, _HALTED = 3, 5
_SNAPSHOTS = readme.README.parent / "docs/guides/snapshots.md"


def recordings(ctx: Context) -> Entry:
    """A failed trial, an incident with its repair, the guided upgrade, and a halt."""
    root: list[str] = []
    settings = {"tls": True, "retry_join": (0, 1), "http_readiness": True}
    cluster = installed(ctx, FROM, TO, release="openbao", keep_root_token=root.append, **settings)
    case = Case(ctx, cluster)
    with tempfile.TemporaryDirectory() as folder:
        recorder = Recorder(ctx, Path(folder), shell(ctx)[1])

        values = replace(cluster.values, extra_config=audit_file("log", "/var/log/openbao/audit.log"))
        Path(folder, "rendered.yaml").write_text(chart_release.rendered(ctx.stack, values))
        shown = recorder.show("trial", "baoctl preflight -n vault -f rendered.yaml --trial", cluster.token(), _REFUSED)
        check("permission denied" in shown, f"the trial does not show the server's error: {shown}")

        case.corrupt(max({1, 2} - {cluster.leader_ordinal()}))
        diagnosed(case, "corrupt-data")
        repair = commands(recorder.show("status", "baoctl status -n vault", case.token), "baoctl repair")[0]
        with recorder.record("repair", shlex.join(repair), case.token) as dialogue:
            dialogue.answer("[y/N] ", "y")
        cluster.wait()

        with recorder.record("upgrade", "baoctl upgrade") as dialogue:
            dialogue.answer("Upgrade to:", TO)
            dialogue.answer("Token for", root[0])
            dialogue.apply_values(cluster)
            dialogue.answer(f"[type {TO} to accept] ", TO)
        check(root[0] not in dialogue.seen, "the root token appeared on the terminal")
        check(set(cluster.versions().values()) == {TO}, f"the servers run {cluster.versions()}")

        failing = {"name": "fetch-plugins", "image": image_of(TO), "command": ["ls", "/plugins"]}
        cluster.helm_upgrade(init_containers=(failing,))
        shown = recorder.show("halt", "baoctl upgrade rolling -n vault --yes --quiet", cluster.token(), _HALTED)
        check("CrashLoop" in shown, f"the halt has another reason: {shown}")
    check_secret(cluster)
    return entry(FROM, TO, exit_code=_HALTED)


@contextlib.contextmanager
def _s3_server(folder: Path, environment: dict[str, str]) -> Iterator[dict[str, str]]:
    """Run MinIO on the loopback interface, and yield the environment in which the AWS CLI uses it."""
    with socket.create_server(("127.0.0.1", 0)) as probe:
        address = probe.getsockname()

    def is_listening() -> bool:
        with socket.socket() as client:
            return client.connect_ex(address) == 0

    password = secrets.token_hex(16)
    settings = {"MINIO_ROOT_USER": "backup", "MINIO_ROOT_PASSWORD": password}
    settings |= {"MINIO_UPDATE": "off", "MINIO_BROWSER": "off"}
    command = ["minio", "server", "--quiet", "--address", f"127.0.0.1:{address[1]}", str(folder)]
    with subprocess.Popen(command, env={**environment, **settings}, stdout=subprocess.DEVNULL) as server:
        try:
            until(is_listening, 60, "MinIO listens")
            yield {
                **environment,
                "AWS_ENDPOINT_URL": f"http://127.0.0.1:{address[1]}",
                "AWS_ACCESS_KEY_ID": "backup",
                "AWS_SECRET_ACCESS_KEY": password,
                "AWS_REGION": "us-east-1",
                "AWS_EC2_METADATA_DISABLED": "true",
                "AWS_PAGER": "",
            }
        finally:
            server.kill()


def restore_from_s3(ctx: Context) -> Entry:
    """The page's commands list a bucket, and restore the older of its two snapshots."""
    if not (shutil.which("aws") and shutil.which("minio")):
        raise NotAvailable("aws and minio must be on PATH; .ci/full manual installs them")
    case = Case(ctx, installed(ctx, FROM, tls=True, retry_join=(0, 1), http_readiness=True))
    section = _SNAPSHOTS.read_text().split("## Restore from an S3 bucket")[1].split("\n## ")[0]
    listing, *steps = readme.console_lines(section)
    with tempfile.TemporaryDirectory() as scratch, _s3_server(Path(scratch, "s3"), shell(ctx)[1]) as environment:

        def aws(*words: object) -> None:
            subprocess.run(["aws", "s3", *map(str, words)], env=environment, stdout=subprocess.DEVNULL, check=True)

        def run(line: str, fails: bool = False) -> str:
            # Each failure becomes exit code 1.
            line = f"{line} || (exit 1)"
            dialogue = Dialogue(ctx, Path(scratch), {**environment, "BAO_TOKEN": case.token}, line)
            if dialogue.until("[y/N]"):
                dialogue.press("y\r")
            return dialogue.finish(int(fails), (case.token,))

        bucket = shlex.split(listing)[3]
        aws("mb", bucket.rstrip("/"))
        for day, text in (("01", "the wanted secret"), ("02", "written by mistake")):
            case.store(text)
            aws("cp", case.save(f"{day}.snap"), f"{bucket}vault/prod/2026-12-{day}T03-00-00Z.snap")
        key = next(word for word in run(listing).split() if "2026-12-01T" in word)
        # An upgrade leaves a snapshot in the same directory.
        earlier = Path(shutil.copy(ctx.workdir / "02.snap", Path(scratch, "prod.snap")))
        for line in steps:
            run(line.replace("KEY", "mistyped.snap"), fails=True)
        for line in steps:
            run(line.replace("KEY", key))
        check(earlier.read_bytes() == (ctx.workdir / "02.snap").read_bytes(), "another snapshot was overwritten")
    case.check_whole("the wanted secret")
    return entry(FROM, FROM, exit_code=0)


SCENARIOS = [
    Scenario("manual-recordings", Stage.MANUAL, "the commands whose output the manual shows", recordings, nodes=3),
    Scenario("manual-s3", Stage.MANUAL, "the manual's recipe for a snapshot in an S3 bucket", restore_from_s3),
]
