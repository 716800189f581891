"""`swarmscope node`: test real programs that speak the Maelstrom protocol."""

from __future__ import annotations

import os
from collections.abc import Callable, Sequence
from contextlib import ExitStack
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING, Any

import click

from app.base.reports.plaintext import print_error
from app.base.storage.files import STDOUT
from app.base.system.platforms import program_command
from app.entry.commandline import screen
from app.entry.commandline.options import (
    RECORDING_NEEDS_FILE,
    SCRIPT_NEEDS_FILE,
    Decorator,
    check_outputs,
    force_option,
    print_warnings,
    read_script,
    script_option,
    viewing_options,
)
from app.entry.commandline.search_options import SearchOptions, is_given, search_options
from app.entry.commandline.types import ParameterValue, Seed, UserPath, VirtualTime, once_option
from engine.base.duration import seconds
from engine.base.numbers import MAX_SEED

if TYPE_CHECKING:
    from app.entry.commandline.node_tests import FinishedTest, RunOptions
    from engine.base.commands.vocabulary import ScheduledCommand

SCENARIO, VIRTUAL_TIME_SCENARIO = "node", "node-virtual-time"
VIEWING_OPTIONS = ("mouse", "read_only", "fps")
NOT_FOR_HUNT = ("test_count", "nemesis_interval", "log_stderr", "log_net_send", "log_net_recv")
PARAMETER = ParameterValue(SCENARIO)
_DASHES = "\N{EN DASH}\N{EM DASH}"
_NO_SSH = "the nodes are local processes, so remove it"
INAPPLICABLE_OPTIONS = {
    "--nodes-file": "list the names with --nodes n1,n2,n3",
    "--logging-json": "use --json for results in JSON",
    "--leave-db-running": f"use --record FILE, and inspect the run with `{program_command()} replay FILE`",
    "--username": _NO_SSH,
    "--password": _NO_SSH,
    "--ssh-private-key": _NO_SSH,
    "--strict-host-key-checking": _NO_SSH,
    "--no-ssh": _NO_SSH,
}
"""The options that Maelstrom inherits from Jepsen and that cannot apply here, with what to do instead."""

_HAS_SEPARATOR = "swarmscope.node.has_separator"  # a key of the context: whether the command line has `--`


class _NodeCommand(click.Command):
    """Without `--bin`, the first argument starts the program's command line. With it, options may follow arguments."""

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        ctx.meta[_HAS_SEPARATOR] = "--" in args
        try:
            ctx.allow_interspersed_args = "executable" in self.make_parser(ctx).parse_args(list(args))[0]
            return super().parse_args(ctx, args)
        except click.NoSuchOption as error:
            if advice := INAPPLICABLE_OPTIONS.get(error.option_name):
                raise click.UsageError(f"{error.option_name} does not apply to Swarmscope; {advice}", ctx) from None
            raise


class _NodeCount(ParameterValue):
    """The value of `--node-count`, which sets the parameter `nodes`."""

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> str:
        return super().convert(value, click.Option(["--node-count", "nodes"]), ctx)


def _parameter(*names: str, metavar: str, help: str) -> Decorator:
    """Return an option that sets the scenario's parameter of the same name."""
    return click.option(*names, type=PARAMETER, metavar=metavar, help=help)


