"""The diagram of the demos: its arrows, headings and dots, and what a fault shows."""

import re

import pytest

from app.ui.screens.live.controls.view_filter import filter_view
from engine.base.viewdata.passages import Hindrance
from engine.runtime.events import MESSAGE
from engine.views.framing import Framer
from scenarios.pow.protocol.messages import Inv
from tests.support.demos import demo, recorded_demo, watch
from tests.support.traffic import arrow_rows, below_arrows, diagram_lines, message, network, texts
from widgets.messages.flow.diagram import FlowDiagram
from widgets.messages.traffic.causes import cause_texts
from widgets.messages.traffic.playback import Playback

SMALL, MEDIUM, LARGE = (28, 6), (39, 10), (68, 15)


def view_at(name, seconds, script="", seed=3, **params):
    (sim,) = recorded_demo(name, seed, script.replace(";", "\n"), **params)
    sim.run(until=seconds)
    return Framer(sim).network()


def marks(lines):
    return {row.label: row.mark for row in arrow_rows(lines)}


def captions(view, *, is_playing=False):
    diagram = FlowDiagram(*MEDIUM)
    diagram.lines(view, None, Playback(view.default_speed, is_playing))
    return diagram.captions


# Arrows and headings


def test_a_crashed_contractor_shows_once_on_each_direction_and_has_one_line():
    lines = diagram_lines(view_at("auction", 7.2, "at 3s crash c-02"), (42, 7))
    assert [line.replace("●", "─") for line in lines[:5]] == [
        "manager m-1                    contractors",
        "├ call for proposals ───── lost to c-02 ▶│",
        "│◀ none from c-02 ────────────────── bid ┤",
        "├ award ────────────────────────────────▶│",
        "│◀─────────────────────────────── result ┤",
    ]
    assert lines[5] == "c-02 is down" and re.fullmatch(r"\d\.\ds .+ → .+", lines[6])


@pytest.mark.parametrize(("text", "labels"), [("award", ["award"]), ("heartbeat", [])])
def test_a_filter_by_type_hides_the_other_arrows_instead_of_calling_them_idle(text, labels):
    lines = diagram_lines(filter_view(view_at("auction", 3), text).view, MEDIUM)
    assert [row.label for row in arrow_rows(lines)] == labels
    assert text in lines[-1] and "→" in lines[-1]


def test_a_narrow_pane_has_room_for_a_long_name_in_the_cause():
    lines = diagram_lines(view_at("scaling", 5, "at 3s crash coordinator"), (26, 6))
    assert lines[-1] == "coordinator is down"


def test_the_arrows_are_there_before_the_first_message():
    rows = arrow_rows(diagram_lines(view_at("auction", 0), SMALL))
    assert [row.label for row in rows] == ["call for proposals", "bid", "award", "result"]


def test_a_tall_pane_keeps_the_order_of_pbft_and_a_low_one_has_one_heading_for_the_clients():
    view = view_at("pbft", 2)
    tall, low = [
        [(row.senders, row.label) for row in arrow_rows(diagram_lines(view, size))] for size in (LARGE, (39, 9))
    ]
    request, reply = ("clients", "REQUEST"), ("replicas", "REPLY")
    steps = [("a replica", label) for label in ("PRE-PREPARE from r0", "PREPARE", "COMMIT", "VIEW-CHANGE")]
    assert tall == [request, *steps, ("a replica", "NEW-VIEW"), reply]
    assert low == [request, reply, *steps]


@pytest.mark.parametrize(
    ("name", "seconds", "script", "senders"),
    [
        ("auction", 9, "at 3s crash m-1", "manager s-1"),
        ("raft", 0.45, "", "leader s5"),
        ("raft", 0.95, "at 0.5s crash leader", "leader s3"),
        ("raft", 0.85, "at 0.5s partition leader | *", "leaders s3, s5"),
    ],
)
def test_a_heading_names_the_agents_that_lead(name, seconds, script, senders):
    rows = arrow_rows(diagram_lines(view_at(name, seconds, script), MEDIUM))
    assert next(row.senders for row in rows if row.label in ("award", "heartbeat")) == senders


def test_a_heading_names_no_leader_while_all_servers_follow():
    view = view_at("raft", 0.72, "at 0.6s crash leader; at 0.65s restart *", seed=17414)
    assert next(row.senders for row in arrow_rows(diagram_lines(view, MEDIUM)) if row.label == "heartbeat") == "leader"


