"""Trace files have the note kinds and fields of fd11aa0, and deriving them does not change the run."""

import json
from collections import defaultdict

import pytest

from app.runs.recordings.tracefile import TraceWriter
from scenarios.launch import launch
from scenarios.registry import find

EVENTS = 12_000

INVALID = "at 1s byzantine miner-2 invalid-blocks\nat 1s byzantine miner-3 invalid-transactions"

RELEASED_FIELDS = [
    ("gossip", "cold", {"heard": "key version origin text count of again", "cold": "key count of"}),
    ("gossip", "newcomers", {"discovered": "other capability count of"}),
    ("gossip", "silent", {"distrusts": "other why first count of"}),
    (
        "auction",
        "two-managers",
        {
            "announced": "task about again house",
            "awarded": "task to round price bids best second again count",
            "paid": "task to amount round count",
            "took over": "house term open wait",
            "stepped down": "house term",
        },
    ),
    ("auction", "defaulter", {"lease lost": "task holder why count", "barred": "contractor trust lasts count"}),
    ("auction", "at 0s byzantine c-01,c-02 overbidder", {"failed task": "task by why count"}),
    ("auction", "slow-clocks", {"gave up": "task why"}),
    ("auction", "at 2s crash c-*", {"expired": "task why count"}),
    ("auction", "neighbours", {"announced": "task about again house", "paid": "task to amount round count"}),
    (
        "pow",
        "majority",
        {
            "found": "block height parent hidden rival splits",
            "double-spend": "merchant payment confirmations count",
            "revealed": "blocks block height count",
            "reorg": "left joined depth height first count",
            "defrauded": "payment confirmations count",
        },
    ),
    ("pow", "confirmations", {"double-spend-ends": "payment blocks against count"}),
    ("pow", INVALID, {"refused-block": "block why maker first", "refused-transfer": "transfer why first"}),
    (
        "pbft",
        "crash",
        {
            "final": "seq view block parent digest requests count of",
            "answered": "timestamp result waited amount to",
            "stable": "seq first",
            "view-change": "view before primary joins count",
            "new-view": "view primary kept first",
        },
    ),
    ("pbft", "behind", {"state": "seq before source"}),
    ("scaling", "overload", {"scaled": "before wanted why policy turn", "shed": "task priority first"}),
    ("scaling", "startup", {"drained": "left"}),
    ("scaling", "killed", {"dead": "worker tasks silence"}),
]
"""A scenario, an experiment or a script, and the fields that fd11aa0 wrote for some kinds in it."""


def start(name, setup):
    experiment = next((one for one in find(name).experiments if one.name == setup), None)
    return launch(name, experiment.params, 7, experiment.script) if experiment else launch(name, {}, 7, setup)


def traced_notes(sim, path):
    """Run with a trace file, and return its notes by kind."""
    sim.stop_at(events=EVENTS)
    with TraceWriter(sim, str(path)) as writer:
        while sim.advance(1000):
            writer.write_new_events()
    notes = defaultdict(list)
    for line in map(json.loads, path.read_text("utf-8").splitlines()):
        if line["note"] is not None:
            notes[line["kind"]].append(line["note"])
    return notes


@pytest.mark.integration
@pytest.mark.parametrize(("name", "setup", "expected"), RELEASED_FIELDS)
def test_a_trace_has_the_released_fields(name, setup, expected, tmp_path):
    traced, plain = start(name, setup), start(name, setup)
    notes = traced_notes(traced, tmp_path / "trace.jsonl")
    for kind, fields in expected.items():
        assert set(fields.split()) <= notes[kind][0].keys(), kind
    plain.finish(events=EVENTS)
    assert (traced.digest, traced.metrics(), traced.failures) == (plain.digest, plain.metrics(), ())


def test_heard_counts_the_informed_agents(tmp_path):
    heard = traced_notes(start("gossip", ""), tmp_path / "trace.jsonl")["heard"]
    assert [(note["count"], note["of"]) for note in heard] == [(count, 40) for count in range(1, 41)]


@pytest.mark.integration
def test_the_second_bid_is_the_price_of_a_second_price_auction(tmp_path):
    notes = traced_notes(start("auction", ""), tmp_path / "trace.jsonl")
    contested = [note for note in notes["awarded"] if note["bids"] > 1]
    assert contested and all(note["second"] == note["price"] for note in contested)
    assert [note["count"] for note in notes["paid"]] == list(range(1, 25))


@pytest.mark.integration
def test_final_repeats_what_was_executed(tmp_path):
    notes = traced_notes(start("pbft", ""), tmp_path / "trace.jsonl")
    executed = {note["seq"]: note for note in notes["executed"]}
    assert notes["final"] and all(executed[note["seq"]].items() <= note.items() for note in notes["final"])


@pytest.mark.integration
def test_scaled_is_written_for_every_change_of_size(tmp_path):
    notes = traced_notes(start("scaling", "startup"), tmp_path / "trace.jsonl")
    assert notes["grows"] and notes["shrinks"]
    assert [note for note in notes["scaled"] if note["wanted"] > note["before"]] == notes["grows"]
    assert [note for note in notes["scaled"] if note["wanted"] < note["before"]] == notes["shrinks"]
