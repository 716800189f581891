"""The zoomed pane's sentence about lost and held messages."""

import re

import pytest

from engine.views.framing import Framer
from tests.support.demos import demo, watch
from tests.support.traffic import drawn_lines, loss_sentence


def sentence(sim, width=78):
    return re.sub(r"^\d+%", "N%", loss_sentence(drawn_lines(Framer(sim).network(), (width, 9))))


@pytest.mark.parametrize(
    ("commands", "text"),
    [
        (["crash a-02"], "N% of messages lost: a-02 is down"),
        (["crash a-02,a-03"], "N% of messages lost: a-02, a-03 are down"),
        (["freeze a-02"], "N% of messages held: a-02 is frozen"),
        (["crash a-02", "freeze a-03"], "N% of messages lost or held: a-02 is down; a-03 is frozen"),
        (["loss 100%"], "all messages lost: 100% packet loss on all links"),
        (["loss 90% a-02 - *"], "N% of messages lost: 90% packet loss on links of a-02"),
        (["hold push"], "all messages held: hold command"),
        (["hold push", "unhold"], ""),
        (["crash a-02", "restart a-02"], ""),
        (["crash a-02", "loss 50%"], "N% of messages lost: a-02 is down; 50% packet loss on all links"),
    ],
)
def test_the_sentence_names_the_cause(commands, text):
    sim = demo("gossip", agents=6)
    for command in commands:
        sim.apply(command)
        watch(sim, 4)
    assert sentence(sim) == text


def test_a_message_that_the_user_drops_is_counted():
    sim = demo("gossip")
    while not (moving := Framer(sim).network().moving):
        sim.step()
    sim.apply(f"drop m{moving[0].number}")
    watch(sim, 2)
    assert sentence(sim) == "N% of messages lost: drop command"