@click.command(cls=_NodeCommand, context_settings={"allow_interspersed_args": False})
@click.option(
    "--bin",
    "executable",
    metavar="FILE",
    type=UserPath(),
    help="The node's executable. It also selects Maelstrom's node names, units and defaults.",
)
@_parameter(
    "-w",
    "--workload",
    metavar="WORKLOAD",
    help="echo, unique-ids, broadcast, g-set, g-counter, pn-counter, lin-kv, kafka, txn-list-append or "
    "txn-rw-register (default with --bin: lin-kv).",
)
@click.option(
    "--virtual-time",
    is_flag=True,
    help="Run a Python, Node.js or WebAssembly program on the simulation's clock, so that the test can be repeated, "
    "rewound and branched.",
)
@click.option(
    "--hunt", is_flag=True, help="Search in virtual time for faults that make a check fail, and minimize them."
)
@click.option(
    "--real-time",
    is_flag=True,
    help="With --hunt, search on the real clock, which works for any program. --jobs then limits the clusters that run "
    "at once.",
)
@search_options(
    faults_help="With --hunt, inject only these faults, such as crash,loss. Default: partition,loss,reorder,latency."
)
@click.option("--node-count", type=_NodeCount(SCENARIO), metavar="N", help="Number of processes (default: 5).")
@click.option("--nodes", metavar="N|NAMES", help="Number of processes, or their names, such as n1,n2.")
@click.option("-n", "--node", multiple=True, metavar="NAME", help="Name of one process. Repeat it for more.")
@_parameter("--rate", metavar="N", help="Requests per second, from all clients together (default: 20; 5 with --bin).")
@_parameter("--time-limit", metavar="T", help="How long clients send requests (default: 20s; 60s with --bin).")
@click.option("--concurrency", metavar="N", help="Number of clients, such as 10, or 2n for two per node (default: 1n).")
@_parameter("--clients", metavar="N", help="Clients per node (default: 1; without --bin, more at high rates).")
@once_option("--nemesis", metavar="FAULTS", help="Random faults, separated by commas: partition, kill, pause.")
@click.option(
    "--nemesis-interval",
    type=VirtualTime(),
    metavar="T",
    help="Mean time between the starts and ends of random faults (default: 10s).",
)
@click.option(
    "--service-faults",
    is_flag=True,
    help="With --hunt or --nemesis partition, also disturb the links between nodes and services such as lin-kv.",
)
@script_option
@click.option(
    "--command",
    "commands",
    multiple=True,
    metavar="TEXT",
    help="Run this command, like a line of --script. Repeat it for more.",
)
@click.option(
    "--latency",
    metavar="T",
    help="Mean delay among nodes and services, such as 100ms. A bare number is seconds, or milliseconds with --bin.",
)
@click.option(
    "--latency-dist",
    "latency_model",
    type=click.Choice(["constant", "uniform", "exponential"], case_sensitive=False),
    metavar="TYPE",
    help="Distribution of delays: constant (default), uniform or exponential.",
)
@_parameter(
    "--topology",
    "neighbours",
    metavar="SHAPE",
    help="Neighbours suggested for broadcast: grid (default), line, total, tree2, tree3 or tree4.",
)
@once_option(
    "--consistency-models",
    type=PARAMETER,
    metavar="MODELS",
    help="Models that transactions must satisfy, such as read-committed (default: strict-serializable).",
)
@_parameter("--key-count", metavar="N", help="Keys that transactions and kafka use at a time (default: 10).")
@_parameter("--max-txn-length", metavar="N", help="Most operations in a transaction (default: 4).")
@_parameter("--max-writes-per-key", metavar="N", help="Writes after which a key is replaced (default: 16).")
@click.option(
    "--availability", metavar="SHARE", help="Fail unless this share of requests succeeds, such as 0.99, 99% or total."
)
@_parameter("--timeout", metavar="T", help="How long a client waits for a reply (default: 5s; 1s for lin-kv).")
@_parameter("--recovery", metavar="T", help="Quiet time before the final reads (default: 10s).")
@click.option(
    "--init-timeout", type=VirtualTime(), default="10s", metavar="T", help="Time to answer init (default: 10s)."
)
@click.option(
    "--seed",
    type=Seed(),
    metavar="N",
    default=0,
    show_default=True,
    help="Seed of clients, network and faults, and of the nodes in virtual time.",
)
@click.option(
    "--test-count",
    type=click.IntRange(1, 100_000),
    default=1,
    metavar="N",
    help="Run headless up to N times, with consecutive seeds, until a test fails.",
)
@click.option("--record", metavar="FILE", type=UserPath(), help="Write a recording of the last test for `replay`.")
@force_option
@click.option("--json", "as_json", is_flag=True, help="Run headless and print JSON.")
@click.option("--headless", is_flag=True, help="Run headless and print text. This is the default without a terminal.")
@click.option("--log-stderr", is_flag=True, help="Run headless and print the nodes' standard error.")
@click.option("--log-net-send", is_flag=True, help="Run headless and print the messages that nodes send.")
@click.option("--log-net-recv", is_flag=True, help="Run headless and print the messages that nodes receive.")
@click.option("--real-clocks", is_flag=True, help="Do not use libfaketime to hide pauses from the nodes.")
@viewing_options
@click.argument("arguments", nargs=-1, metavar="[-- PROGRAM [ARGS]...]", type=click.UNPROCESSED)
def node(
    executable: str | None,
    arguments: tuple[str, ...],
    script: str | None,
    commands: tuple[str, ...],
    record: str | None,
    force: bool,
    as_json: bool,
    headless: bool,
    init_timeout: int,
    real_clocks: bool,
    virtual_time: bool,
    hunt: bool,
    real_time: bool,
    seed: int,
    test_count: int,
    **options: Any,
) -> int:
    """Test a real program that speaks the Maelstrom protocol.

    It takes the options of `maelstrom test`. Each node is a process of the --bin FILE, which gets any arguments after
    --, or else of PROGRAM. Simulated clients send the workload's requests, and a checker judges the replies. The usual
    keys and scripts crash, restart, freeze, partition and delay the processes.

    With --hunt, it searches many short tests as `swarmscope hunt` does. It minimizes the faults, the nodes and the
    requests of one that fails, and prints the command that repeats it.

    Exit status: 0 if no check fails, 1 if one does, 2 for invalid input or a program that does not follow the protocol,
    130 after Ctrl+C.
    """
    from app.entry.commandline.node_tests import RunOptions, run_in_real_time, run_in_virtual_time
    from app.runs.real_programs.node.console_log import ConsoleLog
    from app.runs.real_programs.node.options import plan_test, search_params
    from app.runs.real_programs.node.virtual_time import ProgramUnderTest
    from app.runs.real_programs.realtime.processes import check_program
    from app.runs.real_programs.virtual.program import recognize_program

    search = SearchOptions(*[options.pop(name) for name in SearchOptions._fields])
    _check_mode(hunt=hunt, virtual_time=virtual_time, real_time=real_time)
    viewing = {name: options.pop(name) for name in VIEWING_OPTIONS}
    log = ConsoleLog(*[options.pop(name) for name in ("log_stderr", "log_net_send", "log_net_recv")])
    headless = headless or hunt or as_json or bool(log) or test_count > 1 or not screen.has_terminal()
    program = _read_program(executable, arguments, options["workload"])
    _check_files(program, script, record, headless=headless)
    scheduled = _read_commands(script, commands, VIRTUAL_TIME_SCENARIO if virtual_time or hunt else SCENARIO)
    test = plan_test(options, scheduled, is_maelstrom=executable is not None)
    if test.has_service_faults and not hunt and "partition" not in test.faults:
        raise click.UsageError("--service-faults needs --hunt or --nemesis partition; add one, or remove it")
    warnings = [*test.warnings, *_mistyped_options(program[1:] if executable else ())]
    if hunt:
        from app.entry.commandline.node_hunt import hunt_program
        from app.entry.commandline.node_real_time_hunt import hunt_in_real_time

        params = search_params(test, options) | {"init_timeout": str(seconds(init_timeout))}
        print_warnings(warnings)
        run_search = hunt_in_real_time if real_time else hunt_program
        return run_search(program, replace(test, params=params), search, seed, record, force=force, as_json=as_json)
    run_options = RunOptions(headless, viewing, log, seconds(init_timeout), record, force)
    with ExitStack() as stack:
        if virtual_time:
            recognized = recognize_program(program)
            warnings += recognized.warnings()
            run_test = partial(run_in_virtual_time, stack.enter_context(ProgramUnderTest(recognized)), test)
        else:
            check_program(program)
            run_test = partial(run_in_real_time, program, test, real_clocks=real_clocks)
        print_warnings(warnings)
        finished = _run_until_failure(run_test, seed, test_count, run_options, strict=search.strict)
    return finished.status or finished.print_result(as_json=as_json, strict=search.strict)


