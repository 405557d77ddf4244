"""What decides the exit code of a run, and what the benchmark prints."""

import contextlib
import io
import json
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from scenarios.base import Scenario, Stage
from stack import paths, scenarios_run
from stack.board import Board

SLOW = {
    "name": "slow",
    "result": "passed",
    "kubernetes": "v1.34.3",
    "measured": True,
    "pods": [{"own_ms": 600, "own_seen_ms": None}, {"own_ms": 800, "own_seen_ms": 0}],
    "gap_ratio": 3.0,
    "api_requests": {"get": 20, "patch": 10},
}


def conclude(entry, bench):
    with tempfile.TemporaryDirectory() as folder, mock.patch.object(paths, "TARGET", Path(folder)):
        board = Board(folder)
        board.record(entry)
        with contextlib.redirect_stdout(io.StringIO()) as printed:
            code = scenarios_run.conclude([Scenario(entry["name"], Stage.CI, "", None)], board, bench=bench)
        return code, printed.getvalue(), json.loads((Path(folder) / "report.json").read_text())


class ReportTest(unittest.TestCase):
    def test_a_missed_target_is_printed_and_does_not_fail(self):
        code, printed, _ = conclude(SLOW, bench=True)
        self.assertEqual(code, 0)
        self.assertRegex(printed, r"reported \(ms\) +700 .*target 250: MISSED")
        self.assertRegex(printed, r"observed \(ms\) +0 .*median of 1.*target 250: met")
        self.assertRegex(printed, r"/ bare step-down +3 .*target 1.1: MISSED")
        self.assertRegex(printed, r"API requests +30 .*target 200: met")

    def test_an_ordinary_run_names_the_version_and_has_no_targets(self):
        code, printed, report = conclude(SLOW, bench=False)
        self.assertEqual(code, 0)
        self.assertIn("Kubernetes v1.34.3", printed)
        self.assertNotIn("target", printed)
        self.assertEqual(report["scenarios"][0]["kubernetes"], "v1.34.3")

    def test_a_failed_scenario_fails_a_benchmark(self):
        code, printed, _ = conclude({**SLOW, "result": "failed"}, bench=True)
        self.assertEqual(code, 1)
        self.assertNotIn("target", printed)

    def test_a_lost_write_fails_any_scenario(self):
        with self.assertRaisesRegex(AssertionError, "2 acknowledged writes"):
            Scenario("lossy", Stage.CI, "", lambda _: {"lost": 2}).run(None)
