"""Reads the commands that the README and the manual show."""

import re
from pathlib import Path

README = Path(__file__).resolve().parents[3] / "README.md"


def commands(page: Path = README) -> list[str]:
    """Return the lines of a page's console blocks, in order."""
    return console_lines(page.read_text())


def console_lines(text: str) -> list[str]:
    """Return the lines of the console blocks in a part of a page."""
    blocks = re.findall(r"^ *```console\n(.*?)^ *```$", text, re.M | re.S)
    return [line.strip() for block in blocks for line in block.splitlines() if line.strip()]
