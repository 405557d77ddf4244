"""The commit at which each check last passed, and whether that pass still counts."""

import os
import re
import subprocess
from functools import cache

from checks import REPOSITORY, Check, named

FILE = ".ci/passes.tsv"
_HEADER = "# The commit at which each check last passed, unless it has failed since. .ci/full writes this file.\n"
_FAILED = "failed"
_WITHOUT_FILE = ("--", ".", f":!{FILE}")


def _git(*arguments: str) -> str:
    return subprocess.check_output(["git", *arguments], cwd=REPOSITORY, text=True, stderr=subprocess.PIPE).strip()


@cache
def _time_of(commit: str) -> int:
    try:
        return int(_git("show", "--no-patch", "--format=%ct", commit, "--"))
    except subprocess.CalledProcessError:
        return 0


class Passes:
    """The file's entries, as seen from the commit that was checked out when the run began."""

    def __init__(self, checks: list[Check]) -> None:
        self.head = _git("rev-parse", "--short=12", "HEAD")
        self._checks, self._path = checks, REPOSITORY / FILE
        self._entries = self._read()
        self._affected: dict[str, set[Check] | None] = {}

    def is_tree_changed(self) -> bool:
        """Whether a check would now test something else than that commit."""
        return bool(_git("status", "--porcelain", *_WITHOUT_FILE) or _git("diff", "--stat", self.head, *_WITHOUT_FILE))

    def has_failed(self, check: Check) -> bool:
        return self._entries.get(str(check)) == _FAILED

    def last_pass_time(self, check: Check) -> int:
        """Return the time of the commit, or 0 if there is none."""
        commit = self._entries.get(str(check), _FAILED)
        return 0 if commit == _FAILED else _time_of(commit)

    def has_passed(self, check: Check) -> bool:
        """Whether the check has passed at a commit since which nothing has affected it."""
        affected = self._affected_since_pass(check)
        return affected is not None and check not in affected

    def needs_retest(self, check: Check) -> bool:
        """Whether its pass would still count if no trailer had named it."""
        return check in (self._affected_since_pass(check) or ())

    def record(self, check: Check, has_passed: bool) -> None:
        self._entries = {**self._read(), str(check): self.head if has_passed else _FAILED}
        lines = [f"{it}\t{self._entries[it]}\n" for it in sorted(map(str, self._checks)) if it in self._entries]
        # A kill must leave neither half a file, nor a new file that Git would report.
        unfinished = REPOSITORY / "target/passes.tsv"
        unfinished.parent.mkdir(exist_ok=True)
        unfinished.write_text(_HEADER + "".join(lines))
        os.replace(unfinished, self._path)

    def _read(self) -> dict[str, str]:
        entries = {}
        lines = self._path.read_text(encoding="utf-8-sig").splitlines() if self._path.exists() else []
        for number, line in enumerate(lines, start=1):
            words = line.partition("#")[0].split()
            if len(words) == 2 and re.fullmatch(f"[0-9a-f]{{7,}}|{_FAILED}", words[1]):
                entries[words[0]] = words[1]
            elif words:
                raise ValueError(f"{FILE}:{number}: expected a check and a commit, but found {line!r}")
        return entries

    def _affected_since_pass(self, check: Check) -> set[Check] | None:
        if not self.last_pass_time(check):
            return None
        commit = self._entries[str(check)]
        if commit not in self._affected:
            self._affected[commit] = self._affected_since(commit)
        return self._affected[commit]

    def _affected_since(self, commit: str) -> set[Check] | None:
        """Return the checks that the later commits name in their trailer Retest, or None if one can affect any."""
        if _git("rev-list", "--max-count=1", f"{self.head}..{commit}"):
            return None
        trailers = "--format=%x00%(trailers:key=Retest,valueonly,unfold)"
        log = _git("log", "--full-history", trailers, f"{commit}..{self.head}", *_WITHOUT_FILE)
        affected: set[Check] = set()
        for patterns in (it.split() for it in log.split("\0")[1:]):
            if not patterns:
                return None
            try:
                affected.update(named([it for it in patterns if it != "none"], self._checks))
            except LookupError:
                return None
        return affected
