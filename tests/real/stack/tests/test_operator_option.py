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

SCENARIOS = {
    "operator-restore-slow-link",
    "distance-resume",
    "job-bluegreen",
    "job-pause",
    "job-pipeline-operator",
    "job-rolling-operator",
    "operator-status-rolling",
    "operator-status-bluegreen",
    "operator-take-over-printed",
    "operator-take-over-guided",
    "operator-first-token",
    "operator-first-trial",
    "operator-sync-no-login",
    "operator-sync-maintenance",
    "operator-sync-halt",
    "operator-reverted",
    "operator-repair",
    "operator-rolling-stuck",
    "operator-bluegreen-stuck",
    "operator-bluegreen-promoted",
    "operator-declared",
    "operator-restore",
    "operator-old-standby",
    "history-operator",
    "operator-downgrade",
    "operator-doubts-audit",
    "operator-doubts-rolling",
    "operator-doubts-bluegreen",
}


class OperatorOptionTest(unittest.TestCase):
    def setUp(self) -> None:
        stack = contextlib.ExitStack()
        self.addCleanup(stack.close)
        self.root = Path(stack.enter_context(tempfile.TemporaryDirectory())).resolve()
        stack.enter_context(mock.patch.dict(os.environ))
        self.stderr = stack.enter_context(contextlib.redirect_stderr(io.StringIO()))
        self.stdout = stack.enter_context(contextlib.redirect_stdout(io.StringIO()))
        for name in operator.FILES:
            (self.root / name).write_text(name)

    def test_accepts_a_complete_directory(self) -> None:
        operator.prepare(str(self.root))
        self.assertEqual(operator.directory(), self.root)

    def test_a_missing_or_incomplete_directory_lists_the_expected_files(self) -> None:
        (self.root / "install.yaml").unlink()
        (self.root / "bao-probe").unlink()
        for directory, reason in (
            (self.root / "missing", "is not a directory"),
            (self.root, "is missing install.yaml, bao-probe;"),
        ):
            with self.subTest(reason):
                with self.assertRaisesRegex(StackError, reason) as raised:
                    operator.prepare(str(directory))
                self.assertIn(", ".join(operator.FILES), str(raised.exception))

    def test_an_image_has_its_binaries_entrypoint_and_user(self) -> None:
        operator.prepare(str(self.root))
        stream = io.BytesIO()
        with mock.patch.object(images, "_base", return_value=[]):
            images.write(stream, operator.INIT_IMAGE, self.root, None)
        stream.seek(0)
        with tarfile.open(fileobj=stream) as archive:

            def blob(descriptor: dict) -> io.BufferedReader:
                return archive.extractfile("blobs/" + descriptor["digest"].replace(":", "/"))

            manifest = json.load(blob(json.load(archive.extractfile("index.json"))["manifests"][0]))
            config = json.load(blob(manifest["config"]))["config"]
            with tarfile.open(fileobj=blob(manifest["layers"][-1])) as layer:
                self.assertEqual(layer.getnames(), ["bao-init-config", "bao-wrapper", "bao-probe"])
        self.assertEqual((config["Entrypoint"], config["User"]), (["/bao-init-config"], "100:1000"))

    def test_the_option_selects_the_operator_scenarios_and_ci_does_not(self) -> None:
        self.assertEqual({one.name for one in scenarios_run.chosen([], False, operator=True)}, SCENARIOS)
        self.assertFalse({one.name for one in scenarios_run.chosen([], False)} & SCENARIOS)

    def test_the_list_marks_the_operator_scenarios(self) -> None:
        self.assertEqual(main.main(["--list"]), 0)
        marked = {line.split()[0] for line in self.stdout.getvalue().splitlines() if "requires --operator" in line}
        self.assertEqual(marked, SCENARIOS)

    def test_a_scenario_that_needs_the_operator_is_skipped_without_it(self) -> None:
        (scenario,) = (one for one in scenarios_run.chosen([], True) if one.name == "operator-declared")
        operator.prepare(None)
        with self.assertRaisesRegex(NotAvailable, "--operator"):
            scenario.run(mock.Mock())

    def test_rejects_options_that_use_another_cluster_or_the_stand_in(self) -> None:
        for other in ("--kubeconfig=config", "--conformance", "--keep"):
            with self.subTest(other), self.assertRaises(SystemExit):
                main.main(["--operator", str(self.root), other])
        self.assertEqual(self.stderr.getvalue().count("--operator cannot be combined"), 3)
