"""The words of the fork choice name the justified checkpoint wherever it decides."""

import pytest

from engine.declarations.display import receiver_rule
from scenarios.hybrid.protocol.notes import Spurned
from scenarios.hybrid.protocol.params import HybridParams
from scenarios.pow.protocol.chain import Block
from scenarios.pow.protocol.messages import Headers
from scenarios.pow.protocol.notes import Overruled
from scenarios.pow.protocol.params import PowParams
from tests.scenarios.hybrid.support import played
from tests.scenarios.pow.support import branch_on, receive_blocks
from tests.support.moments import notes_of


@pytest.mark.parametrize(("message", "words"), [(Block, "justified checkpoint"), (Headers, "every branch")])
def test_the_inspector_states_the_rule_of_the_run(message, words):
    assert words in receiver_rule(message.display, HybridParams())
    assert words not in receiver_rule(message.display, PowParams())


def test_a_node_follows_the_justified_checkpoint_and_says_so():
    sim = played(until=0)
    node, more = sim.agents[1], sim.params.fork_choice.words.more
    genesis = node.tree.tip
    (*heavy, heaviest), [light] = branch_on(node, genesis, 3), branch_on(node, genesis, 1, miner=2)
    receive_blocks(node, *heavy, light)
    node.justified = light
    node.update_finality()
    receive_blocks(node, heaviest)
    assert node.tree.tip == light
    [reorg], [ignored] = notes_of(sim, Overruled), notes_of(sim, Spurned)
    assert reorg.data.sentence("it", sim.name_of).endswith("depth 2, to follow the justified checkpoint.")
    assert ignored.data.sentence("it", sim.name_of).startswith(f"it ignores a branch with {more}: it lacks")
    assert "justified checkpoint" in node.fork_choice.describe()
