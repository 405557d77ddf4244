"""Owns a terminal: a command typed into it, what its screen shows, and the keys pressed."""

import os
import pty
import select
import time
from pathlib import Path

from .base import PLAIN_ADMIN, check


def shell(ctx):
    """A folder to type in, and the environment of a shell that finds `baoctl`."""
    folder = Path(ctx.workdir)
    tools, home = folder / "bin", folder / "home"
    tools.mkdir()
    (tools / "baoctl").symlink_to(ctx.baoctl)
    (home / ".local/share/bash-completion/completions").mkdir(parents=True)
    return folder, {"PATH": f"{tools}:{os.environ['PATH']}", "HOME": str(home), "TERM": "xterm",
                    "LANG": "C.UTF-8", "KUBECONFIG": str(ctx.stack.kubeconfig_for(PLAIN_ADMIN, ()))}


class Terminal:
    """One line typed into a shell at a terminal of its own."""

    def __init__(self, line, folder, environment, seconds=240):
        self._deadline, self._seen = time.monotonic() + seconds, b""
        self._pid, self._screen = pty.fork()
        if self._pid == 0:
            os.chdir(folder)
            os.execvpe("bash", ["bash", "-c", line], environment)

    @property
    def seen(self):
        """All that its screen has shown."""
        return self._seen.decode(errors="replace")

    def limit(self, seconds: float) -> None:
        """Kill the command if it still runs after this time."""
        self._deadline = time.monotonic() + seconds

    def press(self, keys):
        os.write(self._screen, keys.encode())

    def until(self, text):
        """Read until it shows `text`; False where it ends without."""
        while text not in self.seen:
            if not self._read():
                return False
        return True

    def ended(self):
        """Read to its end; its exit code, which is -9 where it took too long."""
        while self._read():
            pass
        os.close(self._screen)
        return os.waitstatus_to_exitcode(os.waitpid(self._pid, 0)[1])

    def _read(self):
        # A spinner writes all the time, so the deadline must also apply while there is output.
        while time.monotonic() <= self._deadline:
            if select.select([self._screen], [], [], 1)[0]:
                break
        else:
            os.kill(self._pid, 9)
            return False
        try:
            got = os.read(self._screen, 65536)
        except OSError:
            return False  # how a terminal says that its program is gone
        self._seen += got
        return bool(got)


def shown(terminal, text):
    """Check that it shows `text` at last."""
    check(terminal.until(text), f"it never says {text!r}: {terminal.seen[-600:]}")
