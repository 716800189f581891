"""A reason stays true after departures, stacked faults, switches and unusual parameters."""

import pytest

from tests.support.guilty_faults import history_of
from tests.support.questions import Moment

pytestmark = pytest.mark.integration

BATCH = {"continuous": False, "contractors": 8, "gap": 0}
OVERLOAD = {"max_workers": 3, "arrival_rate": 8}


def status(moment):
    return [moment.status()]


def line(words):
    return lambda moment: [moment.line(words)]


def lines(words):
    return lambda moment: [moment.line(words, at) for at in range(sum(words in one.text for one in moment.lines))]


def agent(name):
    return lambda moment: [moment.agent(name)]


# A case has the scenario, its parameters, a script, a time in seconds, a question, words that an answer must have, and
# words that none may have.
CASES = {
    "refusals of an expired task": (
        "auction", BATCH | {"tasks": 20, "deadline": 1}, "at 0s crash c-08", 1.6,
        line("expire"), "Every reply in the last round", "",
    ),
    "takeover in another market": (
        "auction", BATCH | {"managers": 2, "tasks": 40, "deadline": 3}, "at 0.1s crash m-2", 3.6,
        line("t-23 expired"), "t-23 arrived", "m-2",
    ),
    "market without a standby": (
        "auction", {}, "at 2s join manager", 8,
        agent("w-1"), "last heard from a manager", "none since its start",
    ),
    "switch to an English auction": (
        "auction", {}, "at 0.1s switch rule english; at 0.2s byzantine c-01 doubler", 3,
        line("duplicate"), "in each step", "",
    ),
    "no contractor is left": (
        "auction", {"contractors": 1}, "at 1s leave c-01", 6,
        status, "its tasks stay open", "repeats",
    ),
    "receivers that have left": (
        "gossip", {}, "at 1s loss 60%; at 17s leave a-01,a-02,a-03,a-04,a-05,a-06,a-07,a-08", 24,
        Moment.everything, "of 15 other agents", "of 7 other agents",
    ),
    "deleted by its publisher": (
        "gossip", {"update_interval": 0}, "at 3s delete a-01 f1", 3.01,
        agent("a-08"), "received update f1 from a-01", "after its publication",
    ),
    "avoided for a conflict": (
        "gossip", {"trust": True, "mode": "push"}, "at 0s byzantine a-01 liar; at 15s crash a-01", 15.1,
        agent("a-01"), "or a conflicting text", "",
    ),
    "branch of the previous attack": (
        "pow", {},
        "at 0s byzantine miner-8 double-spender; at 0s hashpower miner-8 70%; at 20s byzantine miner-8 selfish", 20.1,
        line("publishes"), "When an attack ends", "A selfish miner",
    ),
    "latency after a miner has left": (
        "pow", {"mining": "sampled"}, "at 1s leave miner-2; at 2s latency 2s", 2.1,
        status, "delayed by latency 2s on all links", "",
    ),
    "past latency after a miner has left": (
        "pow", {"mining": "sampled"}, "at 1s leave miner-2; at 2s latency 12s; at 20s latency default", 70,
        status, "were delayed by latency 12s on all links", "",
    ),
    "fired view-change timer": (
        "pbft", {}, "at 1s crash r0; at 2.9s fire r2 progress", 2.91,
        line("r2 timed out"), "The command fire made the timer of r2 expire at t=2.9s.", "within 1s",
    ),
    "fired election timer": (
        "raft", {}, "at 1s fire s2 election", 1.001,
        line("s2"), "The command fire made the election timer of s2 expire at t=1s.", "150ms",
    ),
    "all servers have left": (
        "raft", {}, "at 1s crash leader; at 2s restart *; at 8s leave s1,s2,s3,s4,s5", 10,
        line("Recovered after an outage"), "t=1", "Cannot give the reason",
    ),
    "short freeze during a crash": (
        "scaling", {}, "at 5s crash w-1; at 7.5s freeze coordinator; at 7.6s thaw coordinator", 11.2,
        line("declares w-1 dead"), "because of its crash", "freeze",
    ),
    "heal without a measured harm": (
        "gossip", {}, "at 6.1s partition a-01,a-02,a-03,a-04 | *; at 7.1s heal", 7.2,
        status, "The partition blocked the exchanges across it from t=6.1s to t=7.1s.", "",
    ),
    "repair without a harm or a status line of the scenario": (
        "pbft", {}, "at 5s loss 5%; at 6s loss 0%", 6.05,
        status, "Because of 5% loss on all links, 2 messages were lost.", "",
    ),
    "empty pool": (
        "scaling", {"workers": 0, "min_workers": 0, "arrival_rate": 4}, "", 1.9,
        status, "next decision", "keeps the size",
    ),
    "scale-down for the budget": (
        "scaling", {"policy": "budget", "budget": 140, "horizon": 60, "arrival_rate": 6}, "", 12.1,
        lines("cale"), "the remaining budget allows, which was 2.", "",
    ),
    "shedding without a central queue": (
        "scaling", OVERLOAD | {"routing": "round-robin"}, "", 14,
        agent("coordinator"), "queued tasks per worker. It stops", "normal ones",
    ),
    "one saturated team": (
        "scaling", OVERLOAD | {"teams": 2}, "at 0.1s partition coordinator > lead-2", 7,
        agent("lead-1"), "only while every team is saturated", "sheds low priorities",
    ),
    "timeout of a dead letter": (
        "scaling", {"client_timeout": 9, "retries": 0}, "at 1s crash w-1", 11,
        line("times out"), "task 1 had become a dead letter", "no result had reached",
    ),
}  # fmt: skip


@pytest.mark.parametrize(("name", "params", "script", "until", "ask", "true", "false"), CASES.values(), ids=CASES)
def test_the_reason_is_true(name, params, script, until, ask, true, false):
    moment = Moment(history_of(name, 1, script.split("; ") if script else [], until, params))
    text = " ".join([answer.text for answer in ask(moment)])
    assert true in text
    assert not false or false not in text
