"""`swarmscope node --hunt`: searches a program's runs, and prints the command that repeats a failure."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

import click

from app.base.storage.files import shell_quote
from app.base.system.platforms import program_command
from app.entry.commandline.hunt_command import HuntCommand
from app.entry.commandline.options import print_warnings
from app.entry.commandline.search_options import SearchOptions, check_recording_path, is_given
from app.runs.hunts.counterexample import replay_to_violation
from app.runs.real_programs.node.options import NodeTest, plan_test
from app.runs.real_programs.node.search import ClusterHuntSpec, NodeHuntSpec, choose_faults, plan_search
from app.runs.real_programs.node.virtual_time import ProgramUnderTest
from app.runs.real_programs.realtime.processes import ProgramError
from app.runs.real_programs.virtual.program import recognize_program
from engine.base.duration import SECOND, format_duration
from engine.base.quoting import join_words
from engine.declarations.params import find_spec, read_params, specs
from engine.tools.hunt.schedule import Schedule
from engine.tools.hunt.search_space import SearchSpace
from engine.tools.hunt.trial import NO_CODE_RAISES, TrialResult
from scenarios.real_programs.node.virtual_time.params import VirtualTimeParams
from scenarios.real_programs.node.virtual_time.search import SearchedNodes

NOT_REPEATED = "the failure did not occur again with the same seed and faults, so the program is not deterministic"
CHOSEN_PARAMS = {
    "nodes": ("nodes", "node_count", "node"),
    "rate": ("rate",),
    "time_limit": ("time_limit",),
    "clients": ("clients", "concurrency"),
    "latency": ("latency",),
}
"""The parameters that a search chooses, unless one of these options is given."""


def hunt_program(
    command: Sequence[str],
    test: NodeTest,
    options: SearchOptions,
    seed: int,
    record: str | None,
    *,
    force: bool,
    as_json: bool,
) -> int:
    """Search the runs of the program that `command` starts, and return the exit status. Raise SwarmscopeError."""
    check_recording_path(record, (), force=force)
    options.check_exhaustive(has_script=bool(test.script))
    faults = choose_faults(options.fault_kinds(), test.faults)
    recognized = recognize_program(command)
    print_warnings(list(recognized.warnings()))
    with ProgramUnderTest(recognized, SearchedNodes) as program:
        spec = plan_search(program, test, seed, faults, options.invariant, options.exhaustive_options(test.script))
        return NodeHuntCommand(spec, command).run(options, record, force=force, as_json=as_json)


class ClusterHuntCommand(HuntCommand):
    """Reports the search of the program that `command` starts in terms of `swarmscope node`."""

    clock_options: tuple[str, ...] = ()

    has_atomic_handlers = False

    def __init__(self, spec: ClusterHuntSpec, command: Sequence[str]) -> None:
        super().__init__(spec)
        self._calibration = spec.calibration
        self._command = command

    def warnings(self, space: SearchSpace) -> list[str]:
        warning = self._calibration.warning
        return [warning] if warning else []  # `node` has printed those about its options.

    def confirm(self, counterexample: TrialResult | None) -> dict[str, Any]:
        """Return the further keys of `--json`. Raise ProgramError if the program has ended the test without a verdict.

        The output has the keys of [`hunt`](#hunt), and these.

        Keys:
            command: The command that repeats the failed test, or null.
            nondeterminism: As in [`node`](#node). It is always null in real time.
            time_factor: How many times longer than usual the tests were.
            real_time: Only with `--real-time`. `repetitions` and `reproduced` say how often the minimized script was
                run again, and how often it failed. `clusters` is the most clusters that ran at once, and `late_runs`
                the number of late tests. `dismissed` has, by invariant, the number of doubted violations that did not
                recur.
            doubted_recordings: Only with `--real-time`: the files of the doubted tests.
        """
        data = {"nondeterminism": None, "time_factor": self._calibration.factor}
        if counterexample is None or counterexample.violation is None:
            return {"command": None, **data}
        violation, command = counterexample.violation, self._repeating_command(counterexample)
        if violation.invariant == NO_CODE_RAISES:
            raise ProgramError(f"{violation.error}. This happened in the test: {command}")
        return {"command": command, **data}

    def remarks(self) -> list[str]:
        factor, reason = self._calibration.factor, self._calibration.reason
        return [f"Tests were {factor} times as long as usual, because {reason}"] if factor > 1 else []

    def advice(self, space: SearchSpace, counterexample: TrialResult) -> list[str]:
        return []  # `node` has no declarations, and its faults are only those of --faults

    def run_options(self, params: Mapping[str, Any]) -> list[str]:
        """Return the options for the `params` that the search has chosen. The user's own are repeated as given."""
        chosen = [name for name, options in CHOSEN_PARAMS.items() if name in params and not any(map(is_given, options))]
        return [f"--{name.replace('_', '-')} {_option_text(name, params[name])}" for name in chosen]

    def how_to_repeat(self, counterexample: TrialResult) -> str:
        return f"Repeat the test:\n    {self._repeating_command(counterexample)}"

    def recording_name(self) -> str:
        return str(self._spec.params["workload"])

    def _repeating_command(self, counterexample: TrialResult) -> str:
        words = ["node", *self.clock_options, "--headless"]
        words += _test_options(counterexample.schedule, has_script=bool(counterexample.script))
        for line in counterexample.script:
            words += "--command", line
        program, *arguments = self._command
        if self._spec.params.get("dialect") == "maelstrom":
            words += ["--bin", program, *(["--", *arguments] if arguments else [])]
        else:
            words += ["--", *self._command]
        return f"{program_command()} {join_words(words)}"


class NodeHuntCommand(ClusterHuntCommand):
    """The search in virtual time."""

    clock_options = ("--virtual-time",)
    _spec: NodeHuntSpec

    def confirm(self, counterexample: TrialResult | None) -> dict[str, Any]:
        """Also repeat the failure with new processes."""
        print_warnings(self._spec.program.runner.warnings)
        data = super().confirm(counterexample)
        if counterexample is None or (violation := counterexample.violation) is None:
            return data
        program = self._spec.program
        sim = replay_to_violation(counterexample, program.scenario)
        difference = program.repeat(sim)
        if difference is not None:
            print_warnings([str(difference)])
        elif violation.invariant not in {*sim.invariant_checker.broken, *sim.invariant_checker.unmet_liveness()}:
            print_warnings([NOT_REPEATED])
        return {**data, "nondeterminism": difference and difference.as_record()}

    def replay_command(self, file: str) -> str:
        return f"{program_command()} replay {shell_quote(file)} -- {join_words(self._command)}"


def _test_options(schedule: Schedule, *, has_script: bool) -> Iterator[str]:
    """Yield the options of `node` for the seed of `schedule`, and for its parameters that are not the defaults."""
    params = read_params(VirtualTimeParams, schedule.params)
    default_test = plan_test({"workload": params.workload}, (), is_maelstrom=params.dialect == "maelstrom")
    # A script changes the defaults of these two, so the command names them.
    defaults = {**default_test.params, **({"availability": "0", "time_limit": "1ms"} if has_script else {})}
    default_params = read_params(VirtualTimeParams, defaults)
    names = {spec.name for spec in specs(VirtualTimeParams)}
    yield from ("-w", params.workload, "--nodes", params.node_ids or str(params.nodes))
    omitted = {"workload", "nodes", *(["clients"] if params.concurrency else [])}
    for option in click.get_current_context().command.params:
        name = option.name or ""
        if name in names - omitted and (value := getattr(params, name)) != getattr(default_params, name):
            yield from (option.opts[0], _option_text(name, value))
    yield from ("--seed", str(schedule.seed))


def _option_text(name: str, value: Any) -> str:
    is_duration = find_spec(VirtualTimeParams, name).unit == "s"
    return format_duration(round(value * SECOND)) if is_duration else str(value).removesuffix(".0")
