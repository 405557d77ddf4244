"""The stages into which the scenarios are divided. `.ci/checks.py` puts each of them in a group."""

from enum import Enum, auto


class Stage(Enum):
    """`.ci/run` runs only CI."""

    CI = auto()
    REAL = auto()
    PACKAGED = auto()
    PATHS = auto()
    ROLLING = auto()
    BLUEGREEN = auto()
    CHART = auto()
    UMBRELLA = auto()
    OPERATOR = auto()
    ROLLING_UPDATE = auto()
    UNHEALTHY = auto()
    SEALS = auto()
    TRIAL = auto()
    REPLACEMENT = auto()
    REPAIR = auto()
    DRILLS = auto()
    NODES = auto()
    MAINTENANCE = auto()
    MANUAL = auto()
    EXPLORE = auto()
    FLEET = auto()
    CONFORMANCE = auto()
    CONFORMANCE_LONG = auto()
    BENCH = auto()

    def __str__(self) -> str:
        return self.name.lower()

    @property
    def is_conformance(self) -> bool:
        """Whether its scenarios are conformance cases, which have their own names and report."""
        return self in (Stage.CONFORMANCE, Stage.CONFORMANCE_LONG)
