"""Draws an episode from a seed."""

import random
from dataclasses import replace

from .changes import CHANGES, FATAL, FATAL_IN_TEMPLATE
from .episode import ARGUMENTS, DEAD_END, NEW, OBJECTS, OLD, PATCH, TOO_MANY_COMMANDS, Action, Episode, Setup

_HELM_ONLY = {"change-values", "roll-back", "scale", "delete-object"}
_WEIGHTS = {"change-values": 2, "delete-pods": 2, "upgrade": 4, "lose-nodes": 6, "drain": 4, "corrupt": 2, "erase": 2}
# The actions that a batch could otherwise lack, by the seed's remainder of 15.
_REQUIRED = {1: "lose-nodes", 3: "migrate", 8: "restore", 11: "lose-nodes"}


def draw(seed: int) -> Episode:
    """Return the episode of a seed. Of any 15 consecutive seeds, nine are planned changes, and five have one server."""
    rng, is_single = random.Random(seed), seed % 3 == 0
    setup, actions = {0: _planned_change, 2: _planned_change, 4: _bad_commit}.get(seed % 5, _incident)(rng, is_single)
    while (required := _REQUIRED.get(seed % 15)) and all(it["do"] != required for it in actions):
        setup, actions = _incident(rng, is_single)
    has_three_faults = sum(it["do"] != "respond" for it in actions) >= 3
    return Episode(f"explore-{seed}", setup, tuple(actions), DEAD_END if has_three_faults else TOO_MANY_COMMANDS)


def _planned_change(rng: random.Random, is_single: bool) -> tuple[Setup, list[Action]]:
    (platform,) = rng.choices(("chart", "operator", "blue-green"), (8, 1, 0 if is_single else 2))
    setup = _setup(rng, platform, is_single)
    setup = replace(
        setup,
        anti_affinity=setup.nodes >= setup.replicas,
        printed_role=rng.random() < 0.4,
        round_trip_ms=rng.choice((0, 0, 0, 150)),
    )
    before = [_action(rng, setup, "cordon")] if setup.nodes > 1 and rng.random() < 0.25 else []
    if platform != "chart" or rng.random() < 0.2:
        return setup, [*before, {**_action(rng, setup, "upgrade"), "kill": None}]
    return setup, [*before, {**_action(rng, setup, "roll-out"), "to": rng.choice((OLD, OLD, PATCH, NEW))}]


def _bad_commit(rng: random.Random, is_single: bool) -> tuple[Setup, list[Action]]:
    setup = replace(_setup(rng, "chart", is_single), printed_role=True)
    to = rng.choice((OLD, OLD, PATCH, NEW, NEW))
    action: Action = {
        "do": "revert",
        "change": rng.choice(FATAL if to == OLD else FATAL_IN_TEMPLATE),
        "servers": [rng.randrange(setup.replicas)],
        "to": to,
        "pending": rng.random() < 0.5,
        "forward": to != OLD and rng.random() < 0.5,
    }
    # With RollingUpdate, Kubernetes would roll out the new version without baoctl.
    return replace(setup, update_strategy="OnDelete") if action["forward"] else setup, [action]


def _incident(rng: random.Random, is_single: bool) -> tuple[Setup, list[Action]]:
    weights = (1, 1, 0, 0) if is_single else (7, 0, 2, 1)
    (platform,) = rng.choices(("chart", "standalone", "operator", "blue-green"), weights)
    setup = _setup(rng, platform, is_single)
    if platform == "blue-green":
        return setup, [{**_action(rng, setup, "upgrade"), "kill": rng.randint(10, 70)}]
    actions: list[Action] = [_action(rng, setup, "migrate")] if platform == "standalone" else []
    kinds = [it for it in ARGUMENTS if _applies(it, setup)]
    for _ in range(rng.choice((1, 2, 2, 2, 3)) - len(actions)):
        if actions and rng.random() < 0.35:
            actions.append({"do": "respond"})
        (kind,) = rng.choices(kinds, [_WEIGHTS.get(it, 1) for it in kinds])
        actions.append(_action(rng, setup, kind))
    fits = 1 < setup.replicas <= setup.nodes and all(it["do"] != "scale" for it in actions)
    return replace(setup, anti_affinity=fits and rng.random() < 0.6), actions


def _setup(rng: random.Random, platform: str, is_single: bool) -> Setup:
    if platform in ("operator", "blue-green"):
        return Setup(platform, replicas=1 if is_single else 3, tls=True, retry_join=True)
    strategy = rng.choice(("OnDelete", "OnDelete", "RollingUpdate"))
    if platform == "standalone":
        return Setup(platform, replicas=1, seal="shamir", update_strategy=strategy)
    nodes = rng.choice((1, 3, 3))
    return Setup(
        platform,
        replicas=1 if is_single else rng.choices((3, 5), (7, 1))[0],
        nodes=nodes,
        seal=rng.choice(("shamir", "shamir", "static", "transit")),
        tls=rng.random() < 0.4,
        update_strategy=strategy,
        pod_management=rng.choice(("OrderedReady", "Parallel")),
        local_volumes=rng.random() < 0.5,
        retry_join=rng.random() < 0.6,
        network_policy=nodes > 1 and rng.random() < 0.5,
    )


def _applies(kind: str, setup: Setup) -> bool:
    if setup.platform == "standalone":
        return kind in ("roll-back", "delete-pods", "upgrade", "apply-template")
    if (
        kind in ("migrate", "respond", "roll-out", "revert", "cordon")
        or setup.platform == "operator"
        and kind in _HELM_ONLY
    ):
        return False
    return {
        "replace-seal-key": setup.platform == "chart" and setup.seal == "static",
        # The key service keeps its key in memory, on one of the nodes.
        "lose-nodes": setup.nodes > 1 and setup.seal != "transit",
        "drain": setup.nodes > 1,
        "cut": setup.nodes == 1 and setup.replicas > 1,
        "replace-member": setup.replicas > 1,
    }.get(kind, True)


def _action(rng: random.Random, setup: Setup, kind: str) -> Action:
    count, is_mistake = setup.replicas, rng.random() < 0.5
    most = {"replace-member": 1, "cut": 1, "cordon": 1, "drain": 1, "lose-nodes": 2}.get(kind, count)
    changes = [name for name, it in CHANGES.items() if bool(it.clue) == is_mistake]
    # A chart bump is the most common commit.
    changes += [] if is_mistake else ["chart-bump"] * 5
    values = {
        "change": rng.choice(changes),
        "replicas": rng.choice([it for it in (0, 1, 2, 3, 5) if it < count or it > count and setup.retry_join]),
        "kind": rng.choice(OBJECTS),
        "servers": sorted(rng.sample(range(count), min(most, rng.choice((1, 1, 1, count // 2 + 1, count))))),
        "returns": rng.random() < 0.3,
        "to": rng.choice((PATCH, NEW, NEW)),
        "reinitialize": rng.random() < 0.4,
        "kill": rng.choice((None, rng.randint(3, 45))),
    }
    return {"do": kind, **{name: values[name] for name in ARGUMENTS[kind]}}
