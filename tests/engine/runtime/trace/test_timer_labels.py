"""The labels of timers."""

import pytest

from engine.declarations.display import AgentDisplay
from engine.runtime.trace.timer_labels import format_timer, timer_aliases
from engine.runtime.trace.value_text import ValueFormatter


class Base:
    display = AgentDisplay(
        timers={"ack": "ack {} of {agent}", "tick": "base tick"}, timer_aliases={"ack": "wait", "tick": "poll"}
    )


class Derived(Base):
    display = AgentDisplay(timers={"tick": "own tick"}, timer_aliases={"tick": "find"}, formats={"agent": "peer"})

    def ask_again(self, peer, attempt):
        pass


FORMATTER = ValueFormatter(("a", "b"), agent_class=Derived)


@pytest.mark.parametrize(("name", "label"), [(("ack", 7, 1), "ack 7 of b"), ("tick", "own tick")])
def test_a_class_inherits_timer_labels_and_its_own_take_precedence(name, label):
    assert format_timer(FORMATTER, name) == label


def test_a_class_inherits_timer_aliases_and_its_own_take_precedence():
    assert timer_aliases(Derived) == {"ack": "wait", "tick": "find"}


def test_a_timer_without_a_label_uses_the_parameter_formats_of_its_method():
    assert format_timer(FORMATTER, ("ask again", 1, 1)) == "ask again b, 1"
