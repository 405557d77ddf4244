"""What the user wants from a command. A goal comes from the command line, never from baoctl's result."""

from collections.abc import Callable, Collection
from functools import partial
from pathlib import Path

from fixture.waiting import until

from . import checks, ledger
from .world import World

# Returns what is still missing.
Goal = Callable[[], str]


def option(words: list[str], flag: str) -> str:
    """Return the value of a flag, or nothing."""
    return words[words.index(flag) + 1] if flag in words else ""


def of(world: World, words: list[str]) -> dict[str, Goal]:
    """Return the named goal of a command that is about to run, if it has one of its own."""
    if "--dry-run" in words or "--write-values" in words:
        return {}
    if words[0] == "upgrade":
        old = [it.uid for it in world.servers()] if "--restart" in words else []
        version = option(words, "--to")
        snapshot = option(words, "--snapshot") if old or _other_versions(world, version) else ""
        earlier = set(world.ledger.changes)
        name = f"restart {version}" if old else f"upgrade {version}"
        return {name: lambda: rolled_out(world, version, old) or _saved(world, snapshot, earlier)}
    if words[0] == "restore":
        kept = kept_writes(world, words) or set()
        later = [it for it in world.ledger.changes if not it.token and it.key not in kept]
        return {"restore": partial(_restored, world, later[-10:])}
    if words[0] == "migrate":
        return {"migrate": partial(_migrated, world)}
    if words[:2] == ["repair", "member"] and (
        pod := next((it for it in words if it in world.cluster.shape.pods()), "")
    ):
        is_empty = any(it.name == pod and (it.health() or {}).get("initialized") is False for it in world.servers())
        return {f"member {pod}": partial(_replaced, world, pod, None if is_empty else _raft_log(world, pod))}
    if words[:2] == ["repair", "quorum"] and "--survivor" in words:
        return {"quorum": partial(_works, world)}
    if words[:2] == ["repair", "start"]:
        return {"start": partial(_started, world)}
    return {}


def kept_writes(world: World, words: list[str]) -> set[str] | None:
    """Return the writes of the snapshot or the survivor, if the command consents to lose the others."""
    if words[0] == "restore":
        return ledger.stored_in_snapshot(world.ctx.workdir / next(it for it in words if ".snap" in it))
    if "--accept-data-loss" in words and (volume := _volume(world, option(words, "--survivor"))):
        return ledger.stored_in([volume])
    return None


def wanted_version(world: World, requested: str) -> str:
    """Return the version that the user wants. A chart's user can correct the values during a run."""
    if world.is_chart:
        return world.release.values.image.rpartition(":")[2]
    return requested or str(world.cluster.resource()["spec"]["version"])


def with_old_template(world: World) -> list[str]:
    """Return the pods that lack their StatefulSet's template."""
    # After a blue/green upgrade, the operator removes the join settings from the template and keeps the pods.
    if world.cluster.shape.blue_green:
        return []

    def revisions() -> tuple[set[str]] | None:
        sets = world.cluster.api.get(world.cluster.shape.path("statefulsets"))["items"]
        is_observed = all(it["status"].get("observedGeneration") == it["metadata"]["generation"] for it in sets)
        return ({it["status"]["updateRevision"] for it in sets},) if is_observed else None

    (new,) = until(revisions, 30, "Kubernetes has seen the template", tolerate=())
    return [
        name for name, it in world.pods().items() if it["metadata"]["labels"]["controller-revision-hash"] not in new
    ]


def with_old_configuration(world: World) -> list[str]:
    """Return the unsealed servers that have started with another configuration than the values have."""
    # The default configuration of a standalone server is the chart's.
    if not world.is_chart or world.release.values.standalone:
        return []
    wanted, read = world.release.values.config().split(), ("-c", "openbao", "--", "cat", "/tmp/storageconfig.hcl")
    return [it.name for it in checks.unsealed(world) if world.kubectl("exec", it.name, *read).split() != wanted]


def outdated(world: World) -> list[str]:
    """Return some of the pods that a restart would change, if there are any."""
    return with_old_template(world) or with_old_configuration(world)


def _other_versions(world: World, requested: str) -> str:
    version = wanted_version(world, requested)
    versions = {it.name: (it.health() or {}).get("version") for it in world.servers() if not it.leaving}
    return f"the servers run {versions}, not {version}" if set(versions.values()) - {None, version} else ""


def lag(world: World, requested: str, old_uids: Collection[str] = ()) -> str:
    """Return how the servers differ from the wanted version and template."""
    if evidence := _other_versions(world, requested):
        return evidence
    kept = outdated(world) or [it.name for it in world.servers() if it.uid in old_uids and not it.leaving]
    return f"{kept} were not replaced" if kept else ""


def rolled_out(world: World, requested: str, old_uids: Collection[str] = ()) -> str:
    """Return how the servers lag, or fail to work."""
    return lag(world, requested, old_uids) or _works(world)


def _saved(world: World, snapshot: str, earlier: set[ledger.Change]) -> str:
    if not snapshot:
        return ""
    file = world.ctx.workdir / snapshot
    stored = ledger.stored_in_snapshot(file) if file.exists() else set()
    lacking = {it.key for it in world.ledger.expected() if it in earlier} - stored
    return f"{snapshot} lacks {len(lacking)} earlier writes" if lacking else ""


def _works(world: World) -> str:
    names = [it.name for it in world.servers() if not it.leaving]
    return checks.disagreement(world) or checks.instability(world, names) or checks.failing_services(world)


def _restored(world: World, later: list[ledger.Change]) -> str:
    if evidence := _works(world):
        return evidence
    token = world.cluster.token()
    kept = [it.name for it in checks.unsealed(world) if ledger.missing(later, it, token) != later]
    return f"{kept} have writes that the snapshot lacks" if kept else checks.lost_data(world)


def _migrated(world: World) -> str:
    if evidence := _works(world):
        return evidence
    storage = world.cluster.admin("GET", "sys/seal-status").body["storage_type"]
    return "" if storage == "raft" else f"the server has {storage} storage"


def _started(world: World) -> str:
    # A pod without a claim has no data to contribute, and is left to the StatefulSet.
    absent = {it for n, it in enumerate(world.cluster.shape.pods()) if n in world.claims()} - world.pods().keys()
    return f"{sorted(absent)} do not exist" if absent else ""


def _volume(world: World, pod: str) -> Path | None:
    claim = world.cluster.object("persistentvolumeclaims", f"data-{pod}")
    return world.volumes().get(claim["spec"].get("volumeName")) if claim else None


def _raft_log(world: World, pod: str) -> tuple[Path, int] | None:
    volume = _volume(world, pod)
    return (log, log.stat().st_ino) if volume and (log := volume / "raft/raft.db").exists() else None


def _replaced(world: World, pod: str, old_log: tuple[Path, int] | None) -> str:
    if old_log and _raft_log(world, pod) == old_log:
        return f"{pod} still has its old data"
    if evidence := checks.instability(world, [pod]):
        return evidence
    return "" if pod in world.cluster.voters() else f"{pod} is not a voter"
