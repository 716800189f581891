"""The ShiViz log matches its own regular expression, and its vector clocks encode happened-before."""

import io
import json
import re
import tempfile
from pathlib import Path
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from app.runs.export.request import ExportRequest
from app.runs.export.shiviz import COMMANDS, write_log
from app.runs.export.time_span import TimeSpan
from app.runs.live.pacing.runs import Runs
from app.runs.recordings.tracefile import TraceWriter
from app.runs.rewinding.branches import DigestMark
from app.runs.rewinding.history import run_safely
from engine.simulation import Simulation
from tests.support.engine import FAULTS, MS, BusyScenario, busy_run, puppet_run

LogEntry = tuple[str, dict[str, int], str]
Act = tuple[int, str]
"""The index of an event and the name of a host that acted in it."""


def silent(share: float, words: str) -> None:
    """Ignore a progress report."""


def log_of(sim: Simulation, end: DigestMark, until: int | None = None) -> list[LogEntry]:
    """Export `sim` and parse the whole log as ShiViz does. Return the host, clock and text of each entry."""
    file = io.StringIO()
    write_log(file, TimeSpan(Runs(sim, lambda: 0.0), end), ExportRequest("shiviz", "", until=until), silent)
    expression, delimiter, log = file.getvalue().split("\n", 2)
    assert delimiter == ""
    parser = re.compile(f"^{re.sub('[(][?]<(?=[a-z])', '(?P<', expression)}$", re.MULTILINE)
    found = list(parser.finditer(log))
    assert "".join(f"{one[0]}\n" for one in found) == log
    return [(one["host"], json.loads(one["clock"]), one["event"]) for one in found]


def marked(sim: Simulation) -> DigestMark:
    return DigestMark(sim.events, sim.now, sim.digest)


def before(one: dict[str, int], other: dict[str, int]) -> bool:
    """Whether the first clock is earlier than the second."""
    return one != other and all(count <= other.get(host, 0) for host, count in one.items())


def traced(sim: Simulation, until: int) -> tuple[list[dict[str, Any]], DigestMark]:
    """Run `sim` to `until`, and return its trace lines and final digest."""
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder) / "events.jsonl"
        with TraceWriter(sim, str(path)) as trace:
            while run_safely(sim, until, 500):
                trace.write_new_events()
        return [json.loads(line) for line in path.read_text(encoding="utf-8").splitlines()], marked(sim)


def acts_of(lines: list[dict[str, Any]], sim: Simulation) -> tuple[list[Act], dict[Act, list[Act]]]:
    """Derive the ordered steps and each step's direct predecessors from the trace and the messages still in flight."""
    own: dict[int, Act] = {}
    acts: set[Act] = set()
    for line in lines:
        index = line["index"]
        if line["note"] is not None:
            acts |= {(index, line["agent"])} if line["agent"] else set()
            continue
        if line["kind"] == "command":
            own[index] = (index, COMMANDS)
        elif line["kind"] in ("deliver", "timer", "start"):
            own[index] = (index, line["agent"])
        if line["peer"]:
            acts.add((line["cause"] or 0, line["peer"]))
    acts |= {(event[6], sim.names[event[3]]) for event in sim.calendar if event[3] < len(sim.names)}
    order = sorted(acts | set(own.values()), key=lambda act: (act[0], own.get(act[0]) != act, sim.ids.get(act[1], -1)))
    last: dict[str, Act] = {}
    sources: dict[Act, list[Act]] = {}
    sent = {
        line["index"]: (line["cause"], line["peer"])
        for line in lines
        if line["kind"] == "deliver" and line["cause"] is not None
    }
    for act in order:
        index, name = act
        sources[act] = [last[name]] if name in last else []
        if own.get(index) == act and index in sent:
            sources[act].append(sent[index])
        elif index in own and own[index] != act:
            sources[act].append(own[index])
        last[name] = act
    return order, sources


def check(make: Any, until: int) -> list[LogEntry]:
    """Check that the log's clocks agree with the causal order in the trace of the same run, and return the log."""
    sim = make()
    lines, end = traced(sim, until)
    order, sources = acts_of(lines, sim)
    log = log_of(make(), end)
    assert [host for host, _, _ in log] == [name for _, name in order]
    place = {act: number for number, act in enumerate(order)}
    earlier: list[int] = []  # a bit for each act that happened before
    for act in order:
        bits = 0
        for source in sources[act]:
            bits |= earlier[place[source]] | 1 << place[source]
        earlier.append(bits)
    for later, (_, clock, _) in enumerate(log):
        found = {number for number, (_, other, _) in enumerate(log) if before(other, clock)}
        assert found == {number for number in range(len(log)) if earlier[later] >> number & 1}
    return log


