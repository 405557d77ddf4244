"""The --chart option: locating the chart and helm, and selecting scenarios."""

import contextlib
import io
import os
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from stack import helm, scenarios_run
from stack.errors import NotAvailable, StackError


class ChartOptionTest(unittest.TestCase):
    def setUp(self) -> None:
        stack = contextlib.ExitStack()
        self.addCleanup(stack.close)
        self.root = Path(stack.enter_context(tempfile.TemporaryDirectory())).resolve()
        stack.enter_context(mock.patch.dict(os.environ, PATH=str(self.root), BAOCTL_REAL_CACHE=str(self.root)))
        stack.enter_context(contextlib.redirect_stderr(io.StringIO()))
        self.chart = self.root / "charts" / "openbao"
        self.chart.mkdir(parents=True)
        (self.chart / "Chart.yaml").write_text("name: openbao\n")

    def test_accepts_the_repository_root_and_the_chart_directory(self) -> None:
        self.assertEqual(helm.find_chart(str(self.root)), self.chart)
        self.assertEqual(helm.find_chart(str(self.chart)), self.chart)

    def test_rejects_other_directories(self) -> None:
        (self.chart / "Chart.yaml").write_text("name: openbao-operator\n")
        for directory, reason in (
            (self.root / "missing", "not a directory"),
            (self.root / "charts", "neither Chart.yaml"),
            (self.root, "does not describe"),
        ):
            with self.subTest(reason), self.assertRaisesRegex(StackError, reason):
                helm.find_chart(str(directory))

    def test_without_an_installer_helm_must_be_on_path(self) -> None:
        with self.assertRaisesRegex(StackError, "requires helm"):
            helm.prepare(str(self.root))
        binary = self.root / "helm"
        binary.write_text('#!/bin/sh\necho "$2"\n')
        binary.chmod(0o755)
        helm.prepare(str(self.root))
        self.assertEqual(helm.run(self.root / "kubeconfig", self.root, "version", stdin=""), "version\n")

    def test_the_option_selects_the_chart_scenarios(self) -> None:
        selected = {scenario.name for scenario in scenarios_run.chosen([], False, chart=True)}
        self.assertLessEqual({"chart-rolling", "chart-standalone"}, selected)
        self.assertNotIn("bg-one-way", selected)

    def test_a_scenario_that_needs_the_chart_is_skipped_without_it(self) -> None:
        (scenario,) = (one for one in scenarios_run.chosen([], True) if one.name == "chart-standalone")
        helm.prepare(None)
        with self.assertRaisesRegex(NotAvailable, "--chart"):
            scenario.run(mock.Mock())
