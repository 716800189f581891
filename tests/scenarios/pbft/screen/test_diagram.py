"""The drawn phase diagram of PBFT, compared with the run."""

import random
import re

import pytest

from engine.base.duration import SECOND
from engine.views.framing import Framer
from scenarios.pbft.protocol import notes
from scenarios.pbft.queries import cluster
from tests.support.app import open_live_screen, play_to, press, screen_text
from tests.support.countdowns import drawn_lines, drawn_picture, random_states
from tests.support.stop_facts import assert_gives, names_in
from tests.support.told_stories import press_through, start_demo
from tests.widgets.main_view.support import text_lines
from widgets.main_view.layout import compose

pytestmark = pytest.mark.integration

NARROW, WIDE = (78, 9), (118, 17)
COMMANDS = (
    *["crash primary", "crash r2", "freeze primary", "partition r0,r1,c-1 | *", "partition r3 | *", "loss 20%"],
    *["byzantine primary equivocator", "byzantine r2 liar", "byzantine r3 forger", "partition r0 > r1", "crash c-1"],
    *["heal", "restart *"] * 3,
    *["thaw *", "loss 0%", "byzantine r* honest"],
)


def at(seconds, script="", seed=4, **params):
    driver = start_demo("pbft", seed, script, **params)
    driver.go_to_time(round(seconds * SECOND))
    return driver.sim


def lanes(lines):
    return {match[1]: line for line in lines if (match := re.match(r" (r\d+|c-\d+) .*[─╌]", line))}


def check_phases(sim, lines):
    """Compare the drawn votes with the logs, and return the number of tallies."""
    slot, checked = re.search(r"view (\d+), seq (\d+)", lines[0]), 0
    for replica in cluster.replicas(sim) if slot else ():
        line, entry = lanes(lines)[replica.name], replica.log.get(int(slot[2]))
        if entry and entry.view == int(slot[1]) and replica.mode == "honest" and sim.lifecycle.is_up(replica.id):
            prepares, *commits = [3 - votes.count("□") for votes in re.findall(r" ([■A-Z□]{3}) ", line)]
            assert prepares == min(3, 1 + entry.prepares.count(*entry.vote_key()))
            assert sum(commits) == min(3, entry.commits.count(*entry.vote_key()))
            assert ("prepared" in line, "committed" in line) == (entry.prepared, entry.committed)
            checked += 1
    return checked


def check_timers(sim, lines):
    """Compare the drawn timers with those of the replicas, and return their number."""
    drawn = {name: match for name, line in lanes(lines).items() if (match := re.search(r"[━╸]─* +(\d+)ms", line))}
    for name, match in drawn.items():
        timers = sim.agents[sim.ids[name]].ctx.timers
        due = (timers.get("progress") or timers["new view"])[0]
        assert 0 <= int(match[1]) * 1000 - (due - sim.now) < 1000
    return len(drawn)


def test_the_drawn_votes_and_timers_are_those_of_the_replicas():
    tallies = timers = 0
    for seed in range(3):
        for sim in random_states("pbft", random.Random(seed), COMMANDS, frames=50, max_step=0.5):
            lines = drawn_lines(sim, WIDE)
            tallies, timers = tallies + check_phases(sim, lines), timers + check_timers(sim, lines)
            assert max(map(len, drawn_lines(sim, NARROW))) <= NARROW[0]
    assert tallies > 100 and timers > 10


@pytest.mark.parametrize("size", [NARROW, WIDE])
def test_the_picture_at_each_stop_has_the_request_of_the_sentence(size):
    driver, named = start_demo("pbft", 2), 0
    sim = driver.sim
    for told, story, _ in press_through(driver):
        lines, note, request = drawn_lines(sim, size), told.stop.note, getattr(story, "request", None)
        assert len(lanes(lines)) >= 4
        if request and not told.is_opening and sim.names[request.client] in names_in(told.stop.text):
            assert_gives(lines[0], request.timestamp, sim.names[request.client])
            named += 1
        if note and isinstance(note.data, notes.NewView):
            assert "VIEW-CHANGE" in "".join(lines[:3]) and "♛" in lanes(lines)[sim.names[note.agent]]
    assert named >= 10


