"""The status line after a single step."""

import pytest

from app.runs.live.pacing.step_summary import brief_step_summary, step_headline
from engine.views.state import state_of
from tests.support.demos import demo


@pytest.mark.integration(everywhere=True)
def test_a_deeply_nested_change_is_named_by_its_field():
    sim = demo("pbft")
    replica, texts = sim.agents[0], []
    for _ in range(120):
        before = state_of(sim, replica)
        sim.advance(1)
        texts.append(step_headline(sim, before, state_of(sim, replica)).texts[0])
    commits = [text for text in texts if text.startswith("COMMIT from") and " to r0:" in text]
    assert any(text.endswith(": changes log; sends nothing") for text in commits)
    assert not [text for text in commits if "…" in text]


def test_a_lost_message_has_no_effects_to_describe():
    sim = demo("auction")
    sim.apply("loss 100%")
    while sim.trace.event(sim.events).kind != "lost":
        sim.advance(1)
    texts = [*step_headline(sim, (), ()).texts, brief_step_summary(sim)]
    assert all(text.endswith(", lost on the link") for text in texts)
