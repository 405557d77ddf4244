"""The --servers option: checking the directory and building images."""

import contextlib
import io
import os
import tarfile
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from stack import images, servers
from stack.errors import StackError


class ServersOptionTest(unittest.TestCase):
    def setUp(self) -> None:
        stack = contextlib.ExitStack()
        self.addCleanup(stack.close)
        self.root = Path(stack.enter_context(tempfile.TemporaryDirectory())).resolve()
        stack.enter_context(mock.patch.dict(os.environ, {"BAOCTL_REAL_CACHE": str(self.root / "cache")}))
        stack.enter_context(contextlib.redirect_stderr(io.StringIO()))
        stack.enter_context(contextlib.redirect_stdout(io.StringIO()))

    def server(self, folder: str, output: str) -> Path:
        binary = self.root / folder / "bao"
        binary.parent.mkdir(exist_ok=True)
        binary.write_text(f"#!/bin/sh\necho '{output}'\n")
        binary.chmod(0o755)
        return binary

    def test_a_given_server_becomes_an_image_and_follows_its_binary(self) -> None:
        for build in ("first", "second"):
            binary = self.server("v2.5.5", f"OpenBao v2.5.5 ({build})")
            servers.prepare(str(self.root))
            with tarfile.open(images._server("2.5.5").path) as layer:
                self.assertEqual(layer.extractfile("bin/bao").read(), binary.read_bytes())
        self.assertIn("docker.io/openbao/openbao:2.5.5", images.known())
        servers.prepare(None)
        self.assertNotIn("docker.io/openbao/openbao:2.5.5", images.known())

    def test_refuses_a_directory_without_servers(self) -> None:
        with self.assertRaisesRegex(StackError, "no file VERSION/bao"):
            servers.prepare(str(self.root))

    def test_refuses_a_server_of_another_version(self) -> None:
        self.server("2.5.5", "OpenBao v2.0.0-HEAD")
        with self.assertRaisesRegex(StackError, "must be OpenBao 2.5.5"):
            servers.prepare(str(self.root))