def test_a_healthy_run_often_shows_a_request_in_progress():
    driver, unfinished = start_demo("pbft", 1), 0
    for frame in range(200):
        driver.go_to_time(SECOND + frame * SECOND // 10)
        unfinished += "answered at" not in drawn_lines(driver.sim, WIDE)[0]
    assert unfinished >= 80


def test_the_times_of_the_phases_add_up_to_the_latency():
    sim = at(2.26)
    lines = drawn_lines(sim, WIDE)
    assert "request 4 of c-1" in lines[0] and "answered at t=2.24s" in lines[0]
    times = [int(time) for time in re.findall(r"─ (\d+)ms ─", "".join(lines))]
    answers = [note for note in sim.trace.notes if isinstance(note.data, notes.Answered)]
    (waited,) = [note.data.waited for note in answers if (sim.names[note.agent], note.data.timestamp) == ("c-1", 4)]
    assert len(times) == 5 and sum(times) == pytest.approx(waited / 1000, abs=3)


def test_a_rewind_shows_the_picture_of_a_fresh_run():
    script = "at 3s crash r0; at 6s restart r0"
    driver = start_demo("pbft", 4, script)
    driver.go_to_time(12 * SECOND)
    for seconds in (11, 6.1, 4.5, 2.1):
        driver.go_to_time(round(seconds * SECOND))
        assert drawn_lines(driver.sim, WIDE) == drawn_lines(at(seconds, script), WIDE)


@pytest.mark.parametrize("size", [NARROW, WIDE])
@pytest.mark.parametrize(("side", "client_side"), [("r0,r1,c-1,c-2", "r0 r1"), ("r0,r1", "r2 r3"), ("r1,r3", "r0 r2")])
def test_a_client_is_drawn_on_its_own_side_of_a_partition(side, client_side, size):
    text = "\n".join(drawn_lines(at(4, f"at 1.4s partition {side} | *"), size))
    halves = [" ".join(lanes(half.split("\n"))) for half in text.split("\n partition ")]
    (with_client,) = [half for half in halves if "c-" in half]
    assert len(halves) == 2 and re.sub(r"c-\d", "", with_client).strip() == client_side


def test_the_versions_of_a_lie_have_different_names():
    lines = drawn_lines(at(3.3, "at 3s byzantine r0 equivocator"), WIDE)
    assert re.search(r"A +request 5 of c-2.* B +a replay of the old request 4 of c-2", lines[0])
    assert "AAA prepared" in lanes(lines)["r1"] and "BB□ 2 of 3" in lanes(lines)["r3"]


def test_a_replica_that_catches_up_has_the_blocks_of_the_others():
    script = "at 1s crash r3; at 2s restart r3"
    assert "#5 ?" in lanes(drawn_lines(at(2, script), WIDE))["r3"]
    sim = at(2.5, script)
    drawn, name = lanes(drawn_lines(sim, WIDE)), sim.agents[0].chain[4].block.name[:4]
    assert f"+#5 {name}" in drawn["r3"] and f" #5 {name}" in drawn["r0"]


@pytest.mark.parametrize(
    ("script", "params", "size"),
    [
        ("", {"f": 4}, WIDE),
        ("", {"f": 2}, NARROW),
        ("", {}, (58, 17)),
        ("at 0.4s hold *; at 0.4s hold timers", {}, WIDE),
    ],
)
def test_the_vote_matrix_remains_for_what_the_diagram_cannot_show(script, params, size):
    text = "".join(drawn_lines(at(0.5, script, **params), size))
    assert re.search(r"pre-prep\S* +prepare +commit", text) and "● sent  ▶ arrived" not in text


def test_each_item_of_the_diagram_has_details():
    sim = at(5.5, "at 3s crash r0")
    keys = {item.key for item in drawn_picture(sim, WIDE).items}
    assert {"request 5 of c-2", "r1", "c-2", "seq 9"} < keys and any(key.startswith("message ") for key in keys)
    assert all(Framer(sim).main_view(key).parts[-1].is_text for key in keys)


@pytest.mark.parametrize("size", [(80, 24), (120, 40)])
async def test_a_selected_message_has_its_details_beside_the_diagram(size):
    async with open_live_screen({"requests": 0, "rate": 1.5}, scenario="pbft", size=size, seed=4) as (screen, pilot):
        await play_to(screen, pilot, 7.5, everything=True)
        await press(pilot, "1", "down", "right")
        text = screen_text(pilot.app)
    assert "PREPARE" in text and re.search(r"│ [A-Z-]+ \S+ → r\d", text)


def test_each_message_that_has_arrived_twice_is_marked():
    counts = []
    for script in ("", "at 1s duplicate 100%"):
        sim = at(4, script)
        lines = text_lines(compose(Framer(sim).main_view("seq 8").parts[:1], 138, 20))
        counts.append((len(re.findall("[╭├╰]2", "".join(lines))), "2 = duplicate" in lines[-1]))
    assert counts == [(0, False), (1 + 3 + 9 + 12 + 4, True)]
