"""Write a link to the current moment of a run."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any
from urllib.parse import quote

from app.base.config.settings_file import settings_file
from app.base.storage.link_address import MAX_LINK_CHARACTERS, SHARE_THE_RECORDING, VERSION, LinkError, pack
from app.runs.live.pacing.runs import Runs
from app.runs.recordings.header import RecordingHeader
from app.runs.recordings.writer import LineWriter
from app.runs.rewinding.branches import DigestMark
from app.runs.rewinding.history import History
from engine.declarations.params import all_file_parameters
from engine.declarations.scenario import Scenario
from scenarios.registry import BUILT_IN, REAL_TIME_SCENARIOS, canonical_name, is_file_name

NO_SOURCE = "0" * 32
"""Stands for the source hash, which only lets a replay skip its check. The run of a link is always checked."""


def write_link(site: str, scenario_name: str, params: Mapping[str, Any], runs: Runs) -> str:
    """Return a link on `site` to the position of `runs`, with all commands of their current branch.

    `scenario_name` and `params` are those that the runs were started with. Raises LinkError.
    """
    name = _name_in_links(scenario_name, runs.scenario)
    if files := all_file_parameters(runs.scenario.params):
        raise LinkError(f"the run needs an input file for {files[0]}, which a link cannot hold; {SHARE_THE_RECORDING}")
    if not site:
        raise LinkError(f'the site is not set; add site = "https://…" under [links] in {settings_file()}')
    header = RecordingHeader(name, runs.scenario, params, runs.history.sim.seed)
    writer = LineWriter()
    for line in header.lines(None):
        writer.write(f"source {NO_SOURCE}" if line.startswith("source ") else line)
    for label, history in zip(header.labels, runs.histories, strict=True):
        writer.select_side(label)
        _write_branch(writer, history, "end" if history is runs.histories[-1] else "digest")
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


def _write_branch(writer: LineWriter, history: History, last_word: str) -> None:
    """Write the commands of the current branch, and the digest at the current position."""
    sim = history.sim
    marks = _marks_on_branch(history)
    for position, command in enumerate(sim.commands):
        if command.startswith("at event ") and (mark := marks.get((position, int(command.split()[2])))):
            writer.write_mark(mark)  # A release that produces other events needs the command's time.
        writer.write(command)
    pending = history.branch.pending if history.is_behind else sim.pending
    for timed in (*history.branch.executed[len(sim.commands) :], *pending):
        writer.write(f"later {timed}")
    writer.write_mark(DigestMark(sim.events, sim.now, sim.digest), last_word)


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
