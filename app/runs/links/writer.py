"""Write a link to the current moment of a run, or to the end of a recording."""

import time
from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple
from urllib.parse import quote

from app.base.storage.link_address import MAX_LINK_CHARACTERS, SHARE_THE_RECORDING, VERSION, LinkError, pack
from app.runs.live.launch import combine_runs
from app.runs.live.pacing.runs import Runs
from app.runs.recordings.header import RecordingHeader
from app.runs.recordings.recording import Recording
from app.runs.recordings.replay import start_all_replays
from app.runs.recordings.writer import LineWriter
from app.runs.rewinding.branches import DigestMark
from app.runs.rewinding.history import History
from engine.declarations.params import all_file_parameters
from engine.declarations.scenario import Scenario
from engine.simulation import Simulation
from scenarios.registry import BUILT_IN, REAL_TIME_SCENARIOS, canonical_name, is_file_name

NO_SOURCE = "0" * 32
"""Stands for the source hash, which only lets a replay skip its check. The run of a link is always checked."""


class _Stop(NamedTuple):
    """The point at which a link opens one side: the number of executed commands, and the digest."""

    executed: int
    mark: DigestMark


def write_link(site: str, scenario_name: str, params: Mapping[str, Any], runs: Runs) -> str:
    """Return a link on `site` to the position of `runs`, with all commands of their current branch.

    `scenario_name` and `params` are those that the runs were started with. Without a `site`, the link is only its
    fragment, which `swarmscope replay` opens. Raises LinkError.
    """
    sims = [history.sim for history in runs.histories]
    stops = [_Stop(len(sim.commands), DigestMark(sim.events, sim.now, sim.digest)) for sim in sims]
    return _write_link(site, scenario_name, params, runs, stops) + _normal_case_query(sims[0])


def _normal_case_query(sim: Simulation) -> str:
    """Return the end of a link that says where "How it works" has begun, if that is being told. No command holds it."""
    log = sim.fault_log.normal_case
    if (story := log.current) is None:
        return ""
    numbers = log.stops[0].event, log.stops[0].time, story.agent
    return f"?how={','.join([str(number) for number in numbers if number is not None])}"


def write_link_to_recording(site: str, recording: Recording, number: int) -> str:
    """Return a link on `site` to the end of the branch `number`, without replaying it. Raises SwarmscopeError."""
    branches = [branch for run in recording.runs for branch in run.branches if branch.number == number]
    if not all(branch.marks for branch in branches):
        raise LinkError("the recording is incomplete; open it, and copy a link from the run")
    stops = [_Stop(branch.shared + branch.marks[-1][0], branch.end) for branch in branches]
    runs = combine_runs(recording.kind, recording.params, start_all_replays(recording, number), time.perf_counter)
    return _write_link(site, recording.scenario, recording.params, runs, stops)


def _write_link(site: str, scenario_name: str, params: Mapping[str, Any], runs: Runs, stops: Sequence[_Stop]) -> str:
    name = _name_in_links(scenario_name, runs.scenario)
    if files := all_file_parameters(runs.scenario.params):
        raise LinkError(f"the run needs an input file for {files[0]}, which a link cannot hold; {SHARE_THE_RECORDING}")
    header = RecordingHeader(name, runs.scenario, params, runs.history.sim.seed)
    writer = LineWriter()
    for line in header.lines(None):
        writer.write(f"source {NO_SOURCE}" if line.startswith("source ") else line)
    for label, history, stop in zip(header.labels, runs.histories, stops, strict=True):
        writer.select_side(label)
        _write_branch(writer, history, stop, "end" if history is runs.histories[-1] else "digest")
    link = f"{site}#{quote(name, safe='')}/{VERSION}/{pack(writer.take_text())}"
    if len(link) > MAX_LINK_CHARACTERS:
        raise LinkError(
            f"the link would have {len(link):,} characters, and the limit is {MAX_LINK_CHARACTERS:,}; "
            f"{SHARE_THE_RECORDING}"
        )
    return link


def _name_in_links(scenario_name: str, scenario: Scenario) -> str:
    """Return the name under which a site knows `scenario`. Raises LinkError if no site can have it."""
    if scenario_name in REAL_TIME_SCENARIOS:
        raise LinkError(f"a link cannot hold a run of real programs; {SHARE_THE_RECORDING}")
    if not is_file_name(scenario_name):
        return canonical_name(scenario_name)
    if canonical_name(scenario.name) in BUILT_IN:
        raise LinkError(f"{scenario_name} has the name of the built-in scenario {scenario.name}; give it another name")
    return scenario.name


def _write_branch(writer: LineWriter, history: History, stop: _Stop, last_word: str) -> None:
    """Write the commands of the current branch, and the digest at `stop`, which `history` need not have reached."""
    sim = history.sim
    marks = _marks_on_branch(history)
    for position, command in enumerate([*sim.commands, *history.branch.executed[len(sim.commands) : stop.executed]]):
        if command.startswith("at event ") and (mark := marks.get((position, int(command.split()[2])))):
            writer.write_mark(mark)  # A release that produces other events needs the command's time.
        writer.write(command)
    pending = history.branch.pending if history.is_behind else sim.pending
    for timed in (*history.branch.executed[stop.executed :], *pending):
        writer.write(f"later {timed}")
    writer.write_mark(stop.mark, last_word)


def _marks_on_branch(history: History) -> dict[tuple[int, int], DigestMark]:
    """Return the digests from the start of the run, by the numbers of commands and of events before each."""
    history.record_progress()
    branch = history.branch
    marks = list(branch.marks)
    limit = branch.start.events
    while branch.parent:
        limit = min(limit, branch.start.events)
        branch = history.tree.branches[branch.parent]
        marks += [(commands, mark) for commands, mark in branch.marks if mark.events <= limit]
    return {(commands, mark.events): mark for commands, mark in marks}
