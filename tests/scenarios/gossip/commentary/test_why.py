"""The reasons that `w` and `W` give in gossip runs. The numbers come from the notes and the agents' state."""

import re

import pytest

from engine.base.duration import SECOND, format_moment
from engine.runtime.events import KIND, MESSAGE, TARGET, Kind
from scenarios.gossip.protocol import notes
from scenarios.gossip.queries import observed, propagation
from tests.support.guilty_faults import history_of
from tests.support.moments import After, commanded, moment_when, run_until
from tests.support.stated_rules import assert_gives_in_a_row

pytestmark = pytest.mark.integration

PARTITION = ["at 3s partition a-0[1-8] | *", "at 3s rumour a-01 hello"]


def run_of(seed, script, **params):
    return history_of("gossip", seed, script, 0, params)


def published(version, key="f1"):
    return After(notes.Rumour, lambda note: (note.data.key, note.data.version) == (key, version))


def notes_of(moment, kind, **fields):
    found = [one for one in moment.sim.trace.notes if type(one.data) is kind]
    return [one for one in found if all(getattr(one.data, name) == value for name, value in fields.items())]


def count_holders(moment, key, version):
    return sum(key in agent.facts and agent.facts[key].version == version for agent in moment.sim.agents)


def test_a_frozen_agent_lacks_the_newest_version_until_it_reads_its_messages():
    run = run_of(16373, ["at 5s freeze a-05", "at 30s thaw a-05"])
    run_until(run, published(2))
    moment = moment_when(run, lambda sim: propagation.count_informed(sim) == 15)
    assert_gives_in_a_row(
        " ".join(moment.agent("a-05").points[1:]),
        "With trust=no, agents keep choosing a peer that does not reply. a-05 lacks version 2 of update f1.",
    )
    thawed = run_until(run, After(notes.Heard, lambda note: note.agent == 4))
    assert thawed.now == 30 * SECOND


def test_a_susceptible_agent_names_the_update_and_the_partition_that_has_delayed_it():
    run = run_of(15802, ["at 4s partition a-01,a-02,a-03,a-04 | *", "at 15s heal"])
    moment = moment_when(run, commanded("heal"))
    publisher = notes_of(moment, notes.Rumour, version=3)[0].agent
    name = "a-07" if publisher < 4 else "a-03"
    count, partition = moment.agent(name).points
    holders = count_holders(moment, "f1", 3)
    assert_gives_in_a_row(count, f"So far, {holders} of 16 agents have version 3 of update f1, but {name} does not.")
    assert_gives_in_a_row(
        partition, f"cut {name} off from the publisher, {moment.sim.names[publisher]}, from t=4s to t=15s."
    )


def test_a_partition_keeps_an_update_on_the_side_of_its_publisher():
    run = run_of(1, PARTITION, update_interval=0)
    run_until(run, published(1, "f2"))
    assert_gives_in_a_row(
        moment_when(run, lambda sim: propagation.count_informed(sim) == 8).agent("a-09").text,
        "An update spreads only from agents that have it. a-01 published update f2 at t=3s, and the partition "
        "separates all running agents that have it from a-09.",
    )


@pytest.mark.parametrize(("command", "state"), [("crash", "down"), ("freeze", "frozen")])
def test_a_partition_that_cuts_no_link_is_not_blamed_for_a_stopped_hub(command, state):
    run = run_of(16372, [f"at 4s {command} a-01", "at 4.5s partition a-05 | a-06"], topology="star")
    answer = moment_when(run, published(2)).agent("a-09")
    assert answer.text.endswith(f"no such path leads to a-09. a-01 has been {state} since t=4s.")
    assert "partition" not in answer.text


def test_after_a_heal_the_update_waits_for_the_next_exchanges():
    moment = moment_when(run_of(1, [*PARTITION, "at 13s heal"]), commanded("heal"))
    partition, progress = moment.status().points
    assert partition.startswith("A heal sends nothing")
    assert_gives_in_a_row(partition, "from t=3s to t=13s.")
    assert "published update f2" in progress  # the story's update
    assert progress.endswith(f"it has yet to reach {16 - count_holders(moment, 'f2', 1)} agents.")


def test_loss_counts_only_the_messages_that_would_have_informed_the_agent():
    def lost_deliveries(sim):
        events = [event for event in sim.trace.ring if event[KIND] == Kind.LOST and event[TARGET] == 3]
        return [event for event in events if any(entry.key == "f2" for entry in event[MESSAGE].entries)]

    run = run_of(2, ["at 3s rumour a-01 again", "at 3s loss 100% * > a-04"], mode="push", update_interval=0)
    answer = moment_when(run, lambda sim: len(lost_deliveries(sim)) == 3).agent("a-04")
    assert re.fullmatch(r"(All 3|3 of \d+) push.* to a-04 with update f2 were lost\.", answer.points[1])


