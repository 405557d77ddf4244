"""Runs .ci/full in a small repository, in which a script replaces the stages and the harness's clusters."""

import json
import os
import re
import shutil
import signal
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

import checks
import release_set

CHECKS = checks.all_checks()
LISTINGS = [
    subprocess.check_output([checks.REPOSITORY / "tests/real/run", "--list", *it], text=True)
    for it in ([], ["--conformance"])
]

# BEHAVIOR has a JSON object that says what each check does instead of passing.
STAGE = """#!/usr/bin/env python3
import json, os, sys, time
from pathlib import Path

behavior = json.loads(os.environ["BEHAVIOR"])

def play(name):
    with open("target/ran", "a") as file:
        print(name, file=file)
    if behavior.get(name) == "hangs":
        time.sleep(60)
    if behavior.get(name) == "crashes":
        sys.exit(0)
    if behavior.get(name) == "edits":
        Path("source").write_text("edited")
    return behavior.get(name, "passed").replace("edits", "passed")

if sys.argv[1] != "scenarios":
    sys.exit({"passed": 0, "failed": 1, "skipped": 77}[play(sys.argv[1])])
Path("target/arguments").write_text(" ".join(sys.argv))
entries = Path(sys.argv[4], "entries")
entries.mkdir()
for name in (it for it in sys.argv[5:] if it[0].isalpha()):
    result = play(name)
    entry = {"result": "passed", "agree": False} if result == "differs" else {"result": result, "reason": "on purpose"}
    (entries / "new").write_text(json.dumps(entry))
    (entries / "new").rename(entries / f"{name}.json")
"""


class CatalogTest(unittest.TestCase):
    def test_every_scenario_is_a_check(self):
        self.assertEqual(sum(bool(it.scenario) for it in CHECKS), len("".join(LISTINGS).splitlines()))

    def test_every_other_check_is_a_function(self):
        functions = re.findall(r"(?m)^stage_(\w+)\(\)", (checks.REPOSITORY / ".ci/stage").read_text())
        self.assertCountEqual([it.stage for it in CHECKS if not it.scenario], functions)

    def test_the_documentation_lists_the_groups(self):
        page = (checks.REPOSITORY / "docs/development/contributing.md").read_text()
        rows = page.split("| Group |")[1].split("\n\n")[0].splitlines()[2:]
        self.assertEqual([it.split("|")[1].strip(" `") for it in rows], list(checks.GROUPS))


