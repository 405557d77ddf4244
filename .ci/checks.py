"""The checks of .ci/full: its stages of commands, and the real scenarios of its other stages."""

import subprocess
from dataclasses import dataclass
from fnmatch import fnmatchcase
from pathlib import Path

REPOSITORY = Path(__file__).resolve().parent.parent

# A stage that no scenario declares is a function in .ci/stage.
GROUPS = {
    "simulated": "long bugs examples seeds sweeps repair_sweep fleet_bench",
    "upgrades": "ci real paths rolling bluegreen chart umbrella rolling_update fleet conformance conformance_long",
    "checks": "config seals trial replacement",
    "operators": "operator",
    "incidents": "unhealthy repair drills nodes maintenance replays explore episodes",
    "distribution": "docs macos workflow licenses install release packaged manual bench",
}


@dataclass(frozen=True)
class Check:
    """The smallest part of a run that can pass. Without a scenario, it is a whole stage of commands."""

    group: str
    stage: str
    scenario: str = ""

    def __str__(self) -> str:
        return f"{self.stage}/{self.scenario}" if self.scenario else self.stage

    def is_named_by(self, pattern: str) -> bool:
        return any(fnmatchcase(it, pattern) for it in (self.group, self.stage, self.scenario, str(self)) if it)


def all_checks() -> list[Check]:
    scenarios: dict[str, list[str]] = {}
    for options in ([], ["--conformance"]):
        listing = subprocess.check_output([str(REPOSITORY / "tests/real/run"), "--list", *options], text=True)
        for line in listing.splitlines():
            name, stage, *_ = line.split()
            scenarios.setdefault(stage, []).append(name)
    stages = [(group, stage) for group, names in GROUPS.items() for stage in names.split()]
    return [Check(group, stage, name) for group, stage in stages for name in scenarios.get(stage, [""])]


def named(patterns: list[str], checks: list[Check]) -> list[Check]:
    """Return the checks that the patterns name, in that order. Raise LookupError for a pattern that names none."""
    found: list[Check] = []
    for pattern in patterns:
        matches = [it for it in checks if it.is_named_by(pattern)]
        if not matches:
            raise LookupError(f"no group, stage or scenario is named {pattern!r}")
        found += matches
    return list(dict.fromkeys(found))
