"""The release script rejects bad input before it compiles anything."""

import io
import subprocess
import sys
import tarfile
import tempfile
import unittest
from pathlib import Path

SCRIPT = Path(__file__).with_name("release.py")
URL = ("--url", "https://downloads.example.com/baoctl")
# The script finds none of its programs, so this is the result if it accepts the arguments.
ACCEPTED = "not on PATH"


class InputTest(unittest.TestCase):
    def setUp(self):
        scratch = tempfile.TemporaryDirectory()
        self.addCleanup(scratch.cleanup)
        self.folder = Path(scratch.name)

    def error(self, *arguments):
        before = sorted(self.folder.rglob("*"))
        command = [sys.executable, SCRIPT, *arguments]
        done = subprocess.run(command, cwd=self.folder, env={"PATH": self.folder}, capture_output=True, text=True)
        self.assertEqual(done.returncode, 2, done.stderr)
        self.assertEqual(sorted(self.folder.rglob("*")), before)
        return done.stderr.splitlines()[-1]

    def archive(self, name, content):
        file = self.folder / "macos.tar.gz"
        with tarfile.open(file, "w:gz") as tar:
            member = tarfile.TarInfo(name)
            member.size = len(content)
            tar.addfile(member, io.BytesIO(content))
        return file

    def test_the_output_must_be_a_new_directory_in_an_existing_one(self):
        self.assertIn(ACCEPTED, self.error("files", *URL))
        self.assertIn("already exists", self.error(".", *URL))
        self.assertIn("does not exist", self.error("missing/files", *URL))

    def test_the_image_needs_no_url_and_takes_no_archive(self):
        self.assertIn(ACCEPTED, self.error("files", "--image", "--shell-base", "example.com/base"))
        self.assertIn("requires --url", self.error("files", "--image", "--macos-archive", SCRIPT))

    def test_a_file_name_can_be_appended_to_the_url(self):
        for url in ("http://example.com", "https://", "https://example.com/?v=1", "https://example.com/a b"):
            self.assertIn("not an HTTPS URL", self.error("files", "--url", url))

    def test_the_macos_archive_must_contain_a_binary_for_apple_silicon(self):
        def including(file):
            return self.error("files", *URL, "--macos-archive", file)

        arm64, x86_64 = bytes.fromhex("cffaedfe0c000001"), bytes.fromhex("cffaedfe07000001")
        self.assertIn(ACCEPTED, including(self.archive("baoctl", arm64)))
        for name, content in (("baoctl", x86_64), ("baoctl", b"\x7fELF"), ("other", arm64)):
            self.assertIn("not an archive", including(self.archive(name, content)))
        for file in (SCRIPT, "missing.tar.gz"):
            self.assertIn("not an archive", including(file))