commands = st.lists(st.tuples(st.integers(0, 150), st.sampled_from(FAULTS)), max_size=12)


@pytest.mark.integration
@settings(max_examples=40, deadline=None)
@given(st.integers(2, 5), st.integers(0, 1000), commands)
def test_one_event_happened_before_another_if_and_only_if_its_clock_is_smaller(
    agents: int, seed: int, given_commands: list[tuple[int, str]]
) -> None:
    def make() -> Simulation:
        sim = busy_run(agents, seed)
        for moment, command in sorted(given_commands):
            sim.schedule(command, at=moment * MS)
        return sim

    check(make, 160 * MS)


def test_every_host_numbers_its_events_from_one() -> None:
    sim = busy_run(4, 3)
    sim.schedule("crash b-2", at=50 * MS)
    sim.schedule("restart b-2", at=80 * MS)
    sim.run(until=0.3)
    again = busy_run(4, 3)
    again.schedule("crash b-2", at=50 * MS)
    again.schedule("restart b-2", at=80 * MS)
    counts: dict[str, int] = {}
    for host, clock, _ in log_of(again, marked(sim)):
        counts[host] = counts.get(host, 0) + 1
        assert clock[host] == counts[host]
    assert counts[COMMANDS] == 2


def play(*script: tuple[int, str], until: int = 100) -> list[LogEntry]:
    def make() -> Simulation:
        sim = puppet_run()
        for moment, command in script:
            sim.schedule(command, at=moment * MS)
        return sim

    return check(make, until * MS)


def entry(log: list[LogEntry], host: str, words: str) -> dict[str, int]:
    return next(clock for one, clock, event in log if one == host and words in event)


def test_a_message_carries_the_vector_clock_of_its_send_event() -> None:
    log = play((1, "send p-1 p-2 hello"), (20, "send p-2 p-3 bye"))
    sent, taken = entry(log, "p-1", "acts"), entry(log, "p-2", "hello")
    assert before(sent, taken)
    assert not before(sent, entry(log, "p-3", "start"))
    assert before(taken, entry(log, "p-3", "bye"))
    assert before(entry(log, COMMANDS, "send p-1"), sent)


def test_a_message_for_a_frozen_agent_counts_on_delivery() -> None:
    log = play((1, "freeze p-2"), (2, "send p-1 p-2 hello"), (40, "thaw p-2"))
    assert [event for host, _, event in log if host == "p-2" and "hello" in event] == ["40ms deliver from p-1: hello"]
    assert before(entry(log, "p-2", "thaw"), entry(log, "p-2", "hello"))
    assert not before(entry(log, "p-1", "acts"), entry(log, "p-2", "thaw"))


def test_undelivered_messages_have_no_entry() -> None:
    log = play((1, "crash p-2"), (2, "send p-1 p-2 hello"), (20, "partition p-1 | p-3"), (21, "send p-1 p-3 psst"))
    assert not [event for host, _, event in log if host in ("p-2", "p-3") and ("hello" in event or "psst" in event)]
    assert before(entry(log, COMMANDS, "crash"), entry(log, "p-2", "crash"))


def test_host_names_have_no_spaces() -> None:
    class Odd(BusyScenario):
        def population(self) -> list[tuple[str, str]]:
            return [("a b", "bee"), ("a_b", "bee"), (COMMANDS, "bee")]

    def make() -> Simulation:
        params = BusyScenario.Params(agents=3)
        return Simulation(Odd(params), 1)

    sim = make()
    sim.run_to(50 * MS)
    log = log_of(make(), marked(sim))
    assert {host for host, _, _ in log} == {"a_b", "a_b_", f"{COMMANDS}_"}


def test_the_log_ends_at_until() -> None:
    sim = busy_run(3, 2)
    sim.run_to(200 * MS)
    log = log_of(busy_run(3, 2), marked(sim), until=90 * MS)
    whole = log_of(busy_run(3, 2), marked(sim))
    assert 0 < len(log) < len(whole)
    assert whole[: len(log)] == log
