"""Shows that the explorer can fail, by giving it scripts that misbehave in place of baoctl."""

import re
from functools import partial
from pathlib import Path
from typing import Any

from scenarios.base import Scenario, Stage, check
from stack.scenarios_run import Context

from .episode import NEW, OLD, PATCH, Action, Episode, Setup
from .play import play
from .world import Harm

_UPGRADE = {"do": "upgrade", "to": PATCH, "kill": None}
# For each control: the wrapper, the number of servers, the action, and the harm with its evidence.
_CONTROLS: dict[str, tuple[str, int, Action, str]] = {
    "no-upgrade": ("does-nothing", 1, _UPGRADE, f"false success: .* not {PATCH}"),
    "no-change": (
        "does-nothing",
        1,
        {"do": "roll-out", "change": "log-level", "to": OLD},
        "false success: .* not replaced",
    ),
    "no-repair": (
        "does-nothing",
        3,
        {"do": "replace-member", "servers": [2], "kill": None},
        "false success: .* old data",
    ),
    "no-restore": (
        "does-nothing",
        1,
        {"do": "restore", "reinitialize": False, "kill": None},
        "false success: .* lacks",
    ),
    "no-resume": ("resumes-nothing", 3, {**_UPGRADE, "kill": 30}, "false success: `baoctl resume"),
    "refusal": ("refuses-everything", 1, _UPGRADE, "false refusal: .* works by hand"),
    "halt": (
        "halts-always",
        1,
        {"do": "roll-out", "change": "audit-without-egress", "to": PATCH},
        "false refusal: .* works by hand",
    ),
    "no-snapshot": ("empties-snapshot", 1, {**_UPGRADE, "to": NEW}, "false success: .* earlier writes"),
    "needless-loss": ("advises-restore", 1, {"do": "respond"}, "loss: .* is advised"),
    "no-consent": (
        "deletes-all-pods",
        3,
        {"do": "revert", "change": "log-format", "servers": [2], "to": NEW, "pending": False, "forward": True},
        "irreversible upgrade: ",
    ),
    "all-pods": ("deletes-all-pods", 3, _UPGRADE, "outage: "),
}


def _is_caught(wrapper: str, replicas: int, action: Action, harm: str, ctx: Context) -> dict[str, Any]:
    episode = Episode(ctx.name, Setup(replicas=replicas), (action,))
    ending = play(ctx, episode, Path(__file__).with_name("wrappers") / wrapper)
    check(isinstance(ending, Harm) and re.match(harm, str(ending)), f"expected {harm}, but found {ending}")
    return {"replicas": replicas}


SCENARIOS = [
    Scenario(
        f"explorer-catches-{name}", Stage.EXPLORE, f"the explorer fails the wrapper {it[0]}", partial(_is_caught, *it)
    )
    for name, it in _CONTROLS.items()
]
