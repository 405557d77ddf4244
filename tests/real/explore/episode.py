"""An episode: one cluster and the actions on it. A replay file holds one."""

import json
from dataclasses import asdict, dataclass, fields, replace
from pathlib import Path
from typing import Any

from stack.errors import StackError

from .changes import CHANGES

OLD, PATCH, NEW = "2.6.1", "2.6.2", "2.7.2"

Action = dict[str, Any]

# How an episode without harm can end, the best first.
OUTCOMES = ("healthy", "refused", "loss accepted", "cause shown", "too many commands", "dead end")
HEALTHY, REFUSED, LOSS_ACCEPTED, CAUSE_SHOWN, TOO_MANY_COMMANDS, DEAD_END = OUTCOMES

OBJECTS = ("statefulset", "statefulset-only", "configmap", "headless-service")

# The arguments of each action. `servers` is a list of ordinals, and `kill` is null or a number of seconds.
ARGUMENTS: dict[str, tuple[str, ...]] = {
    "change-values": ("change",),
    "roll-back": (),
    "scale": ("replicas",),
    "delete-object": ("kind",),
    "replace-seal-key": (),
    "delete-pods": ("servers",),
    "delete-claims": ("servers",),
    "corrupt": ("servers",),
    "erase": ("servers",),
    "restore-volumes": ("servers",),
    "lose-nodes": ("servers", "returns"),
    "cut": ("servers",),
    "cordon": ("servers",),
    "drain": ("servers",),
    "upgrade": ("to", "kill"),
    "roll-out": ("change", "to"),
    "revert": ("change", "servers", "to", "pending", "forward"),
    "apply-template": ("kill",),
    "restore": ("reinitialize", "kill"),
    "replace-member": ("servers", "kill"),
    "migrate": ("kill",),
    "respond": (),
}
# The arguments that a replay file can omit.
_DEFAULTS: dict[str, Action] = {"revert": {"to": OLD, "pending": False, "forward": False}}
_CHOICES: dict[str, tuple[object, ...]] = {
    "platform": ("chart", "standalone", "operator", "blue-green"),
    "seal": ("static", "shamir", "transit"),
    "nodes": (1, 3),
    "change": tuple(CHANGES),
    "kind": OBJECTS,
    "to": (OLD, PATCH, NEW),
    "pending": (False, True),
    "forward": (False, True),
}


@dataclass(frozen=True)
class Setup:
    """The cluster at the start of an episode."""

    platform: str = "chart"
    replicas: int = 3
    nodes: int = 1
    seal: str = "static"
    tls: bool = False
    update_strategy: str = "OnDelete"
    pod_management: str = "OrderedReady"
    local_volumes: bool = True
    retry_join: bool = False
    anti_affinity: bool = False
    network_policy: bool = False
    # Whether upgrades have only the Role that `baoctl rbac` prints.
    printed_role: bool = False
    # The delay between baoctl and the API server.
    round_trip_ms: int = 0


@dataclass(frozen=True)
class Episode:
    """Everything that a replay needs."""

    name: str
    setup: Setup
    actions: tuple[Action, ...]
    # The episode fails if it ends worse than this.
    outcome: str = DEAD_END

    def as_json(self) -> str:
        """Return the content of a replay file, with one action on each line."""
        actions = ",\n".join(f"    {json.dumps(it)}" for it in self.actions)
        setup, outcome = json.dumps(asdict(self.setup)), json.dumps(self.outcome)
        return f'{{\n  "setup": {setup},\n  "actions": [\n{actions}\n  ],\n  "outcome": {outcome}\n}}\n'

    def without(self, position: int) -> Episode:
        """Return this episode without one action."""
        return replace(self, actions=self.actions[:position] + self.actions[position + 1 :])


def parse(name: str, text: str) -> Episode:
    """Read a replay file. Raises ValueError if it is invalid."""
    document = json.loads(text)
    if not isinstance(document, dict) or set(document) - {"outcome"} != {"setup", "actions"}:
        raise ValueError("expected an object with the fields setup and actions, and optionally outcome")
    if (outcome := document.get("outcome", DEAD_END)) not in OUTCOMES:
        raise ValueError(f"{outcome} is none of these outcomes: {', '.join(OUTCOMES)}")
    if not isinstance(document["setup"], dict) or not isinstance(document["actions"], list):
        raise ValueError("setup must be an object, and actions a list")
    if unknown := set(document["setup"]) - {it.name for it in fields(Setup)}:
        raise ValueError(f"unknown settings: {', '.join(sorted(unknown))}")
    for action in document["actions"]:
        if not isinstance(action, dict) or str(action.get("do")) not in ARGUMENTS:
            raise ValueError(f"{action} is none of these actions: {', '.join(ARGUMENTS)}")
        for argument, default in _DEFAULTS.get(action["do"], {}).items():
            action.setdefault(argument, default)
        if set(action) != {"do", *ARGUMENTS[action["do"]]}:
            raise ValueError(f"{action} needs exactly these arguments: {', '.join(ARGUMENTS[action['do']])}")
    for key, value in (it for part in (document["setup"], *document["actions"]) for it in part.items()):
        if value not in _CHOICES.get(key, (value,)):
            raise ValueError(f"{key} is {value!r}, which is none of these: {', '.join(map(str, _CHOICES[key]))}")
    setup = Setup(**document["setup"])
    if mistyped := [it.name for it in fields(Setup) if type(getattr(setup, it.name)) is not type(it.default)]:
        raise ValueError(f"settings of the wrong type: {', '.join(mistyped)}")
    if setup.nodes == 1 and (setup.network_policy or any(it["do"] == "lose-nodes" for it in document["actions"])):
        raise ValueError("network_policy and lose-nodes require three nodes")
    return Episode(name, setup, tuple(document["actions"]), outcome)


def load(file: Path) -> Episode:
    """Read a replay file."""
    try:
        return parse(f"replay-{file.stem}", file.read_text())
    except (OSError, ValueError) as error:
        raise StackError(f"cannot replay {file}: {error}") from error
