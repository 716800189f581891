"""The status line of an auction."""

from __future__ import annotations

import pytest

from scenarios.auction.headlines import headlines
from swarmscope import simulate


@pytest.mark.parametrize(
    ("command", "start"),
    [
        ("partition contractor | *", "m-1 can reach no contractor"),
        ("freeze m-1", "Leader m-1 is frozen"),
        ("byzantine c-01 doubler", "The manager counts the bid that arrives first, and has ignored 1 duplicate bid"),
        ("byzantine c-01 late", "The manager has rejected 1 late bid so far"),
    ],
)
def test_a_fault_is_shown_with_its_effect(command: str, start: str) -> None:
    script = f"at 0s latency 20ms\nat 0s {command}"
    [line] = headlines(
        simulate("auction", {"contractors": 3, "tasks": 1, "gap": 0, "window": 0.3}, 1, 0.6, script=script)
    )
    assert line.texts[0].startswith(start)


def test_a_defaulter_has_no_status_line_before_its_award_fails() -> None:
    sim = simulate("auction", {"tasks": 1, "gap": 0}, 1, 0.6, script="at 0s byzantine c-01 defaulter")
    assert sim.agents[0].jobs and not list(headlines(sim))
