"""The choice between prebuilt Kubernetes binaries and a source build."""

import contextlib
import io
import os
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from stack import tools
from stack.errors import StackError


class FallbackTest(unittest.TestCase):
    def setUp(self):
        stack = contextlib.ExitStack()
        self.addCleanup(stack.close)
        self.folder = stack.enter_context(tempfile.TemporaryDirectory())
        stack.enter_context(mock.patch.dict(os.environ, PATH=self.folder, BAOCTL_REAL_CACHE=self.folder))
        stack.enter_context(mock.patch.object(tools, "_build", lambda name, *_: f"{name} from source"))
        self.printed = stack.enter_context(contextlib.redirect_stderr(io.StringIO()))

    def test_no_installer_means_a_source_build(self):
        self.assertIn("kubernetes from source", tools.build_all("auto"))
        self.assertIn("micromamba", self.printed.getvalue())

    def test_a_failed_install_is_reported_and_not_cached(self):
        installer = Path(self.folder) / "micromamba"
        installer.write_text("#!/bin/sh\necho no such package >&2\nexit 1\n")
        installer.chmod(0o755)
        self.assertIn("kubernetes from source", tools.build_all("auto"))
        self.assertIn("no such package", self.printed.getvalue())
        with self.assertRaisesRegex(StackError, "no such package"):
            tools.build_all("prebuilt")
