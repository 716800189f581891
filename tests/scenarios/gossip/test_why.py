"""The reasons that `w` and `W` give in gossip runs. The numbers come from the notes and the agents' state."""

import pytest

from engine.base.duration import SECOND, brief_duration, format_moment
from engine.runtime.events import KIND, MESSAGE, TARGET, TIME, Kind
from scenarios.gossip import notes
from tests.support.guilty_faults import history_of
from tests.support.questions import Moment

pytestmark = pytest.mark.integration

PARTITION = ["at 3s partition a-0[1-8] | *", "at 3s rumour a-01 hello"]
LOSS = ["at 3s rumour a-01 again", "at 3s loss 80%"]


def moment_of(seed, script, until, **params):
    return Moment(history_of("gossip", seed, script, until, params))


def notes_of(moment, kind, **fields):
    found = [one for one in moment.sim.trace.notes if type(one.data) is kind]
    return [one for one in found if all(getattr(one.data, name) == value for name, value in fields.items())]


def count_holders(moment, key, version):
    return sum(key in agent.facts and agent.facts[key].version == version for agent in moment.sim.agents)


def test_a_frozen_agent_lacks_the_newest_version():
    moment = moment_of(15852, ["at 2s freeze a-05", "at 2s loss 40%"], 12)
    assert [agent.name for agent in moment.sim.agents if agent.facts["f1"].version < 2] == ["a-05"]
    frozen, loss, _ = moment.status().points
    assert frozen.endswith("so it lacks version 2 of update f1. a-05 has been frozen since t=2s.")
    assert "A lost message is not sent again." in loss


def test_a_susceptible_agent_names_the_update_and_its_next_exchange():
    moment = moment_of(15802, ["at 4s partition a-01,a-02,a-03,a-04 | *", "at 15s heal"], 15.5)
    due = moment.sim.agents[2].ctx.timers["call"][TIME] - moment.sim.now
    assert moment.agent("a-03").points[0] == (
        "a-03 gets version 3 of update f1 only when it exchanges with a peer that has it. So far, "
        f"{count_holders(moment, 'f1', 3)} of 16 agents have it. The next exchange of a-03 is in {brief_duration(due)}."
    )
    assert "cut a-07 off from the publisher, a-02, from t=4s to t=15s" in moment.agent("a-07").points[1]


def test_a_partition_keeps_an_update_on_the_side_of_its_publisher():
    moment = moment_of(1, PARTITION, 10)
    cut = [event for event in moment.sim.trace.ring if event[KIND] == Kind.CUT and event[TARGET] >= 8]
    lost = sum(any(entry.key == "f2" for entry in event[MESSAGE].entries) for event in cut)
    rule, messages = moment.status().points
    assert "a-01 published update f2 at t=3s, and the partition separates" in rule
    assert rule.endswith("from a-09, a-10, a-11 and 5 more.")
    assert messages.startswith(f"All {lost} Push messages") and messages.endswith("lost in the partition.")


def test_after_a_heal_the_update_waits_for_the_next_exchanges():
    moment = moment_of(1, [*PARTITION, "at 13s heal"], 13.2)
    partition, progress, _ = moment.status().points
    assert partition.startswith("The partition blocked messages from t=3s to t=13s. A heal sends nothing")
    assert "published version 3 of update f1" in progress
    assert progress.endswith(f"it has yet to reach {16 - count_holders(moment, 'f1', 3)} agents.")


def test_a_past_gap_has_the_version_that_agents_skipped():
    moment = moment_of(15802, ["at 4s partition a-01,a-02,a-03,a-04 | *", "at 15s heal"], 23)
    publisher, *receivers = notes_of(moment, notes.Heard, version=2)
    assert (
        f"Version 2 of update f1, which {moment.sim.names[publisher.agent]} published at "
        f"{format_moment(publisher.time)}, reached only {len(receivers)} of 15 other agents"
    ) in moment.status().points[1]


