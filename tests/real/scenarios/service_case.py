"""Steps shared by the drills that judge a cluster as its clients do."""

import contextlib
import http.client
import json
from typing import Any

from fixture import names
from fixture.chart import ChartCluster
from fixture.node import exchange
from fixture.waiting import until
from stack.scenarios_run import Context

from .base import Baoctl, check
from .drill_case import TEXT, VERSION, Document, problems, read_status
from .repair_case import Case, self_joining

# If one of three endpoints is dead, all of these requests miss it once in 190,000 times.
_REQUESTS = 30


def serving(ctx: Context, **values: Any) -> tuple[Case, ChartCluster]:
    """Install a release with only one image, and store the secret that `healthy` reads back."""
    case, cluster = self_joining(ctx, VERSION, to=VERSION, **values)
    case.store(TEXT)
    return case, cluster


def reported(case: Case, problem_id: str, seconds: float = 60) -> Document:
    """Return a problem as soon as `status` reports it, whatever else it reports."""

    def find() -> Document:
        found = problems(read_status(case))
        matching = [it for it in found if it["id"] == problem_id]
        check(matching, f"{case.runs[-1].name} reports {[(it['id'], it['message']) for it in found]}")
        return matching[0]

    return dict(until(find, seconds, f"status reports {problem_id}", every=2))


def commands(problem: Document, containing: str = "") -> list[list[str]]:
    """Return the printed commands that contain this text, each beginning with its program."""
    steps = [it["command"] for it in problem.get("nextSteps", ()) if "command" in it]
    lines = [[it["program"], *it["args"]] for it in steps]
    return [it for it in lines if containing in " ".join(it)]


def first_command(problem: Document, containing: str = "") -> list[str]:
    """Return the first of `commands`, which must exist."""
    found = commands(problem, containing)
    check(found, f"no command with {containing!r} is printed: {problem}")
    return found[0]


def check_mentions(output: object, *texts: str) -> None:
    """Check that some output has each of these texts, ignoring case."""
    printed = json.dumps(output)
    missing = [it for it in texts if it.lower() not in printed.lower()]
    check(not missing, f"{missing} is missing from {printed[-3000:]}")


def check_exit(case: Case, *codes: int) -> None:
    """Check the exit code of `status --check`."""
    case.start("status", *case.on, *case.flags, "--check").finish(codes, seconds=90)


def restart(case: Case, *flags: str) -> Baoctl:
    """Start a rolling restart. Later commands keep the administrator's token, so that they can resume it."""
    case.token = case.cluster.token()
    return case.start(*case.words("upgrade rolling", "--restart", *flags), output="ndjson")


def serves_every_request(cluster: ChartCluster, service: str) -> bool:
    """Return whether a client can write through a Service's ClusterIP, with a new connection each time."""
    address = cluster.object("services", service)["spec"]["clusterIP"]

    def is_served() -> bool:
        with contextlib.closing(http.client.HTTPConnection(address, names.API_PORT, timeout=5)) as connection:
            try:
                return bool(exchange(connection, "POST", "kv/data/client", {"data": {}}, cluster.token()).status == 200)
            except OSError:
                return False

    return all(is_served() for _ in range(_REQUESTS))


def check_services(cluster: ChartCluster) -> None:
    """Check that each Service for clients serves every request, once kube-proxy has applied its endpoints."""
    services = [cluster.name + suffix for suffix in ("-active", "", "-standby")]

    def all_serve() -> bool:
        failing = [it for it in services if not serves_every_request(cluster, it)]
        check(not failing, f"requests to {failing} fail")
        return True

    until(all_serve, 45, "every Service serves its clients", every=1)