def _check_mode(*, hunt: bool, virtual_time: bool, real_time: bool) -> None:
    """Raise UsageError for an option that would have no effect."""
    if virtual_time and real_time:
        raise click.UsageError("--virtual-time and --real-time select different clocks; keep one of them")
    for option in click.get_current_context().command.params:
        if not is_given(option.name or ""):
            continue
        flag = option.opts[0]
        if option.name in SearchOptions._fields and option.name != "strict" and not hunt:
            raise click.UsageError(f"{flag} applies only to a search; add --hunt, or remove {flag}")
        if option.name in NOT_FOR_HUNT and hunt:
            raise click.UsageError(f"{flag} does not apply to a search; remove it or --hunt")
        if option.name == "real_clocks" and (hunt or virtual_time) and not real_time:
            raise click.UsageError(f"{flag} does not apply in virtual time; remove it")


def _read_commands(script: str | None, texts: Sequence[str], scenario: str) -> list[ScheduledCommand]:
    """Return the commands of `--script` and `--command`. Raise SwarmscopeError."""
    from scenarios import launch
    from scenarios.registry import find

    kind = find(scenario)
    return [*(read_script(script, kind) or ()), *launch.read_script("\n".join(texts), kind, "--command", typed=True)]


def _run_until_failure(
    run_test: Callable[[int, RunOptions], FinishedTest], seed: int, count: int, options: RunOptions, *, strict: bool
) -> FinishedTest:
    """Run up to `count` tests with consecutive seeds, and return the last one. With `strict`, each must pass."""
    for number in range(1, count + 1):
        finished = run_test(seed, options)
        if finished.status:
            break
        finished.data["tests"] = number
        if count > 1:
            outcome = {True: "passed", False: "failed", None: "inconclusive"}[finished.data["valid"]]
            print_error(f"test {number} of {count}, --seed {seed}: {outcome}")
        if finished.data["valid"] is False or (strict and not finished.data["valid"]):
            break
        seed, options = (seed + 1) % (MAX_SEED + 1), options._replace(force=True)
    return finished


