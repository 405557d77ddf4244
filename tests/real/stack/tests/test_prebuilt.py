"""The errors if the prebuilt Kubernetes binaries cannot be installed."""

import contextlib
import io
import os
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from stack import tools
from stack.errors import StackError


class InstallTest(unittest.TestCase):
    def setUp(self):
        stack = contextlib.ExitStack()
        self.addCleanup(stack.close)
        self.folder = stack.enter_context(tempfile.TemporaryDirectory())
        stack.enter_context(mock.patch.dict(os.environ, PATH=self.folder, BAOCTL_REAL_CACHE=self.folder))
        stack.enter_context(contextlib.redirect_stderr(io.StringIO()))

    def test_a_missing_installer_is_named(self):
        with self.assertRaisesRegex(StackError, "micromamba"):
            tools.build_all()

    def test_a_failed_install_is_reported_and_not_cached(self):
        installer = Path(self.folder) / "micromamba"
        installer.write_text("#!/bin/sh\necho no such package >&2\nexit 1\n")
        installer.chmod(0o755)
        for _ in range(2):
            with self.assertRaisesRegex(StackError, "no such package"):
                tools.build_all()
