"""A replica's chain survives a checkpoint, in which its blocks are stored in shared pages."""

import pickle

import pytest

from engine.protocols.replicated import GENESIS, Executed, make_block
from scenarios.pbft.protocol.chain import PAGE_BLOCKS, ExecutedChain


def chain_of(first, count, parent=GENESIS, view=0):
    chain = ExecutedChain()
    for seq in range(first, first + count):
        block = make_block(seq, parent, ())
        chain.append(Executed(block, view, 10 * seq, by_votes=seq % 3 > 0))
        parent = block.id
    return chain


@pytest.mark.parametrize("first", [1, PAGE_BLOCKS - 1, PAGE_BLOCKS])
@pytest.mark.parametrize("count", [0, 1, PAGE_BLOCKS, 2 * PAGE_BLOCKS + 5])
def test_a_chain_is_restored_unchanged(first, count):
    chain = chain_of(first, count)
    restored = pickle.loads(pickle.dumps(chain))
    assert type(restored) is ExecutedChain and restored == chain


def test_diverging_chains_keep_their_own_blocks():
    chains = [chain_of(1, 100), chain_of(1, 100, parent=bytes(32))]
    assert pickle.loads(pickle.dumps(chains)) == chains


def test_replicas_share_the_blocks_of_full_pages():
    one, other = pickle.loads(pickle.dumps([chain_of(1, 3 * PAGE_BLOCKS), chain_of(1, 3 * PAGE_BLOCKS + 2, view=1)]))
    assert one[PAGE_BLOCKS].block is other[PAGE_BLOCKS].block


def test_chains_that_start_at_different_blocks_share_pages():
    whole = chain_of(1, 3 * PAGE_BLOCKS)
    one, other = pickle.loads(pickle.dumps([whole, ExecutedChain(whole[5:])]))
    assert one[PAGE_BLOCKS].block is other[PAGE_BLOCKS - 5].block
