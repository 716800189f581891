"""The times in the badges of the status line."""

import pytest

from engine.base.viewdata.panes import Headline
from engine.views.frame_inputs import DEFAULT_INPUTS, FrameInputs
from engine.views.framing import Framer
from tests.support.demos import recorded_demo
from widgets.status.line import compose_status


def framer_at(seconds, script, name="pbft"):
    sim = recorded_demo(name, 7, script.replace("; ", "\n"))[0]
    sim.run(until=seconds)
    return Framer(sim)


def status_line(framer, width=120, inputs=DEFAULT_INPUTS):
    line = compose_status(
        framer.status(inputs).faults, Headline(("A sentence about the run",), "warn", 30), "", "", width
    )
    return " ".join("".join([text for text, _ in line]).split()).removesuffix(" A sentence about the run")


@pytest.mark.parametrize(
    ("script", "badges"),
    [
        ("crash r1; at 13s restart *", "✕ r1 crashed, 12 s left"),
        ("crash r0,r1; at 3s restart r1; at 9s restart r0", "✕ r0, r1 crashed, 2.0 s left for r1"),
        ("crash r1; loss 10%; at 9s restart r1; at 3s loss 0%", "✕ r1 crashed ≈ loss 10%, 2.0 s left"),
        ("loss 10%; at 9s loss 50%; at 12s loss 0%", "≈ loss 10%"),
        ("loss 50%; at 9s loss 10%", "≈ loss 50%, 8.0 s left"),
        ("loss 50% r0 > r1; at 9s loss 0% r2 > r1", "≈ loss 50% on 1 link"),
        ("crash r1; at 2s cancel; at 9s restart r1", "✕ r1 crashed"),
        ("freeze r1; at 9s crash r1", "◐ r1 frozen"),
        ("skew r1 +5%; at 9s skew r1 +0%", "◷ r1 skewed"),
        ("skew r1 +5%; at 9s skew r1 +0%; at 9s skew r1 +0s", "◷ r1 skewed, 8.0 s left"),
        ("slow r1 0.5x", "◐ r1 fast"),
    ],
)
def test_only_the_next_repair_has_a_countdown(script, badges):
    assert status_line(framer_at(1, script)) == badges


def test_the_answer_gives_the_time_if_no_countdown_does():
    script = "crash r1; at 4s restart r1"
    assert status_line(framer_at(0.1, script)) == "✕ r1 crashed, 3.9 s left"
    assert status_line(framer_at(0.1, script), 50) == "✕ r1 crashed This crash lasts until t=4s"
    assert status_line(framer_at(1, script), 50) == "✕ r1 crashed"
    assert "This freeze lasts until t=9s" in status_line(framer_at(0.1, f"{script}; freeze r2; at 9s thaw r2"))


@pytest.mark.integration(everywhere=True)
def test_a_spike_has_a_badge_and_then_a_line_for_its_end():
    framer = framer_at(4, "spike x2 for 5s", "scaling")
    assert status_line(framer) == "! spike, 1.0 s left"
    for seconds in (6, 7):
        framer.sim.run(until=seconds)
        repairs = [(line.time, line.text) for line in framer.frame(["events"]).events if line.role == "repair"]
        assert repairs == [(5_000_000, "The spike has ended.")] and not framer.status().faults


def test_a_tutorial_keeps_its_status_line():
    framer = framer_at(1, "spike x2 for 5s; crash w-1; at 3s restart w-1", "scaling")
    assert status_line(framer, inputs=FrameInputs(has_tutorial=True)) == "✕ w-1 crashed"