@pytest.mark.parametrize(
    ("fault", "words"), [("latency 2s", "each hop takes"), ("loss 80% a-0* > *", "is not sent again")]
)
def test_a_new_fault_without_a_story_has_its_rule_and_nothing_about_an_older_one(fault, words):
    run = run_of(4, [*PARTITION, f"at 9s {fault}"])
    status = moment_when(run, commanded(fault)).status()
    assert words in status.points[0]
    assert "partition" not in status.text


def test_an_update_waits_at_its_crashed_publisher():
    run = run_of(4, ["at 3s rumour a-02 x", "at 3s crash a-02"])
    assert_gives_in_a_row(
        moment_when(run, commanded("crash")).agent("a-01").text,
        "Only a running agent can pass on an update. No running agent has update f2. a-02 has been down since t=3s.",
    )


def test_a_restarted_agent_catches_up_in_later_exchanges():
    run = run_of(4, ["at 3s crash a-02", "at 14s restart a-02"])
    answer = moment_when(run, commanded("restart")).agent("a-02")
    assert_gives_in_a_row(answer.points[1], "a-02 was down from t=3s to t=14s.")


@pytest.mark.parametrize("repair", [[], ["at 8s byzantine a-05 honest"]])
def test_a_violation_names_the_liar_and_the_first_receiver(repair):
    moment = moment_when(run_of(3, ["at 3s byzantine a-05 liar", *repair]), 29)
    first = next(one for one in notes_of(moment, notes.Heard) if "says" in one.data.text)
    assert_gives_in_a_row(
        moment.status().points[0],
        f"a-05 extended the text of update f1, and {moment.sim.names[first.agent]} received that from a-05 at "
        f"{format_moment(first.time)}.",
    )


def test_each_attack_has_its_rule():
    run = run_of(3, ["at 3s byzantine a-05 fabricator", "at 3s byzantine a-06 silent"])
    moment = moment_when(run, After(notes.Heard, key="lie of a-05", count=4))
    assert_gives_in_a_row(
        moment.agent("a-05").points[0], f"has reached {count_holders(moment, 'lie of a-05', 1) - 1} of 15"
    )
    assert "passes none on" in moment.agent("a-06").points[0]


def test_the_rule_follows_a_switch_of_the_mode():
    moment = moment_when(run_of(1, ["at 1s switch mode push"]), commanded("switch"))
    assert "pushes its updates" in moment.agent("a-01").text


def test_a_pull_cannot_cross_a_one_way_partition():
    moment = moment_when(run_of(1, ["at 0s partition a-09 > *"], mode="pull"), After(notes.Heard))
    assert moment.agent("a-09").points[0].endswith("the partition blocks the requests of a-09.")


def test_a_rumour_dies_out_by_the_rule_of_its_parameters():
    moment = moment_when(run_of(1, [], protocol="rumour", mode="push", k=1, update_interval=0), After(observed.Cold))
    missed = [agent.name for agent in moment.sim.agents if not agent.facts]
    rule, residue = moment.line("died out").points
    assert rule.startswith("An agent stops spreading a rumour after 1 contact")
    assert f"No agent had sent it to {missed[0]}" in residue
    stop = notes_of(moment, notes.LostInterest)[0]
    assert_gives_in_a_row(
        moment.agent(moment.sim.names[stop.agent]).text, f"stopped spreading f1 at {format_moment(stop.time)}"
    )


def test_distrust_has_the_unanswered_requests():
    moment = moment_when(run_of(1, ["at 1s crash a-03"], agents=5, trust=True), After(observed.FirstDistrust))
    rule, messages = moment.line("stops trusting").points
    assert_gives_in_a_row(rule, "missed 2 from a-03")
    assert "lost because a-03 was down" in messages


def test_an_agent_that_has_deleted_an_update_says_so_until_the_update_returns():
    run = run_of(4, ["at 4s delete a-02 f1"], update_interval=0)
    assert_gives_in_a_row(
        moment_when(run, After(notes.Discarded)).agent("a-02").points[0], "a-02 discarded its copy of f1 at t=4s."
    )
    assert "discarded" not in moment_when(run, After(observed.Resurrected)).agent("a-02").text


def test_a_clock_that_is_ahead_can_bring_a_deleted_update_back():
    script = ["at 5s delete a-01 f1", "at 5s skew a-03 +100s"]
    run = run_of(16372, script, death_certificates=True, certificate_ttl=5, update_interval=0)
    assert moment_when(run, commanded("skew")).status().points[0] == (
        "An agent discards or refuses a death certificate 5s after the deletion, by its own clock. So a clock that is "
        "ahead can bring a deleted update back."
    )
    moment = moment_when(run, After(observed.Resurrected))
    assert {note.time for note in notes_of(moment, notes.Discarded)} == {(5 + 5) * SECOND}
    assert moment.line("resurrected").text.endswith("from a-03.")
