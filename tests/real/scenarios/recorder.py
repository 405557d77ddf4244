"""Records the terminal output that the manual shows."""

import contextlib
import gzip
from collections.abc import Iterator
from pathlib import Path

from stack.scenarios_run import Context

from .dialogue import Dialogue


class Recorder:
    """Runs commands on a terminal, and saves what it showed in the scenario's directory `recordings`."""

    def __init__(self, ctx: Context, folder: Path, environment: dict[str, str]) -> None:
        self.ctx, self.folder, self.environment = ctx, folder, environment
        (ctx.workdir / "recordings").mkdir()

    @contextlib.contextmanager
    def record(self, name: str, line: str, token: str = "", expect: int = 0) -> Iterator[Dialogue]:
        dialogue = Dialogue(self.ctx, self.folder, {**self.environment, "BAO_TOKEN": token}, line)
        yield dialogue
        dialogue.finish(expect, (token,) if token else ())
        # The first and the last line are the terminal's settings.
        shown = dialogue.seen.partition("\n")[2].rpartition(dialogue.text.split()[0])[0]
        shown = shown.replace(str(self.folder), "/srv/openbao-ops")
        # A live view is redrawn hundreds of times.
        compressed = gzip.compress(f"$ {line}\r\n{shown}".encode(), mtime=0)
        (self.ctx.workdir / f"recordings/{name}.txt.gz").write_bytes(compressed)

    def show(self, name: str, line: str, token: str, expect: int = 0) -> str:
        with self.record(name, line, token, expect) as dialogue:
            pass
        return dialogue.text
