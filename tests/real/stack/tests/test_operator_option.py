"""The --operator option: checking the directory, building images, and selecting scenarios."""

import contextlib
import io
import json
import os
import tarfile
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from stack import images, main, operator, scenarios_run
from stack.errors import NotAvailable, StackError
from stack.operator import Operator

BINARIES = ("manager", "bao-init-config", "bao-wrapper", "bao-probe", "upgrade-executor", "backup-executor")


class OperatorOptionTest(unittest.TestCase):
    def setUp(self) -> None:
        stack = contextlib.ExitStack()
        self.addCleanup(stack.close)
        self.root = Path(stack.enter_context(tempfile.TemporaryDirectory())).resolve()
        stack.enter_context(mock.patch.dict(os.environ))
        self.stderr = stack.enter_context(contextlib.redirect_stderr(io.StringIO()))
        self.stdout = stack.enter_context(contextlib.redirect_stdout(io.StringIO()))

    def directory(self, name: str, version: str = "", group: str = "kubebao.org", schema: str = "") -> str:
        files = dict.fromkeys(BINARIES, "")
        if version:
            files["chart/Chart.yaml"] = f"appVersion: {version}\n"
            files[f"chart/crds/{group}_openbaoclusters.yaml"] = schema
        else:
            files["install.yaml"] = ""
        for file, text in files.items():
            (self.root / name / file).parent.mkdir(parents=True, exist_ok=True)
            (self.root / name / file).write_text(text)
        return str(self.root / name)

    def test_identifies_each_operator_by_its_directory(self) -> None:
        operator.prepare(
            [
                self.directory("a", "0.7.1"),
                self.directory("b", '"0.6.3"', "openbao.org"),
                self.directory("c", "0.7.0", schema="controllerState:"),
                self.directory("d"),
            ]
        )
        self.assertEqual(
            [(it.operator, it.group, it.image("init")) for it in operator.given()],
            [
                (Operator.RELEASE, "kubebao.org", "ghcr.io/kubebao/openbao-init:0.7.1"),
                (Operator.PREVIOUS, "openbao.org", "ghcr.io/kubebao/openbao-init:0.6.3"),
                (Operator.MAIN, "kubebao.org", "ghcr.io/kubebao/openbao-init:0.7.0"),
                (Operator.LEGACY, "openbao.org", "ghcr.io/dc-tec/openbao-init:0.0.0"),
            ],
        )

    def test_rejects_directories_that_it_cannot_use(self) -> None:
        incomplete = self.directory("incomplete", "0.7.1")
        Path(incomplete, "bao-probe").unlink()
        for directories, reason in (
            ([str(self.root / "missing")], "is not a directory"),
            ([str(self.root)], "has no chart"),
            ([incomplete], "is missing bao-probe$"),
            ([self.directory("old", "0.5.0")], "neither 0.6 nor 0.7"),
            ([self.directory("one", "0.7.0"), self.directory("two", "0.7.1")], "have operator 0.7"),
        ):
            with self.subTest(reason), self.assertRaisesRegex(StackError, reason):
                operator.prepare(directories)

    def test_an_image_has_its_binaries_entrypoint_and_user(self) -> None:
        operator.prepare([self.directory("release", "0.7.1")])
        stream = io.BytesIO()
        with mock.patch.object(images, "_base", return_value=[]):
            images.write(stream, "ghcr.io/kubebao/openbao-init:0.7.1", self.root, None)
        stream.seek(0)
        with tarfile.open(fileobj=stream) as archive:

            def blob(descriptor: dict) -> io.BufferedReader:
                return archive.extractfile("blobs/" + descriptor["digest"].replace(":", "/"))

            manifest = json.load(blob(json.load(archive.extractfile("index.json"))["manifests"][0]))
            config = json.load(blob(manifest["config"]))["config"]
            with tarfile.open(fileobj=blob(manifest["layers"][-1])) as layer:
                self.assertEqual(layer.getnames(), ["bao-init-config", "bao-wrapper", "bao-probe"])
        self.assertEqual((config["Entrypoint"], config["User"]), (["/bao-init-config"], "100:1000"))

    def test_the_option_selects_only_the_scenarios_of_its_operator(self) -> None:
        names = {it.name for it in scenarios_run.chosen([], False, operators=[Operator.PREVIOUS])}
        self.assertIn("previous-job-pause", names)
        self.assertFalse(names & {"job-pause", "chart-rolling"})

    def test_ci_needs_no_operator(self) -> None:
        self.assertEqual({it.operator for it in scenarios_run.chosen([], False)}, {None})

    def test_the_list_names_the_operator_of_a_scenario(self) -> None:
        self.assertEqual(main.main(["--list"]), 0)
        self.assertRegex(self.stdout.getvalue(), r"(?m)^job-pause .*requires --operator: 0.7")

    def test_a_scenario_is_skipped_without_its_own_operator(self) -> None:
        (scenario,) = scenarios_run.chosen(["operator-declared"], False)
        operator.prepare([self.directory("legacy")])
        with self.assertRaisesRegex(NotAvailable, "0.7 is required; pass --operator"):
            scenario.run(mock.Mock())

    def test_rejects_options_that_cannot_have_the_operators(self) -> None:
        for others in (["--kubeconfig=config"], ["--conformance"], ["--keep", "--operator=other"]):
            with self.subTest(others), self.assertRaises(SystemExit):
                main.main(["--operator", str(self.root), *others])
        self.assertEqual(self.stderr.getvalue().count("--operator cannot be"), 3)
