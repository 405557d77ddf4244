"""The command line of tests/real/run."""

import argparse
import os
import shutil
import sys
from pathlib import Path

from scenarios.stage import Stage

from . import gateway, helm, images, operator, packages, program, sandbox, scenarios_run, servers, tools, workers
from .board import Board
from .errors import StackError
from .external import ExternalStack
from .paths import TARGET
from .progress import say


def main(arguments):
    options = _parse(arguments)
    try:
        if options.list_stages:
            print(*Stage, sep="\n")
            return 0
        if options.list:
            return _list(options.conformance, options.stage)
        if options.embedded_only:
            return _embedded_only(options)
        if options.explore or options.replay:
            _request_episodes(options)
        operator.prepare(options.operator)
        scenarios = scenarios_run.chosen(
            options.scenarios, options.all, options.conformance, options.bench,
            chart=options.chart is not None, operators=[it.operator for it in operator.given()], stage=options.stage)
        if not scenarios and not (options.keep or options.exec):
            raise StackError("there is no scenario to run")
        nodes = workers.requested_nodes()
        helm.prepare(options.chart)
        servers.prepare(options.servers)
        if scenarios and not (options.keep or options.exec) and len(skipped := scenarios_run.reasons_to_skip(scenarios)) == len(scenarios):
            for name, reason in skipped.items():
                print(f"scenario {name}: skipped: {reason}")
                if options.results:
                    Board(options.results).record({"name": name, "result": "skipped", "reason": reason})
            return scenarios_run.SKIPPED
        program.prepare()
        if options.kubeconfig:
            return _elsewhere(options, scenarios)
        environment = _prepared()
        if any(getattr(scenario, "needs_plugins", False) for scenario in scenarios):
            tools.plugins()
        if options.prepare:
            return 0
        if options.keep or options.exec:
            return _one(options, environment)
        return _all(scenarios, options, environment, nodes)
    except StackError as error:
        print(f"tests/real/run: {error}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        return 130


def _parse(arguments):
    parser = argparse.ArgumentParser(
        prog="tests/real/run",
        description="Runs baoctl's scenarios on a real Kubernetes with real OpenBao servers, brought up on this "
        "machine for the purpose and taken down again. Without arguments: the stage ci. The exit code is 77 if "
        "no scenario has failed, but one was skipped.",
    )
    parser.add_argument("scenarios", nargs="*", metavar="SCENARIO", help="run these")
    parser.add_argument(
        "--stage", metavar="NAME", type=_stage,
        help="run the scenarios of this stage",
    )
    parser.add_argument("--list-stages", action="store_true", help="list the stages")
    parser.add_argument("--list", action="store_true", help="list the scenarios, or those of --stage")
    parser.add_argument("--all", action="store_true", help="run all of them")
    parser.add_argument(
        "--lanes", metavar="N", type=int, default=2,
        help="how many clusters at once for the scenarios that do not measure times (2)",
    )
    parser.add_argument(
        "--conformance", action="store_true",
        help="play scenario files on real servers and on the embedded cluster, and compare what baoctl decides; "
        "without names: the stage conformance, with --all: every one",
    )
    parser.add_argument(
        "--embedded-only", action="store_true",
        help="with --conformance: only print what it decides on the embedded cluster; needs no real one",
    )
    parser.add_argument(
        "--bench", action="store_true",
        help="run one scenario at a time and print timings, API requests and memory; a missed target does not "
        "fail the run; without names: the scenarios marked timed, of any stage",
    )
    parser.add_argument(
        "--chart", metavar="DIR",
        help="install the chart scenarios with helm from this checkout of openbao/openbao-helm instead of using "
        "the imitation; without names: run the chart scenarios",
    )
    parser.add_argument(
        "--operator", metavar="DIR", action="append", default=[],
        help=f"install the real openbao-operator from this directory, which contains {operator.EXPECTED}; repeat "
        "it for several versions; without names: run the scenarios that require them",
    )
    parser.add_argument(
        "--servers", metavar="DIR",
        help="also use the OpenBao binaries DIR/VERSION/bao, which replace pinned ones of the same version; "
        "the scenario chart-given-servers upgrades through them",
    )
    parser.add_argument(
        "--explore", metavar="FIRST..END", type=_seeds,
        help="run the generated episodes of these seeds, without END",
    )
    parser.add_argument("--replay", metavar="FILE", nargs="+", type=Path, default=[], help="run these episodes")
    parser.add_argument(
        "--shorten", action="store_true", help="if an episode finds harm, drop each action that the harm does not need"
    )
    parser.add_argument("--minutes", metavar="N", type=int, default=90, help="begin no episode after this time (90)")
    parser.add_argument(
        "--results", metavar="DIR", type=lambda text: Path(text).resolve(),
        help="write the result of each scenario, as soon as it ends, to DIR/entries/NAME.json; DIR must be empty",
    )
    parser.add_argument("--prepare", action="store_true", help="only install, build and fetch what it needs")
    parser.add_argument("--keep", action="store_true", help="leave a cluster running, and say how to use it")
    parser.add_argument("--kubeconfig", metavar="PATH", help="use this disposable cluster instead")
    parser.add_argument(
        "--exec", metavar="FILE",
        help="run a Python file beside the cluster, with the variable `stack`; with --keep, it replaces the "
        "demonstration cluster",
    )
    options = parser.parse_args(arguments)
    if options.stage:
        if options.scenarios:
            parser.error("--stage cannot be combined with scenarios")
        for other in ("all", "conformance", "embedded_only", "explore", "replay", "keep", "exec"):
            if getattr(options, other):
                parser.error(f"--stage cannot be combined with --{other.replace('_', '-')}")
        options.conformance = options.stage.is_conformance
        options.bench |= options.stage is Stage.BENCH
    if (options.explore or options.replay) and (options.scenarios or options.conformance or options.kubeconfig):
        parser.error("--explore and --replay cannot be combined with scenarios, --conformance or --kubeconfig")
    if options.embedded_only and not options.conformance:
        parser.error("--embedded-only goes with --conformance")
    if options.bench and (options.conformance or options.keep or options.exec):
        parser.error("--bench cannot be combined with --conformance, --keep or --exec")
    if options.servers is not None and options.kubeconfig:
        parser.error("--servers cannot be combined with --kubeconfig")
    if options.operator and (options.kubeconfig or options.conformance):
        parser.error("--operator cannot be combined with --kubeconfig or --conformance")
    if len(options.operator) > 1 and (options.keep or options.exec):
        parser.error("--operator cannot be repeated with --keep or --exec")
    return options


def _stage(text: str) -> Stage:
    stages = {str(it): it for it in Stage}
    if text not in stages:
        raise argparse.ArgumentTypeError(f"unknown stage {text!r}; the stages are {', '.join(stages)}")
    return stages[text]


def _seeds(text):
    first, _, end = text.partition("..")
    if not (first.isdecimal() and end.isdecimal() and int(first) < int(end)):
        raise argparse.ArgumentTypeError("expected a range such as 0..30")
    return range(int(first), int(end))


def _request_episodes(options):
    from explore import episode, generator, play

    episodes = [*map(generator.draw, options.explore or ()), *map(episode.load, options.replay)]
    play.request(episodes, options.minutes, options.shorten)
    options.scenarios = [it.name for it in episodes]


def _embedded_only(options):
    from conformance import cases

    program.prepare()
    return cases.embedded_only(options.scenarios, options.all, program.path())


def _list(conformance, stage):
    for scenario in scenarios_run.registered(conformance):
        if stage and scenario.stage is not stage:
            continue
        marks = f"{scenario.stage!s:16} {'timed' if scenario.alone else '':5}"
        note = " (requires --chart)" if scenario.needs_chart else ""
        note += f" (requires --operator: {scenario.operator.value})" if scenario.operator else ""
        note += f" ({scenario.nodes} nodes)" if scenario.nodes else ""
        print(f"{scenario.name:40} {marks}  {scenario.summary}{note}")
    return 0


def _elsewhere(options, scenarios):
    folder = TARGET / "external"
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    stack, board = ExternalStack(options.kubeconfig, folder), Board(options.results or folder / "board")
    stack.grant_plain_admin()
    code = scenarios_run.run(scenarios, stack, folder, board)
    concluded = scenarios_run.conclude(scenarios, board, options.conformance, options.bench)
    return code or concluded


def _prepared():
    """Everything that is built and fetched before the first sandbox; returns its environment."""
    sandbox.sweep()
    packages.install_missing()
    programs = tools.build_all()
    images.prepare()
    find = {program.name: program for folder in programs for program in folder.iterdir()}
    environment = dict(os.environ)
    environment["PATH"] = ":".join(map(str, programs)) + ":" + packages.search_path()
    environment["BAOCTL_REAL_PAUSE"] = str(find["pause"])
    environment["BAOCTL_REAL_KUBECTL"] = str(find["kubectl"])
    return environment


def _one(options, environment):
    """A cluster for a person, or for a script."""
    run = sandbox.Run()
    listener = gateway.listen() if options.keep else None
    plan = {
        "conformance": False,
        "script": str(Path(options.exec).resolve()) if options.exec else None,
        "gateway": listener.fileno() if listener else None,
    }
    try:
        return sandbox.attend(lambda: [run.begin(plan, environment, listener)])[0]
    finally:
        run.clean()
        say(f"everything is down; logs: {run.folder / 'logs'}")


def _all(scenarios, options, environment, nodes):
    """First what measures, with nothing beside it; then the rest, in several clusters at once."""
    holder = sandbox.Run()
    try:
        board = Board(options.results or holder.folder / "board")
        plan = {"board": str(board.folder), "conformance": options.conformance, "script": None, "gateway": None}
        directories = {it.operator: str(it.directory) for it in operator.given()}
        groups = {}
        for scenario in scenarios:
            # An operator would reconcile every cluster of its stack, so each gets stacks of its own.
            most = 1 if scenario.alone or options.bench else options.lanes
            wanted = (directories[it] for it in (scenario.first_operator, scenario.operator) if it in directories)
            # The upgrade of an operator cannot be undone, so such a scenario shares no stack.
            owner = scenario.name if scenario.first_operator else ""
            key = (most, os.pathsep.join(wanted), scenario.nodes or nodes, owner)
            groups.setdefault(key, []).append(scenario.name)
        code = 0
        for (most, directory, size, _), names in sorted(groups.items()):
            own = {**environment, workers.VARIABLE: str(size), operator.VARIABLE: directory}
            if code != 130:
                code = _lanes(names, min(most, len(names)), plan, own) or code
        concluded = scenarios_run.conclude(scenarios, board, options.conformance, options.bench)
        return code or concluded
    finally:
        holder.clean()
        say("everything is down")


def _lanes(names, count, plan, environment):
    """Run scenarios in `count` sandboxes, each taking the next one; returns the worst exit code."""
    if not names:
        return 0
    runs = [sandbox.Run() for _ in range(count)]
    plan = {**plan, "scenarios": names}
    environment = {**environment, "BAOCTL_REAL_LANES": str(count)}
    letters = [{"BAOCTL_REAL_LANE": chr(ord("a") + lane)} if count > 1 else {} for lane in range(count)]
    try:
        return max(sandbox.attend(lambda: (
            run.begin(plan, {**environment, **letter}) for run, letter in zip(runs, letters))))
    finally:
        for run in runs:
            run.clean()
        say(f"logs: {', '.join(str(run.folder) for run in runs)}")


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