class FullTest(unittest.TestCase):
    def setUp(self):
        self.root = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.root)
        for folder in (".ci", "tests/real", "target"):
            (self.root / folder).mkdir(parents=True)
        for name in ("full", "full.py", "checks.py", "passes.py", "release_set.py"):
            shutil.copy(checks.REPOSITORY / ".ci" / name, self.root / ".ci")
        harness = "#!/bin/sh\ncat tests/real/list$2\n"
        for name, text in {".ci/stage": STAGE, "tests/real/run": harness}.items():
            (self.root / name).write_text(text)
            (self.root / name).chmod(0o755)
        for name, text in zip(("list", "list--conformance"), LISTINGS, strict=False):
            (self.root / "tests/real" / name).write_text(text)
        (self.root / ".gitignore").write_text("target\n")
        self.git("init")
        self.commits = 0
        self.commit("Begin")

    def git(self, *words):
        identity = ("-c", "user.name=test", "-c", "user.email=test@example.com")
        date = f"{1_800_000_000 + getattr(self, 'commits', 0)} +0000"
        environment = {**os.environ, "GIT_COMMITTER_DATE": date}
        subprocess.run(["git", *identity, *words], cwd=self.root, env=environment, check=True, capture_output=True)

    def commit(self, message, changes_source=True):
        self.commits += 1
        if changes_source:
            (self.root / "source").write_text(str(self.commits))
        self.git("add", "--all")
        self.git("commit", "--message", message)

    def start(self, *words, behavior=None, chart="chart"):
        (self.root / "target/ran").write_text("")
        environment = {"PATH": os.environ["PATH"], "BAOCTL_CHART": chart, "BEHAVIOR": json.dumps(behavior or {})}
        environment["BAOCTL_OPERATOR"] = "/release:/legacy"
        return subprocess.Popen(
            [".ci/full", *words],
            cwd=self.root,
            env=environment,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            start_new_session=True,
        )

    def full(self, expect, *words, **options):
        process = self.start(*words, **options)
        printed = process.communicate()[0]
        self.assertEqual(process.returncode, expect, printed)
        return printed

    def ran(self):
        return (self.root / "target/ran").read_text().split()

    def test_a_run_continues_after_a_failure_and_counts_each_result(self):
        behavior = {"long": "failed", "bugs": "skipped", "chart-umbrella": "failed", "fleet-jobs": "skipped"}
        printed = self.full(1, "long", "bugs", "docs", "umbrella", "fleet", behavior=behavior)
        self.assertIn("3 passed, 2 failed, 2 skipped, 0 not run", printed)
        self.full(0, "long", "bugs", "docs", "umbrella", "fleet")
        self.assertCountEqual(self.ran(), behavior)

    def test_the_harness_gets_the_operator_unless_it_compares_with_the_simulator(self):
        for name, has_operator in {"distance-resume": True, "operator": True, "conformance": False}.items():
            self.full(0, name)
            arguments = (self.root / "target/arguments").read_text()
            self.assertEqual("--operator /release --operator /legacy" in arguments, has_operator, name)

    def test_only_a_pass_of_every_check_passes_the_release_set(self):
        self.assertIn("has not passed", self.full(1, "release-set", "--status"))
        self.assertEqual(self.ran(), [])
        self.full(1, "release-set", behavior={"migrate-killed": "failed", "plain-patch": "differs"})
        self.full(1, "release-set", behavior={"plain-patch": "differs"})
        self.commit("Change the migration\n\nRetest: migrate-killed")
        for result in ("skipped", "crashes", "failed"):
            self.assertIn("has not passed", self.full(1, "release-set", behavior={"migrate-killed": result}))
            self.full(1, "release-set", "--status")
        self.assertIn("The release set has passed", self.full(0, "release-set"))
        self.assertEqual(self.ran(), ["migrate-killed"])
        self.full(0, "release-set", "--status")
        self.full(1, "drill-loopback", "drill-postgresql", behavior={"drill-postgresql": "failed"})
        self.assertIn("failed: drills/drill-postgresql", self.full(1, "release-set", "--status"))

    def test_a_stopped_run_continues_in_another_clone(self):
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGKILL):
            with self.subTest(number):
                self.commit("Change everything")
                before = self.passes()
                process = self.start("umbrella", behavior={"chart-umbrella-alias": "hangs"})
                while self.passes() == before or len(self.ran()) < 2:
                    time.sleep(0.05)
                process.send_signal(number)
                # The output ends only when the stage has exited too.
                process.communicate(timeout=30)
                self.assertNotEqual(process.returncode, 0)
                self.commit("Record the passes", changes_source=False)
                self.git("clone", ".", "target/clone")
                self.root /= "target/clone"
                (self.root / "target").mkdir()
                self.full(0, "umbrella")
                self.assertEqual(self.ran(), ["chart-umbrella-alias"])

    def passes(self):
        file = self.root / ".ci/passes.tsv"
        return file.read_text() if file.exists() else ""

    def test_a_commit_repeats_what_it_names_or_else_everything(self):
        everything = ["docs", "chart-umbrella", "chart-umbrella-alias"]
        self.full(0, "docs", "umbrella")
        for trailer, expected in (
            ("Retest: none", []),
            ("Retest: *-alias\nRetest: distribution", ["docs", "chart-umbrella-alias"]),
            ("Retest: umbrela", everything),
            ("No trailer", everything),
        ):
            with self.subTest(trailer):
                self.commit(f"Change something\n\n{trailer}")
                self.full(0, "docs", "umbrella")
                self.assertEqual(self.ran(), expected)
        self.assertEqual(len(self.passes().splitlines()), 1 + len(everything))

    def test_a_pass_of_a_commit_that_is_no_ancestor_does_not_count(self):
        self.commit("Fix something\n\nRetest: none")
        self.full(0, "docs")
        self.git("reset", "--hard", "HEAD~")
        self.full(1, "docs", "--status")
        (self.root / ".ci/passes.tsv").write_text("docs\t0123456789ab\n")
        self.full(1, "docs", "--status")

    def test_nothing_is_recorded_for_changed_files_or_the_imitated_chart(self):
        self.assertIn("BAOCTL_CHART", self.full(0, "umbrella", chart=""))
        self.full(2, "release-set", chart="")
        self.assertIn("has not passed", self.full(1, "release-set", behavior={"long": "edits"}))
        self.full(2, "release-set")
        self.assertIn("working tree", self.full(0, "docs"))
        self.assertEqual(self.passes(), "")

    def test_each_release_adds_the_scenarios_with_the_oldest_pass(self):
        required = checks.named(" ".join(release_set.REQUIRED.values()).split(), CHECKS)
        added = []
        for _ in range(2):
            self.full(0, "release-set")
            recorded = dict(it.split() for it in self.passes().splitlines()[1:])
            added.append({it for it in recorded if recorded[it] == recorded["long"]} - set(map(str, required)))
            self.commit("Prepare the next release")
        self.assertEqual([len(it) for it in added], [release_set.ROTATING] * 2)
        self.assertFalse(added[0] & added[1])

    def test_a_rotating_scenario_that_a_commit_names_stays_in_the_set(self):
        self.full(0, "release-set")
        required = {it.scenario for it in checks.named(" ".join(release_set.REQUIRED.values()).split(), CHECKS)}
        scenario = next(it.scenario for it in CHECKS if it.scenario in set(self.ran()) - required)
        self.commit(f"Fix something\n\nRetest: {scenario}")
        self.assertIn("the harness exited", self.full(1, "release-set", behavior={scenario: "crashes"}))
        self.full(0, "release-set")
        self.assertEqual(self.ran(), [scenario])

    def test_bad_input_is_named(self):
        self.assertIn("'umbrela'", self.full(2, "umbrela"))
        (self.root / ".ci/passes.tsv").write_text("docs\t0123456789ab\n<<<<<<< HEAD\n=======\n")
        self.assertIn("passes.tsv:2", self.full(2, "docs"))
