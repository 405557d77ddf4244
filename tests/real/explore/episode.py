"""An episode: one cluster and the actions on it. It is drawn from a seed, or read from a replay file."""

from __future__ import annotations

import json
import random
from dataclasses import asdict, dataclass, fields, replace
from pathlib import Path
from typing import Any

from stack.errors import StackError

OLD, PATCH, NEW = "2.6.1", "2.6.2", "2.7.2"

Action = dict[str, Any]

# How an episode without harm can end, the best first.
OUTCOMES = ("healthy", "loss accepted", "cause shown", "too many commands", "dead end")
HEALTHY, LOSS_ACCEPTED, CAUSE_SHOWN, TOO_MANY_COMMANDS, DEAD_END = OUTCOMES

GOOD_VALUES = ("json-logs", "environment", "config-annotation", "no-budget", "liveness-probe", "log-level")
BAD_VALUES = ("mistyped-tag", "seal-key-id", "raft-path", "syntax", "audit-path", "node-id", "no-registration")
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
    "upgrade": ("to", "kill"),
    "apply-template": ("kill",),
    "restore": ("reinitialize", "kill"),
    "replace-member": ("servers", "kill"),
    "migrate": ("kill",),
    "respond": (),
}
_HELM_ONLY = {"change-values", "roll-back", "scale", "delete-object"}
_WEIGHTS = {"change-values": 3, "delete-pods": 3, "upgrade": 3, "scale": 2, "lose-nodes": 2, "corrupt": 2, "erase": 2}


@dataclass(frozen=True)
class Setup:
    """The cluster at the start of an episode."""

    platform: str = "chart"
    replicas: int = 3
    shamir: bool = False
    tls: bool = False
    update_strategy: str = "OnDelete"
    pod_management: str = "OrderedReady"
    local_volumes: bool = True
    retry_join: bool = False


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
        if set(action) != {"do", *ARGUMENTS[action["do"]]}:
            raise ValueError(f"{action} needs exactly these arguments: {', '.join(ARGUMENTS[action['do']])}")
    return Episode(name, Setup(**document["setup"]), tuple(document["actions"]), outcome)


def load(file: Path) -> Episode:
    """Read a replay file."""
    try:
        return parse(f"replay-{file.stem}", file.read_text())
    except (OSError, ValueError) as error:
        raise StackError(f"cannot replay {file}: {error}") from error


def draw(seed: int) -> Episode:
    """Return the episode of a seed."""
    rng = random.Random(seed)
    setup = _setup(rng)
    actions: list[Action] = [_action(rng, setup, "migrate")] if setup.platform == "standalone" else []
    kinds = [it for it in ARGUMENTS if it not in ("migrate", "respond") and _applies(it, setup)]
    for _ in range(rng.choice((2, 2, 3, 3, 4)) - len(actions)):
        if actions and rng.random() < 0.35:
            actions.append({"do": "respond"})
        (kind,) = rng.choices(kinds, [_WEIGHTS.get(it, 1) for it in kinds])
        actions.append(_action(rng, setup, kind))
    return Episode(f"explore-{seed}", setup, tuple(actions))


def _setup(rng: random.Random) -> Setup:
    (platform,) = rng.choices(("chart", "operator", "standalone"), (15, 3, 2))
    local_volumes = rng.random() < 0.5
    if platform == "operator":
        return Setup(platform, tls=True, local_volumes=local_volumes, retry_join=True)
    strategy = rng.choice(("OnDelete", "OnDelete", "RollingUpdate"))
    if platform == "standalone":
        return Setup(platform, replicas=1, shamir=True, update_strategy=strategy, local_volumes=local_volumes)
    return Setup(
        platform,
        replicas=rng.choice((1, 3, 3, 3, 3, 3, 5)),
        shamir=rng.random() < 0.4,
        tls=rng.random() < 0.4,
        update_strategy=strategy,
        pod_management=rng.choice(("OrderedReady", "Parallel")),
        local_volumes=local_volumes,
        retry_join=rng.random() < 0.6,
    )


def _applies(kind: str, setup: Setup) -> bool:
    if setup.platform == "standalone":
        return kind in ("roll-back", "delete-pods", "upgrade", "apply-template")
    if setup.platform == "operator" and kind in _HELM_ONLY:
        return False
    if kind == "replace-seal-key":
        return setup.platform == "chart" and not setup.shamir
    return setup.replicas > 1 or kind not in ("cut", "replace-member")


def _action(rng: random.Random, setup: Setup, kind: str) -> Action:
    count = setup.replicas
    most = 1 if kind in ("replace-member", "cut") else count
    values = {
        "change": rng.choice(GOOD_VALUES + BAD_VALUES),
        "replicas": rng.choice([it for it in (0, 1, 2, 3, 5) if it < count or it > count and setup.retry_join]),
        "kind": rng.choice(OBJECTS),
        "servers": sorted(rng.sample(range(count), min(most, rng.choice((1, 1, 1, count // 2 + 1, count))))),
        "returns": rng.random() < 0.3,
        "to": rng.choice((PATCH, NEW, NEW)),
        "reinitialize": rng.random() < 0.4,
        "kill": rng.choice((None, rng.randint(3, 45))),
    }
    return {"do": kind, **{name: values[name] for name in ARGUMENTS[kind]}}