def _read_program(executable: str | None, arguments: Sequence[str], workload: str | None) -> tuple[str, ...]:
    """Return the command that starts a node. As in Maelstrom, `--bin` needs no ./ before a file's name."""
    if executable is not None:
        is_local_name = os.sep not in executable and os.path.lexists(executable)
        return f".{os.sep}{executable}" if is_local_name else executable, *arguments
    if not arguments:
        raise click.UsageError("name the node's program with --bin FILE, or after --")
    if workload is None and arguments[0] == "test":
        raise click.UsageError("`swarmscope node` replaces both words of `maelstrom test`; remove `test`")
    if workload is None:
        raise click.UsageError("Missing option '-w' / '--workload'.")
    return tuple(arguments)


def _mistyped_options(arguments: Sequence[str]) -> list[str]:
    """Return warnings about arguments of the --bin program that were probably meant for Swarmscope."""
    dashes = [  # web pages turn an option's first hyphen into a dash
        f"{word} has a typographic dash, so it goes to the program; did you mean --{word.lstrip(_DASHES + '-')}?"
        for word in arguments
        if word.startswith(tuple(_DASHES))
    ]
    if dashes or not arguments or click.get_current_context().meta[_HAS_SEPARATOR]:
        return dashes
    return [
        f"{arguments[0]} goes to the program as an argument. If it belongs to an option, join that option's values "
        "with commas; otherwise, put it after --"
    ]


def _check_files(program: Sequence[str], script: str | None, record: str | None, *, headless: bool) -> None:
    check_outputs((record,), (script, *program))
    if record == STDOUT:
        raise click.UsageError(RECORDING_NEEDS_FILE)
    if script == "-" and not headless:
        raise click.UsageError(SCRIPT_NEEDS_FILE)