@pytest.mark.integration
def test_a_view_change_moves_no_row():
    sim = demo("pbft")
    framer, seen = Framer(sim), set()
    watch(sim, 5)
    sim.apply("crash r0")
    for _ in range(30):
        watch(sim, 0.5)
        seen.add(tuple(row.label.split()[0] for row in arrow_rows(diagram_lines(framer.network(), (39, 9)))))
    steps = ("REQUEST", "REPLY", "PRE-PREPARE", "PREPARE", "COMMIT")
    assert seen == {(*steps, "VIEW-CHANGE"), (*steps, "NEW-VIEW")}


@pytest.mark.parametrize(
    ("params", "labels"),
    [
        ({"mode": "push"}, ["push"]),
        ({"mode": "pull"}, ["pull", "reply"]),
        ({"mode": "push", "protocol": "rumour"}, ["push", "feedback"]),
    ],
)
def test_the_arrows_follow_the_parameters(params, labels):
    assert list(marks(diagram_lines(view_at("gossip", 0, **params), MEDIUM))) == labels


# Faults


def test_the_steps_of_pbft_stop_with_the_primary():
    lines = diagram_lines(view_at("pbft", 3, "at 2s crash r0"), (28, 9))
    stopped = dict.fromkeys(["REPLY", "PRE-PREPARE", "PREPARE", "COMMIT"], "stopped")
    assert marks(lines) == {"REQUEST": "lost to r0", **stopped, "VIEW-CHANGE": "idle"}
    assert lines[-1] == "r0 is down"


@pytest.mark.integration
@pytest.mark.parametrize(
    ("script", "label", "mark", "cause"),
    [
        (
            "partition c-01,c-02 | *",
            "call for proposals",
            "lost to c-01, c-02",
            "partition: c-01, c-02 cut off from c-03…c-06, m-1, s-1, w-1",
        ),
        ("partition m-1 | c-01", "call for proposals", "lost to c-01", "partition: m-1 cut off from c-01"),
        ("partition * > c-01", "call for proposals", "lost to c-01", "one-way partition: c-01 hears nothing"),
        ("partition c-01 > *", "bid", "lost from c-01", "one-way partition: no agent hears c-01"),
        (
            "partition * > c-01,c-02",
            "call for proposals",
            "lost to c-01, c-02",
            "one-way partition: c-01, c-02 do not hear the rest",
        ),
        (
            "partition c-01,c-02 > *",
            "bid",
            "lost from c-01, c-02",
            "one-way partition: the rest do not hear c-01, c-02",
        ),
        ("latency 300ms", "bid", "takes 0.3s", "300ms latency on all links"),
        ("latency 2s m-1 > c-01", "call for proposals", "takes 2s to c-01", "2s latency from m-1 to c-01"),
        ("freeze c-01", "call for proposals", "4 held for c-01", "c-01 is frozen"),
        ("loss 100% m-1 - c-01", "call for proposals", "lost to c-01", "100% packet loss between c-01 and m-1"),
    ],
)
def test_a_fault_shows_on_its_arrow_with_its_cause(script, label, mark, cause):
    lines = diagram_lines(view_at("auction", 7, f"at 3s {script}"), LARGE)
    assert (marks(lines)[label], below_arrows(lines)[0]) == (mark, cause)


@pytest.mark.integration
def test_an_arrow_that_loses_some_messages_and_holds_others_says_both():
    (sim,) = recorded_demo("pow", 17418, "at 20s freeze miner-[1-3]\nat 22s loss 1%")
    sim.run(until=45)
    held = sum(isinstance(one[MESSAGE], Inv) for queue in sim.lifecycle.frozen_queues.values() for one in queue)
    assert marks(diagram_lines(Framer(sim).network(), LARGE))["announcement"] == f"2% lost, {held} held"


def test_a_later_fault_does_not_restart_the_count_of_held_messages():
    view = view_at("pbft", 2.3, "at 1s hold commit * > r1,r2; at 1.9s loss 1%", seed=17434)
    assert marks(diagram_lines(view, LARGE))["COMMIT"] == "40 held"


def test_a_second_freeze_does_not_count_the_messages_of_the_first():
    view = view_at("auction", 7, "at 1s freeze c-01; at 4s thaw c-01; at 6.99s freeze c-01")
    assert not any("held" in mark for mark in marks(diagram_lines(view, LARGE)).values())


