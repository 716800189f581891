"""Trace files hold every message, whatever its types."""

import json
from dataclasses import dataclass
from typing import Any

import pytest
from msgspec import Struct

from app.runs.recordings.tracefile import TraceWriter, to_json_types
from scenarios.launch import launch
from scenarios.registry import find
from tests.support.scenarios import SINGLE


def assert_traces(path, name, params, script, events):
    sim = launch(name, params, 7, script)
    sim.stop_at(events=events)
    with TraceWriter(sim, str(path), force=True) as writer:
        while sim.advance(1000):
            writer.write_new_events()
    lines = [json.loads(line) for line in path.read_bytes().splitlines()]
    assert [line["index"] for line in lines if line["note"] is None] == list(range(1, sim.events + 1))
    assert all(line["message"]["type"] for line in lines if line["kind"] == "deliver" and line["note"] is None)


@pytest.mark.integration
@pytest.mark.parametrize("name", SINGLE)
def test_every_scenario_can_be_traced(name, tmp_path):
    assert_traces(tmp_path / "trace.jsonl", name, {}, "", 1000)


@pytest.mark.slow
@pytest.mark.parametrize("name", SINGLE)
def test_every_experiment_can_be_traced(name, tmp_path):
    for experiment in find(name).experiments:
        assert_traces(tmp_path / "trace.jsonl", name, experiment.params, experiment.script, 3000)


class Tagged(Struct, tag=True):
    data: bytes
    table: Any


@dataclass
class Record:
    table: Any


@pytest.mark.parametrize(
    ("value", "expected"),
    [
        ({(1, "a"): b"\xff", 2: [3]}, {'[1, "a"]': "/w==", "2": [3]}),
        ([{None: 1, frozenset({2}): 3}], [{"null": 1, "[2]": 3}]),
        (Tagged(b"\xff", {}), {"type": "Tagged", "data": "/w==", "table": {}}),
        (Tagged(b"\xff", {(1,): 2}), {"type": "Tagged", "data": "/w==", "table": {"[1]": 2}}),
        (Record({(1,): 2}), {"table": {"[1]": 2}}),
    ],
)
def test_a_compound_key_becomes_json_text_and_the_rest_keeps_its_form(value, expected):
    assert to_json_types(value) == expected


@pytest.mark.parametrize(("key", "text"), [("self", "self"), ((1,), "[1]")])
def test_a_value_that_contains_itself_is_cut_short(key, text):
    value = {}
    value[key] = value
    assert to_json_types(value) == {text: "…"}
