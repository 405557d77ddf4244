"""Every scenario is in a stage, and the CI scripts run every stage."""

import contextlib
import io
import os
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from scenarios.stage import Stage
from stack import main, scenarios_run
from stack.paths import REPOSITORY

# These replace the files that .ci/full uses, so that a stage only prints its calls of the harness.
_COMMON = """
cache=$PWD CARGO_TARGET_DIR=$PWD
open_cache() { :; }
step() {
    apt_install() { :; }; conda_install() { :; }; cargo() { :; }
    "${@:2}"
}
"""
_HARNESS = """#!/bin/sh
echo "$@"
"""


def full(*arguments: str) -> str:
    with tempfile.TemporaryDirectory() as root:
        files = {".ci/common.sh": _COMMON, "tests/real/run": _HARNESS, "tests/real/bench-fleet": "#!/bin/sh\n"}
        for name, text in files.items():
            file = Path(root, name)
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(text)
            file.chmod(0o755)
        script = shutil.copy(REPOSITORY / ".ci/full", Path(root, ".ci"))
        environment = {"PATH": os.environ["PATH"], "BAOCTL_FIRST_SEED": "0"}
        return subprocess.check_output([script, *arguments], env=environment, text=True)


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

    def test_full_runs_every_other_stage(self) -> None:
        names = [str(it) for it in Stage if it is not Stage.CI]
        self.assertLessEqual(set(names), set(full("--help").split()))
        calls = full(*names)
        self.assertEqual(re.findall(r"--stage (\w+)", calls), names)

    def test_the_documentation_lists_the_groups_of_full(self) -> None:
        page = (REPOSITORY / "docs/development/contributing.md").read_text()
        rows = [it.split("|") for it in page.split("| Group |")[1].split("\n\n")[0].splitlines()[2:]]
        documented = [it[1].strip(" `") for it in rows]
        self.assertEqual(documented, [it.split()[0] for it in full("--help").splitlines()[2:]])

    def test_a_group_runs_each_of_its_stages_once(self) -> None:
        self.assertEqual(re.findall(r"--stage (\w+)", full("kubebao", "operators")), ["kubebao", "operator"])

    def test_a_stage_that_cannot_run_is_skipped_before_anything_is_built(self) -> None:
        for stage, option in (("umbrella", "--chart"), ("operator", "--operator")):
            with (
                self.subTest(stage),
                mock.patch.dict(os.environ),
                mock.patch.object(main.program, "prepare", side_effect=AssertionError("baoctl is built")),
                contextlib.redirect_stdout(io.StringIO()) as printed,
            ):
                self.assertEqual(main.main(["--stage", stage]), 0)
                self.assertRegex(printed.getvalue(), f"skipped: .*{option}")

    def test_rejects_an_unknown_stage_and_a_second_selection(self) -> None:
        for words in ("unknown", "real --all", "real paused", "real --conformance"):
            with self.subTest(words), contextlib.redirect_stderr(io.StringIO()), self.assertRaises(SystemExit):
                main.main(["--list", "--stage", *words.split()])