def test_messages_to_an_agent_that_the_user_has_removed_are_lost():
    lines = diagram_lines(view_at("scaling", 6, "at 3s leave w-2", seed=17404), LARGE)
    assert (marks(lines)["assigned task"], below_arrows(lines)[0]) == ("lost to w-2", "w-2 has left")


def test_faults_with_the_same_short_name_are_counted():
    view = view_at("messaging", 4.14, "at 2.26s partition a-04 > *; at 3.49s partition * > a-01", seed=17331)
    texts = cause_texts(view.faults, {Hindrance.PARTITION, Hindrance.LOSS})
    assert "2 partitions; 10% loss" in texts and not any("partition; partition" in text for text in texts)


def test_a_small_pane_has_the_word_lost_and_the_cause():
    lines = diagram_lines(view_at("scaling", 9, "at 3s loss 30%"), (29, 6))
    assert all(re.fullmatch(r"\d\d% lost", mark) for mark in marks(lines).values())
    assert below_arrows(lines) == ["30% packet loss on all links"]


def test_a_fault_that_hits_only_a_type_without_a_row_is_named():
    lines = diagram_lines(view_at("auction", 8, "at 3s crash w-1"), MEDIUM)
    assert below_arrows(lines)[0] == "w-1 is down"


def test_requests_that_were_all_lost_are_not_called_stopped():
    lines = diagram_lines(view_at("pbft", 3.05, "at 2s crash r0", seed=27103), LARGE)
    assert marks(lines)["REQUEST"] == "lost to r0" and marks(lines)["COMMIT"] == "stopped"


def test_the_list_keeps_the_last_loss_among_newer_messages():
    lines = diagram_lines(view_at("scaling", 7.7, "at 5s crash w-2", seed=27109), (35, 9))
    assert re.fullmatch(r"5\.2s (assigned )?task \d+ +coordinator → w-2 lost", lines[-2]) and "lost" not in lines[-1]


def test_a_stopped_agent_is_missed_on_the_reply_to_what_it_has_lost():
    drawn = marks(diagram_lines(view_at("quorum", 3.21, "at 1s crash n2", seed=27210), LARGE))
    assert [drawn[label] for label in ("put", "put ack", "get", "get reply")] == ["", "", "lost to n2", "none from n2"]


def test_the_list_shows_the_announcements_that_a_partition_stops():
    lines = diagram_lines(view_at("pow", 43.3, "at 15s partition miner-[1-4] | *", seed=27206), (39, 13))
    assert any(re.fullmatch(r"[\d.]+s announce.* lost", line) for line in below_arrows(lines))


def test_a_candidate_that_has_won_is_no_longer_named():
    rows = arrow_rows(diagram_lines(view_at("raft", 0.93, "at 0.6s partition leader | *", seed=27105), MEDIUM))
    assert (rows[0].senders, rows[0].mark, rows[2].senders) == ("candidate", "lost to s1", "leaders s1, s3")


def test_a_lying_primary_is_named_only_if_messages_have_stopped():
    def lines(mode):
        return diagram_lines(view_at("pbft", 4, f"at 2s byzantine r0 {mode}", timeout=5), LARGE)

    assert below_arrows(lines("silent"))[0] == "r0 is Byzantine" and "stopped" in marks(lines("silent")).values()
    assert "Byzantine" not in "".join(diagram_lines(view_at("pbft", 4, "at 2s byzantine r3 silent"), LARGE))


@pytest.mark.parametrize(
    ("name", "script", "lies"),
    [
        ("pbft", "at 2s byzantine r3 liar", dict.fromkeys(["PREPARE", "COMMIT", "REPLY"], "altered by r3")),
        ("pbft", "at 2s byzantine r0 equivocator", {"PRE-PREPARE from r0": "altered by r0"}),
        ("pbft", "at 2s byzantine r3 replayer", {}),
        ("pbft", "at 2s byzantine r3 silent", {}),
        ("pbft", "at 2s byzantine r3 liar; at 2.9s byzantine r3 honest", {}),
        ("auction", "at 0s byzantine c-01 doubler", {"bid": "altered by c-01"}),
    ],
)
def test_only_an_arrow_with_a_lie_is_marked(name, script, lies):
    drawn = marks(diagram_lines(view_at(name, 3, script), LARGE))
    assert {label: mark for label, mark in drawn.items() if " by " in mark} == lies


def test_a_rewind_forgets_later_lies():
    (sim,) = recorded_demo("pbft", 3, "at 2s byzantine r3 liar")
    sim.run(until=2)
    checkpoint, before = sim.checkpoint(), Framer(sim).network().lies
    sim.run(until=3)
    assert Framer(sim).network().lies != before
    sim.restore(checkpoint)
    assert Framer(sim).network().lies == before


