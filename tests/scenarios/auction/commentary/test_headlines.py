"""The status line of an auction."""

import pytest

from engine.declarations.stories import obstacle_of
from scenarios.auction.commentary.why.hooks import REASONS
from swarmscope import simulate
from tests.support.stop_facts import assert_gives, names_in, numbers_in
from tests.support.told_stories import start_demo


@pytest.mark.parametrize("mode", ["doubler", "late"])
def test_an_attack_is_shown_with_the_count_of_its_rejected_bids(mode: str) -> None:
    script = f"at 0s latency 20ms\nat 0s byzantine c-01 {mode}"
    [line] = REASONS.plain_headlines(
        simulate("auction", {"contractors": 3, "tasks": 1, "gap": 0, "window": 0.3}, 1, 0.6, script=script)
    )
    assert numbers_in(line.texts[0]) == [1]


def test_a_defaulter_has_no_status_line_before_its_award_fails() -> None:
    sim = simulate("auction", {"tasks": 1, "gap": 0}, 1, 0.6, script="at 0s byzantine c-01 defaulter")
    assert sim.agents[0].jobs and not list(REASONS.plain_headlines(sim))


def test_each_direction_of_a_partition_has_its_own_obstacle() -> None:
    scripts = ["m-1 > contractor"], ["contractor > m-1"], ["m-1 > c-01", "c-02,c-03 > m-1"]
    texts = set()
    for cuts in scripts:
        script = "\n".join([f"at 0s partition {cut}" for cut in cuts])
        [text] = obstacle_of(simulate("auction", {"contractors": 3}, 1, 0.6, script=script)).texts()
        assert names_in(text) == ["m-1"]
        texts.add(text)
    assert len(texts) == len(scripts)


def test_each_text_of_the_election_countdown_gives_its_condition() -> None:
    obstacle = obstacle_of(simulate("auction", {}, 17403, 9, script="at 4s partition * > leader"))
    countdowns = [text.partition(" · ")[2] for text in obstacle.texts() if " · " in text]
    assert countdowns and all(text.startswith(("without a heartbeat,", "if no heartbeat,")) for text in countdowns)


def test_a_second_award_has_its_reason() -> None:
    sim = start_demo("auction", 29467, "at 4s crash m-1").sim
    sim.run(until=19)
    [line] = REASONS.plain_headlines(sim)
    assert_gives(line.texts[0], "t-02", "c-06")
