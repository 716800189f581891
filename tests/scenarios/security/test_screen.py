"""The main view of the `security` scenario."""

import pytest

from engine.views.framing import Framer
from scenarios.security.commentary.headlines import headlines
from tests.scenarios.security.support import run


def rows(sim):
    tree = Framer(sim).main_view().parts[0]
    return [(node.value.meaning, "".join(mark.glyph for mark in node.marks), node.outcome) for node in tree.roots]


def test_each_decision_shows_the_interference_and_the_check_that_stopped_it():
    script = "at 0s task c-2 write 1"
    assert rows(run(script, rate=0, attack="replay")) == [
        ("replayed", "✓✓✗ ", "✗ nonce already used"),
        ("encrypted", "✓✓✓✓", "✓ accepted"),
    ]
    assert rows(run(script, rate=0, attack="alter", encryption=False)) == [
        ("overheard", "○✓✓✓", "✓ accepted"),
        ("altered", "○✗  ", "✗ bad signature"),
    ]
    forged = rows(run(script, rate=0, attack="impersonate", signatures=False))[0]
    assert forged == ("forged", "✓○✓✓", "! forgery accepted")


@pytest.mark.integration
def test_the_status_line_counts_only_the_current_attack():
    sim = run("at 4s attack stolen-key", until=8, attack="replay", tasks=0, replay_protection=False)
    attempts = [note.data.how for note in sim.trace.notes if note.kind == "attacked"]
    assert "replayed" in attempts and sim.metrics()["replays_accepted"] > 0
    score = f"{attempts.count('forged')} attempts, {sim.metrics()['forged_accepted']} accepted, 0 read"
    assert [headline.texts[0] for headline in headlines(sim)] == [f"Attack stolen-key: {score}"]
    assert sim.metrics()["attacks"] == len(attempts)


def test_the_matrix_marks_the_shares_that_the_adversary_knows():
    matrix = Framer(run("at 0s byzantine p-1 curious", mode="mpc", parties=3)).main_view().parts[0]
    assert [list(row) for row in matrix.cells] == [[1, 2, 2, 1], [1, 1, 1, 1], [1, 1, 1, 1]]


def test_the_cause_of_an_audit_entry_is_the_event_that_wrote_it():
    sim = run("at 0s task c-2 write 1", rate=0, attack="replay")
    events = [sim.scenario.item_event(sim, node.key) for node in Framer(sim).main_view().parts[0].roots]
    decisions = [note.index for note in sim.trace.notes if note.kind in ("allowed", "denied")]
    assert len(events) == 2 and events == decisions[::-1]


def test_events_report_the_end_of_retention_but_not_an_overwrite():
    sim = run("at 0s task c-2 write 1\nat 0.4s task c-2 write 1", rate=0, retention=1)
    sim.run(until=sim.seconds + 2)
    deletions = [line.text for line in Framer(sim).event_lines() if "deletes" in line.text]
    assert deletions == ["w-1 deletes r1: its retention period is over."]
