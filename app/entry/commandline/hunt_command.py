"""Runs a fault search from the command line: its progress, its recording and its result."""

from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Any

from app.base.reports.plaintext import print_error, print_text
from app.base.reports.progress import ProgressLine
from app.base.reports.run_options import parameter_options
from app.base.storage.files import FileError, shell_quote, unused_file_name
from app.base.system.interrupts import defer_signals
from app.base.system.platforms import program_command
from app.base.system.worker_pool import available_cores
from app.entry.commandline.options import print_json, print_warnings
from app.entry.commandline.search_options import SearchOptions, given_options
from app.entry.commandline.strict import strict_status
from app.program import EXIT_FAILED, EXIT_INTERRUPTED
from app.runs.hunts.counterexample import explain_violation, record_violation
from app.runs.hunts.exhaustive import ExhaustiveHunt, new_hunt
from app.runs.hunts.fault_model_advice import fault_model_advice
from app.runs.hunts.input_warnings import hunt_warnings
from app.runs.hunts.report import (
    explanation_data,
    format_counterexample,
    format_interruption,
    format_no_violation,
    format_progress,
    format_run_options,
)
from app.runs.hunts.runner import Hunt, HuntSpec
from engine.base.quoting import quote_word
from engine.tools.hunt.search_space import SearchSpace
from engine.tools.hunt.trial import TrialResult
from scenarios.registry import is_file_name


def _crashed_only_between_handlers(faults: frozenset[str]) -> bool:
    return "crash" in faults and not any(fault.startswith("crash at ") for fault in faults)


class HuntCommand:
    """The search of `swarmscope hunt`. `node --hunt` overrides the methods that follow `run`."""

    has_atomic_handlers = True
    """Whether the agents are a scenario's own, and not real programs."""

    def __init__(self, spec: HuntSpec) -> None:
        self._spec = spec

    def run(self, options: SearchOptions, record: str | None, *, force: bool, as_json: bool) -> int:
        """Search, record any violation, print the result, and return the exit status. Raises SwarmscopeError."""
        search = self._search(options)
        counterexample = search.counterexample
        self.keep_other_runs(None if counterexample else record, force=force)
        if counterexample is None and search.is_interrupted:
            print_error(format_interruption(search))
            return EXIT_INTERRUPTED
        more_data = self.confirm(counterexample)
        file, digest = self.record(counterexample, record, force=force) if counterexample else ("", "")
        explanation = None
        if counterexample is not None:
            explanation = explain_violation(counterexample, self._spec, self.transcript(counterexample))
        if as_json:
            data = {**search.as_data(file, digest), "explanation": explanation_data(explanation), **more_data}
            print_json(data)
        elif counterexample is None or explanation is None:
            advice = self._spec.fault_advice
            hints = [] if advice in search.evidence.inconclusive else [advice[0].upper() + advice[1:]]
            if self.has_atomic_handlers and _crashed_only_between_handlers(search.evidence.faults):
                hints.append("No crash fell inside a handler; ctx.crash_point marks the places where one can")
            footer = "\n".join([*self.remarks(), *hints, self._format_search_options(search)])
            print_text(format_no_violation(search, footer))
        else:
            replay_command = self.replay_command(file) if file else ""
            how_to_repeat = "\n".join([*self.advice(search.space, counterexample), self.how_to_repeat(counterexample)])
            print_text(format_counterexample(search, counterexample, explanation, how_to_repeat, replay_command))
        if counterexample is not None or search.evidence.evaluation_error:
            return EXIT_FAILED
        return strict_status(search.strict_problem, strict=options.strict)

    def new_search(self, options: SearchOptions, on_progress: Callable[[Any], bool]) -> Hunt | ExhaustiveHunt:
        """Return the search, which has not run yet."""
        return new_hunt(self._spec, options.budget, options.jobs or available_cores(), on_progress)

    def warnings(self, space: SearchSpace) -> list[str]:
        """Return the warnings to print before the search."""
        return hunt_warnings(space, self._spec.params)

    def keep_other_runs(self, record: str | None, *, force: bool) -> None:
        """Record any failed runs beside the counterexample. `record` is the name of a file that is still unused."""

    def confirm(self, counterexample: TrialResult | None) -> dict[str, Any]:
        """Check the result before it is reported, and return any further keys for `--json`."""
        return {}

    def remarks(self) -> list[str]:
        """Return further lines for a result without a violation."""
        return []

    def advice(self, space: SearchSpace, counterexample: TrialResult) -> list[str]:
        """Return the lines that say how to exclude the faults of `counterexample` from the search."""
        return list(fault_model_advice(space, counterexample))

    def run_options(self, params: Mapping[str, Any]) -> list[str]:
        """Return the options that give the runs of the search these `params`, quoted for the shell."""
        return parameter_options(params)

    def how_to_repeat(self, counterexample: TrialResult) -> str:
        """Return the text that follows the script of `counterexample`."""
        return format_run_options(counterexample, self._spec)

    def recording_name(self) -> str:
        """Return the first part of the default name of the recording."""
        return Path(self._spec.scenario).stem

    def replay_command(self, file: str) -> str:
        """Return the command that opens the recording `file`."""
        scenario = self._spec.scenario
        scenario_option = f" --scenario {shell_quote(scenario)}" if is_file_name(scenario) else ""
        return f"{program_command()} replay {shell_quote(file)}{scenario_option}"

    def transcript(self, counterexample: TrialResult) -> Sequence[str]:
        """Return the commands that record what real programs did in `counterexample`, if it ran in real time."""
        return ()

    def _format_search_options(self, search: Hunt | ExhaustiveHunt) -> str:
        """Return the line of options that repeats `search`.

        It has all parameters of an exhaustive search. The default search would stop varying those that it names, and
        it repeats exactly only with a budget in runs, which must be at least 1.
        """
        omitted = ["seed", "settings", "preset"]
        if isinstance(search, ExhaustiveHunt):
            params, budget = search.space.base.params, []
        elif search.runs:
            params, budget = self._spec.params, [f"--budget {search.runs}"]
            omitted.append("budget")
        else:
            params, budget = self._spec.params, []
        given = map(quote_word, given_options(omitted))
        return " ".join([f"Options: --seed {search.space.seed}", *self.run_options(params), *given, *budget])

    def _search(self, options: SearchOptions) -> Hunt | ExhaustiveHunt:
        with ProgressLine() as progress, defer_signals() as interrupted:

            def on_progress(search: Hunt | ExhaustiveHunt) -> bool:
                progress.update(search.progress, format_progress(search))
                return not interrupted()

            search = self.new_search(options, on_progress)
            print_warnings(self.warnings(search.space))
            search.run()
        return search

    def record(self, counterexample: TrialResult, record: str | None, *, force: bool) -> tuple[str, str]:
        """Return the name and the digest of the recording, which are empty if it cannot be written."""
        assert counterexample.violation is not None
        file = record or unused_file_name(f"{self.recording_name()}-{counterexample.violation.invariant}", ".swarm")
        try:
            transcript = self.transcript(counterexample)
            return file, record_violation(counterexample, self._spec, file, force=force, transcript=transcript)
        except FileError as error:  # the counterexample is still printed
            print_error(str(error))
            return "", ""
