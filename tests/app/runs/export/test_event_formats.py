"""The exports that write single events: JSON Lines, sequence diagrams, ShiViz executions and asciicast markers."""

import json
import re
from dataclasses import dataclass
from fractions import Fraction
from pathlib import Path
from typing import Any

import pytest

from app.base.reports.contents import contents_as_json
from app.entry.commandline.cli import main
from app.runs.export.request import ExportError
from app.runs.recordings.header import RecordingHeader
from app.runs.recordings.recorder import Recorder
from app.runs.rewinding.history import History
from engine.base.duration import NEVER, SECOND, parse_duration
from engine.views.causal_chains import causal_chain
from scenarios.launch import launch, read_script
from tests.support.exports import HOSTILE_TEXTS, Say, exported, faulty_raft, hostile_run

ARROW = re.compile(r"a(\d+)(?:->>|--x)a(\d+): ")


def json_lines(file: Path) -> list[Any]:
    return [json.loads(line) for line in file.read_text(encoding="utf-8").splitlines()]


def busy_gossip():
    return launch("gossip", {"agents": 400}, 1)


@pytest.fixture
def branched(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> str:
    """A recording in which a-01 crashes at 2 s on branch 1, which ends at 3 s, and a-02 on branch 2, until 4 s."""
    monkeypatch.chdir(tmp_path)
    params = {"agents": "4"}
    history = History(launch("gossip", params, 1), lambda: 0.0)
    for agent, end in (("a-01", 3), ("a-02", 4)):
        history.go_to_time(2 * SECOND, given=0)
        history.apply(read_script(f"crash {agent}", type(history.sim.scenario))[0])
        history.advance(end * SECOND, NEVER)
    Recorder.create_file("run.swarm", [history], RecordingHeader("gossip", history.sim.scenario, params, 1)).finish()
    return "run.swarm"


# JSON Lines


@pytest.mark.integration(everywhere=True)
def test_every_event_has_a_line_with_the_same_keys_and_types(tmp_path: Path) -> None:
    file, sim = exported(faulty_raft, 2, tmp_path, "jsonl")
    lines = json_lines(file)
    assert len({tuple((key, type(value)) for key, value in line.items()) for line in lines}) == 1
    assert [line["index"] for line in lines if line["kind"] != "note"] == list(range(1, sim.events + 1))
    assert sum(line["kind"] == "note" for line in lines) == sim.trace.note_count
    assert {"deliver", "lost", "cut", "dropped", "held", "timer", "start", "command"} < {line["kind"] for line in lines}


@pytest.mark.integration
def test_a_run_longer_than_the_trace_is_complete(tmp_path: Path) -> None:
    file, sim = exported(busy_gossip, 5, tmp_path, "jsonl")
    assert sim.events > sim.trace_capacity
    assert [line["index"] for line in json_lines(file) if line["kind"] != "note"] == list(range(1, sim.events + 1))


@pytest.mark.integration(everywhere=True)
def test_a_time_range_includes_both_of_its_ends(tmp_path: Path) -> None:
    whole = json_lines(exported(faulty_raft, 2, tmp_path, "jsonl")[0])
    part = json_lines(exported(faulty_raft, 2, tmp_path, "jsonl", since=800_000, until=SECOND)[0])
    assert part == [line for line in whole if 800_000 <= line["time"] <= SECOND]
    assert [line["summary"][:9] for line in part if line["kind"] == "command"] == ["crash s3", "partition"]


def test_messages_keep_their_text(tmp_path: Path) -> None:
    lines = json_lines(exported(hostile_run, 1, tmp_path, "jsonl")[0])
    assert {json.loads(line["message"])["text"] for line in lines if line["type"] == "say"} == set(HOSTILE_TEXTS)


@dataclass
class Point:
    x: float


class Node:
    def __init__(self) -> None:
        self.parent = self


@pytest.mark.parametrize(
    ("value", "expected"),
    [
        ({(1, 2): {10, 9, "a"}}, {"[1, 2]": [9, 10, "a"]}),
        ((Say("x" * 99), Point(float("inf")), b"\x01\xff"), [{"text": "x" * 99}, {"x": "inf"}, "01ff"]),
        (Node(), {"parent": "…"}),
        (Fraction(1, 3), "1/3"),
    ],
)
def test_any_contents_become_json(value: Any, expected: Any) -> None:
    assert json.loads(contents_as_json(value)) == expected


def test_the_selected_branch_is_exported(branched: str) -> None:
    assert main(["export", f"{branched}#2", "--to", "jsonl"]) == 0
    assert [line["summary"] for line in json_lines(Path("run-2.jsonl")) if line["kind"] == "command"] == ["crash a-02"]


# Sequence diagrams


def test_a_diagram_has_an_arrow_for_each_message(tmp_path: Path) -> None:
    file, sim = exported(faulty_raft, 1.2, tmp_path, "mermaid")
    messages = [event for event in sim.trace.events() if event.kind in ("deliver", "lost", "cut", "dropped")]
    text = file.read_text(encoding="utf-8")
    assert ARROW.findall(text) == [(str(event.peer_id), str(event.agent_id)) for event in messages]
    assert text.count("->>") == sim.messages["delivered"]
    assert "Note over commands: 800ms crash s3\n" in text


def test_why_exports_only_the_causal_chain(tmp_path: Path) -> None:
    sim = faulty_raft()
    sim.run(2)
    chain = max((causal_chain(index, sim.trace.event) for index in range(1, sim.events + 1)), key=len)
    text = exported(faulty_raft, 2, tmp_path, "mermaid", why=str(chain[-1].index))[0].read_text(encoding="utf-8")
    assert len(chain) > 3 and text.count("Note over") == 1
    assert ARROW.findall(text) == [(str(event.peer_id), str(event.agent_id)) for event in chain[1:]]


@pytest.mark.parametrize("why", ["0", "999999"])
def test_why_needs_an_event_of_the_run(tmp_path: Path, why: str) -> None:
    with pytest.raises(ExportError, match="there is no such event"):
        exported(hostile_run, 1, tmp_path, "plantuml", why=why)


@pytest.mark.integration
def test_a_long_diagram_is_refused_with_an_end_that_fits(tmp_path: Path) -> None:
    (tmp_path / "run.mmd").write_text("mine")
    with pytest.raises(ExportError, match="limit for Mermaid, 50,000 characters") as refusal:
        exported(busy_gossip, 2, tmp_path, "mermaid")
    assert (tmp_path / "run.mmd").read_text() == "mine"
    until = parse_duration(re.search(r"--until ([\d.]+m?s)", str(refusal.value))[1])
    assert 49_000 < len(exported(busy_gossip, 2, tmp_path, "mermaid", until=until)[0].read_text("utf-8")) <= 50_000


# ShiViz and asciicast


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize("start", ["0s", "1.5s"])
def test_branches_become_executions_with_valid_clocks(branched: str, start: str) -> None:
    assert main(["export", branched, "--to", "shiviz", "--branches", "all", "--from", start]) == 0
    _, delimiter, log = Path("run.log").read_text(encoding="utf-8").split("\n", 2)
    _, *parts = re.split(f"(?m)^{delimiter.replace('(?<', '(?P<')}$\n", log)
    assert parts[::2] == ["branch 1", "branch 2"]
    for number, execution in enumerate(parts[1::2], 1):
        assert re.findall(r"command: (.*)", execution) == [f"crash a-0{number}"]
        assert ("0s start" in execution) == (start == "0s")
        counts: dict[str, int] = {}
        for host, _, text in (line.partition(" ") for line in execution.splitlines()[::2]):
            counts[host] = counts.get(host, 0) + 1
            clock = json.loads(text)
            assert clock[host] == counts[host] and all(count <= counts[other] for other, count in clock.items())


@pytest.mark.integration
@pytest.mark.parametrize(("start", "markers"), [("1s", [[1.0, "m", "a-02 crash"]]), ("3s", [])])
def test_a_cast_has_a_marker_for_each_key_event(branched: str, start: str, markers: list[Any]) -> None:
    options = ["--from", start, "--fps", "1", "--speed", "1", "--size", "60x18"]
    assert main(["export", f"{branched}#2", "--to", "cast", *options]) == 0
    _, *events = json_lines(Path("run-2.cast"))
    assert [event for event in events if event[1] == "m" and "crash" in event[2]] == markers