def test_loss_has_the_lost_messages_during_it_and_after_its_repair():
    moment = moment_of(2, LOSS, 10)
    lost = sum(event[KIND] == Kind.LOST for event in moment.sim.trace.ring)
    assert f"The network lost {lost} of " in moment.status().points[0]
    repaired = moment_of(2, [*LOSS, "at 12s loss 0%"], 20).status()
    assert "A lost message is not sent again." in repaired.points[0]
    assert repaired.points[0].endswith("messages from t=3s to t=12s.")


def test_latency_delays_each_hop():
    status = moment_of(4, ["at 3s latency 2s"], 10).status()
    assert "each hop takes" in status.points[0] and "had a delay of 2s" in status.points[-1]


def test_an_update_waits_at_its_crashed_publisher():
    script = ["at 3s rumour a-02 x", "at 3s crash a-02"]
    assert moment_of(4, script, 5).agent("a-01").points == [
        "Only a running agent can pass on update f2, and none has it. a-02 has been down since t=3s."
    ]
    assert "a-02 published update f2 at t=3s, and no other agent received it." in moment_of(4, script, 10).status().text


def test_a_restarted_agent_catches_up_in_later_exchanges():
    answer = moment_of(4, ["at 3s crash a-02", "at 14s restart a-02"], 14).agent("a-02")
    assert answer.points[1].endswith("a-02 was down from t=3s to t=14s.")


@pytest.mark.parametrize("repair", [[], ["at 8s byzantine a-05 honest"]])
def test_a_violation_names_the_liar_and_the_first_receiver(repair):
    moment = moment_of(3, ["at 3s byzantine a-05 liar", *repair], 10)
    first = next(one for one in notes_of(moment, notes.Heard) if "says" in one.data.text)
    assert (
        moment.status()
        .points[0]
        .endswith(
            f"a-05 extended the text of update f1, and {moment.sim.names[first.agent]} received that from a-05 at "
            f"{format_moment(first.time)}."
        )
    )


def test_each_attack_has_its_rule():
    moment = moment_of(3, ["at 3s byzantine a-05 fabricator", "at 3s byzantine a-06 silent"], 4.5)
    assert f"has reached {count_holders(moment, 'lie of a-05', 1) - 1} of 15" in moment.agent("a-05").points[0]
    assert "passes none on" in moment.agent("a-06").points[0]


def test_the_rule_follows_a_switch_of_the_mode():
    assert "pushes its updates" in moment_of(1, ["at 1s switch mode push"], 2).agent("a-01").text


def test_a_pull_cannot_cross_a_one_way_partition():
    moment = moment_of(1, ["at 0s partition a-09 > *"], 5, mode="pull")
    assert moment.agent("a-09").points[0].endswith("the partition blocks the requests of a-09.")


def test_a_rumour_dies_out_by_the_rule_of_its_parameters():
    moment = moment_of(1, [], 20, protocol="rumour", mode="push", k=1, update_interval=0)
    missed = [agent.name for agent in moment.sim.agents if not agent.facts]
    rule, residue = moment.line("died out").points
    assert rule.startswith("An agent stops spreading a rumour after 1 contact")
    assert f"no agent had sent it to {missed[0]}" in residue
    stop = notes_of(moment, notes.LostInterest)[0]
    assert f"stopped spreading f1 at {format_moment(stop.time)}" in moment.agent(moment.sim.names[stop.agent]).text


def test_distrust_has_the_unanswered_requests():
    moment = moment_of(1, ["at 1s crash a-03"], 15, agents=5, trust=True)
    rule, messages = moment.line("stops trusting").points
    assert "missed 2 from a-03" in rule and "lost because a-03 was down" in messages


def test_a_deleted_update_returns_without_a_certificate():
    moment = moment_of(4, ["at 4s delete a-02 f1"], 5.9)
    (back,) = notes_of(moment, notes.Resurrected)
    assert back.time > 4 * SECOND
    assert f"its copy at t=4s, and received f1 again at {format_moment(back.time)}" in moment.line("resurrected").text
