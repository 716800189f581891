"""The story of a lost ack agrees with the trace."""

import re

import pytest

from engine.views.framing import Framer
from tests.support.first_story import SEEDS, drawn, first_story, notes_of, told_by, whole_story
from tests.support.told_stories import check_rewinds_and_replay, start_demo


@pytest.mark.parametrize("seed", SEEDS)
def test_a_lost_ack_causes_a_duplicate(seed):
    sim, stops = first_story("messaging", seed)
    assert "lose 50%" in next(stops).text
    start = sim.now

    receiver, sender, number = re.match(r"(\S+) processed (\S+)#(\d+), but", next(stops).text).groups()
    id, label = (sim.ids[sender], int(number), 0), f"{sender}#{number}"

    def count(kind):
        return len([note for note in notes_of(sim, kind) if note.data.id == id])

    assert (count("delivered"), count("retried")) == (1, 1)
    assert (sim.ids[receiver], id) in sim.agents[id[0]].unacked
    assert f"[{label}]" in "".join(drawn(sim))

    stop = next(stops)
    assert label in stop.text and "a second time" in stop.text and count("duplicate") == 1
    assert f"[{label}]" in "".join(drawn(sim))
    control = start_demo("messaging", seed)
    control.go_to_time(sim.now)
    assert len(notes_of(sim, "duplicate", start)) > len(notes_of(control.sim, "duplicate", start))

    stop = next(stops)
    assert stop.tone == "good"
    assert len(list(stops)) == 1  # the repair


@pytest.mark.integration
@pytest.mark.parametrize(
    "script",
    [
        "at 5s partition a-01 > *",
        "at 5s freeze a-01; at 9s thaw a-01",
        "at 5s latency 0.7s",
        "at 5s latency 0.7s; at 5.1s loss 50%",
        "at 5s loss 90% a-02 > *",
        "at 5s byzantine a-02 ungrateful",
    ],
)
def test_other_faults_cause_a_duplicate_too(script):
    sim, text = whole_story("messaging", script, 50)
    sender, number, receiver = re.search(
        r"no ack for (\S+)#(\d+) in time, so it retried, and (\S+) processed", text
    ).groups()
    id = sim.ids[sender], int(number), 0
    for kind, agent in (("retried", sender), ("duplicate", receiver)):
        assert (id, sim.ids[agent]) in [(note.data.id, note.agent) for note in notes_of(sim, kind, 5_000_000)]


@pytest.mark.integration
@pytest.mark.parametrize(
    ("script", "params"),
    [
        ("at 1s skew a-01 +1s", {"loss": 0.4}),
        ("at 1s duplicate 50%", {}),
        ("at 2s loss 50%", {"delivery": "exactly-once"}),
        ("at 2s loss 50%", {"pattern": "queue"}),
    ],
)
def test_other_faults_and_guarantees_have_no_story(script, params):
    assert told_by("messaging", script, 5, **params) == []


@pytest.mark.integration
def test_a_rewind_and_a_replay_tell_the_same():
    check_rewinds_and_replay("messaging", 1, ["loss 50%", "loss 70%", "loss 10%"])


@pytest.mark.integration
def test_the_selected_message_has_the_brackets_and_keeps_its_row():
    sim, stops = first_story("messaging", 0)
    next(stops), next(stops)
    rows = Framer(sim).main_view().parts[0].journeys
    view = Framer(sim).main_view(rows[2].key)
    assert [row.key for row in view.parts[0].journeys] == [row.key for row in rows]
    (marked,) = [row for row in view.parts[0].journeys if row.outcome.startswith("[")]
    assert marked.key == rows[2].key and view.title.endswith(f"selected message {marked.outcome[1:-1]}")
