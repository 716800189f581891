"""A main view says so while more agents are Byzantine than its protocol tolerates."""

import pytest

from engine.base.duration import NEVER, SECOND
from engine.views.framing import Framer
from scenarios.presets import DEMO, with_preset
from scenarios.registry import find
from tests.support.app import open_live_screen, resize, screen_text, settle, within
from tests.support.demos import demo, recorded_demo
from tests.support.headlines import headline

TWO_LIARS = "at 2s byzantine r0,r1 equivocator"


def warning_of(sim):
    return next(iter(Framer(sim).main_view().warning), "")


@pytest.mark.integration
@pytest.mark.parametrize(
    ("name", "params", "tolerated", "one_more", "warning"),
    [
        ("pbft", {}, "r0 silent", "r1 silent", "2 Byzantine replicas, but only f = 1 is tolerated: agreement"),
        ("pbft", {"f": 2}, "r0,r1 silent", "r2 silent", "3 Byzantine replicas, but only f = 2 are tolerated"),
        ("pbft", {}, "r0,c-1 silent", "r1 silent", "2 Byzantine replicas"),
        ("raft", {}, "", "s1 forgets-vote", "1 Byzantine server, but none is tolerated: safety"),
        ("paxos", {}, "", "a-1 forgetful", "1 Byzantine agent, but none is tolerated: agreement"),
        ("generals", {"traitors": 0}, "g1 flip", "g2 flip", "2 Byzantine generals, but only m = 1 is tolerated"),
        ("generals", {"traitors": 0, "generals": 3}, "", "g1 flip", "m=1 needs 4 generals: agreement"),
        ("hybrid", {}, "v1 silent", "v2 silent", "2 Byzantine validators, but only 1 is tolerated: finality"),
        ("hybrid", {"mode": "committee"}, "miner-1 silent", "miner-2 silent", "2 Byzantine seats, but only 1"),
        ("security", {"mode": "mpc"}, "p-1 curious", "p-2 curious", "2 Byzantine parties, but only t = 1"),
        ("pow", {"miners": 4}, "miner-1 selfish", "miner-2 selfish", "50% of the hash power is Byzantine"),
    ],
)
def test_the_warning_appears_with_the_first_agent_beyond_the_bound(name, params, tolerated, one_more, warning):
    sim = demo(name, **params)
    sim.run(until=0.1)
    if tolerated:
        sim.apply(f"byzantine {tolerated}")
    assert warning_of(sim) == ""
    sim.apply(f"byzantine {one_more}")
    assert warning_of(sim).startswith(warning)
    sim.apply(f"byzantine {one_more.split()[0]} honest")
    sim.run(until=1)
    assert warning_of(sim) == ""


@pytest.mark.integration
def test_each_side_of_finality_has_its_own_warning():
    sims = recorded_demo("finality", script="at 1s byzantine node-1,node-2 silent")
    for sim in sims:
        sim.run(until=2)
    assert "only f = 1 is tolerated: agreement" in warning_of(sims[1])
    assert "only 1 is tolerated: finality" in warning_of(sims[2])


@pytest.mark.integration
def test_the_status_line_does_not_credit_pbft_with_agreement_beyond_f():
    for script, is_credited in (("at 2s byzantine r0 equivocator", True), (TWO_LIARS, False)):
        (sim,) = recorded_demo("pbft", 42, script)
        texts = []
        for second in range(3, 21):
            sim.run(until=second)
            texts.append(headline(sim, is_playing=True).texts[0])
        assert any("Agreement holds" in text for text in texts) == is_credited


@pytest.mark.integration
async def test_two_liars_of_four_are_named_at_every_size_although_no_invariant_is_violated():
    params = with_preset(find("pbft"), DEMO, {})
    async with open_live_screen(params, scenario="pbft", seed=42, script=TWO_LIARS) as (screen, pilot):
        screen.driver.history.advance(30 * SECOND, NEVER)
        screen.draw(everything=True)
        assert len(screen.sim.lifecycle.misbehaved) == 2 > screen.sim.params.f
        assert not screen.sim.invariant_checker.broken
        for size in ((80, 24), (120, 40), (200, 55)):
            await resize(pilot, *size)
            await settle(pilot)
            title_bar = within(screen.panes.main_view, screen_text(pilot.app).splitlines())[0]
            for words in ("2 Byzantine", "only f = 1", "tolerated: ", "guarantee"):
                assert words in title_bar