@pytest.mark.parametrize(("lost", "total", "mark"), [(1, 1, "1 lost"), (2, 4, "2 of 4 lost"), (2, 5, "40% lost")])
def test_few_messages_are_counted(lost, total, mark):
    sent = [message(at, at, 7 - at, at=at, fate="lost" if at < lost else "arrived") for at in range(total)]
    assert marks(diagram_lines(network(*sent), MEDIUM)) == {"inv": mark}


def test_retransmissions_within_one_side_do_not_dilute_the_share_that_a_partition_drops():
    (sim,) = recorded_demo("pbft", 92538, "at 1.02s crash r0\nat 6s restart r0\nat 6.24s partition r0,r1,c-1 | *")
    sim.run(until=8.91)
    assert marks(diagram_lines(Framer(sim).network(), (28, 9)))["PRE-PREPARE"] == "2/3 lost"


def test_an_old_loss_clears():
    sent = [message(1, 0, 1, fate="lost"), *[message(at, 0, 1, at=500 * at) for at in range(2, 8)]]
    assert [marks(diagram_lines(network(*sent, now=now), MEDIUM))["inv"] for now in (3_900, 4_100)] == ["14% lost", ""]


# Dots


def track(view, playback, diagram=None):
    line = (diagram or FlowDiagram(*MEDIUM)).lines(view, None, playback)[1]
    return texts([line])[0].find("●"), {ink for text, ink in line if "─" in text}


def test_a_paused_arrow_is_lit_only_while_its_message_travels():
    def at(now):
        return track(
            network(message(1, 0, 1, took=1_000, fate="moving" if now < 1_000 else "arrived"), now=now), Playback()
        )

    assert [at(0), at(500), at(1_001)] == [(6, {"accent"}), (21, {"accent"}), (-1, {"dim"})]


@pytest.mark.parametrize("speed", [0.1, 1, 4])
def test_a_brief_flight_is_seen_to_cross_its_arrow(speed):
    times = [round(speed * real_ms) for real_ms in (100, 200, 300, 400, 600)]
    columns = [track(network(message(1, 0, 1, took=1), now=now), Playback(speed, is_playing=True))[0] for now in times]
    assert columns == [12, 18, 24, 30, -1]


def test_at_max_speed_a_dot_sweeps_along_the_arrows_in_use():
    sim = demo("raft")
    framer, diagram, frames = Framer(sim), FlowDiagram(*LARGE), []
    for seconds in range(1, 6):
        sim.run(until=seconds)
        frames.append(texts(diagram.lines(framer.network(), None, Playback(None, is_playing=True))))
    columns = [next(line.index("●") for line in lines if line.startswith("├ heartbeat")) for lines in frames]
    assert columns == sorted(set(columns))
    assert not any("●" in line for lines in frames[1:] for line in lines if "RequestVote" in line)


# The title bar


def test_the_title_gives_the_rate_of_its_window_across_a_fault():
    sim = demo("pbft")
    sim.schedule("at 5.5s crash r3")
    sim.run(until=6)
    count = sum(one.is_message and one.time > 5_100_000 for one in sim.trace.events())
    assert captions(Framer(sim).network())[0] == f"{count / 0.9:.0f}/s in the last 0.9s"


@pytest.mark.parametrize("name", ["auction", "pow", "gossip", "scaling"])
def test_the_title_does_not_count_zero_above_listed_messages_just_after_a_repair(name):
    sim = demo(name)
    watch(sim, 4)
    for command in ("loss 10%", "loss 0%"):
        sim.apply(command)
    view = Framer(sim).network()
    assert "→" in diagram_lines(view, MEDIUM)[-1]
    assert all(re.match(r"[1-9][\d.]*/s", text) for text in captions(view))


@pytest.mark.integration
def test_an_arrow_loses_its_mark_once_the_sender_avoids_the_frozen_agent():
    (sim,) = recorded_demo("scaling", 7, "at 6s freeze w-1")
    found = []
    for seconds in (8, 14):
        sim.run(until=seconds)
        is_dead = any(note.kind == "dead" for note in sim.trace.notes)
        found.append((is_dead, marks(diagram_lines(Framer(sim).network(), LARGE))["assigned task"]))
    assert found == [(False, "1 held for w-1"), (True, "")]
