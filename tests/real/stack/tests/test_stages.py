"""Every scenario is in a stage. The tests in .ci check that every stage is in a group."""

import contextlib
import io
import os
import unittest
from unittest import mock

from scenarios.stage import Stage
from stack import main, scenarios_run
from stack.paths import REPOSITORY


class StagesTest(unittest.TestCase):
    def test_each_scenario_is_selected_by_exactly_one_stage(self) -> None:
        selected = []
        for stage in Stage:
            found = scenarios_run.chosen([], False, stage.is_conformance, stage=stage)
            self.assertTrue(found, f"{stage} is empty")
            selected += [(stage.is_conformance, it.name) for it in found]
        known = {(kind, it.name) for kind in (False, True) for it in scenarios_run.registered(kind)}
        self.assertCountEqual(selected, known)

    def test_ci_runs_the_default_stage(self) -> None:
        self.assertRegex((REPOSITORY / ".ci/run").read_text(), r"(?m)^step .* tests/real/run$")
        self.assertEqual({it.stage for it in scenarios_run.chosen([], False)}, {Stage.CI})

    def test_a_stage_that_cannot_run_is_skipped_before_anything_is_built(self) -> None:
        for stage, option in (("umbrella", "--chart"), ("operator", "--operator")):
            with (
                self.subTest(stage),
                mock.patch.dict(os.environ),
                mock.patch.object(main.program, "prepare", side_effect=AssertionError("baoctl is built")),
                contextlib.redirect_stdout(io.StringIO()) as printed,
            ):
                self.assertEqual(main.main(["--stage", stage]), scenarios_run.SKIPPED)
                self.assertRegex(printed.getvalue(), f"skipped: .*{option}")

    def test_rejects_an_unknown_stage_and_a_second_selection(self) -> None:
        for words in ("unknown", "real --all", "real paused", "real --conformance"):
            with self.subTest(words), contextlib.redirect_stderr(io.StringIO()), self.assertRaises(SystemExit):
                main.main(["--list", "--stage", *words.split()])
