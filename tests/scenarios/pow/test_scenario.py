"""The scenario's commands, parameter warnings and end condition."""

import pytest

from scenarios.pow.protocol.params import PowParams
from scenarios.pow.queries.cluster import hash_power_shares, miners
from scenarios.pow.queries.forks import fork_length
from tests.scenarios.pow.support import mine_blocks, quiet_run


def test_hash_power_that_is_set_during_a_crash_applies_after_the_restart() -> None:
    sim = quiet_run("crash miner-4", "hashpower miner-4 0.4")
    assert "find" not in miners(sim)[3].ctx.timers
    sim.apply("restart miner-4")
    assert hash_power_shares(sim)[3] == pytest.approx(0.4)


@pytest.mark.parametrize("fault", ["partition miner-1,miner-2 | miner-3,miner-4", "loss 100%"])
def test_a_run_ends_at_its_block_limit_if_the_network_prevents_agreement(fault: str) -> None:
    sim = quiet_run(fault, blocks=2)
    mine_blocks(sim, 1, 3)
    assert miners(sim)[0].tree.tip != miners(sim)[2].tree.tip
    assert sim.scenario.finished(sim)


@pytest.mark.parametrize(("share", "blocks", "warns"), [(0.49, 50, True), (0.49, 0, False), (0.1, 50, False)])
def test_a_close_double_spend_race_warns_about_the_block_limit(share: float, blocks: int, warns: bool) -> None:
    warnings = PowParams(attacker="double-spend", attacker_share=share, blocks=blocks).input_warnings()
    assert any(f"may not end at blocks={blocks}" in warning for warning in warnings) == warns


@pytest.mark.parametrize("blocks", [0, 2])
def test_a_miner_that_has_just_joined_is_on_no_fork(blocks: int) -> None:
    sim = quiet_run()
    mine_blocks(sim, *[1] * blocks)
    sim.apply("join")
    assert [headline.texts[0] for headline in sim.scenario.headlines(sim)] == []
    assert fork_length(sim) == 0
