"""Targets, block validation, the block tree and the mempool."""

from fractions import Fraction
from typing import Any

import pytest
from msgspec.structs import replace

from engine.base.duration import SECOND
from engine.protocols.ledger import Ledger, Transfer, account_of, transfer
from engine.protocols.mempool import Mempool
from engine.protocols.signing import secret_key
from scenarios.pow.protocol.chain import (
    BLOCK_REWARD,
    HASH_SPACE,
    INITIAL_BALANCE,
    MAX_TARGET,
    Block,
    BlockRecord,
    ConsensusRules,
    Header,
    adjusted_target,
    block_id_of,
    decode_target,
    encode_header,
    encode_target,
    expected_hashes,
    genesis,
    merkle_root_of,
    mutation_error,
    sampled_nonce,
    search_nonces,
    short_id,
    success_probability,
    target_for_bits,
    validate_block,
)
from scenarios.pow.protocol.tree import BlockTree
from tests.support.handlers import (
    types_of,
)

REAL = ConsensusRules(False, target_for_bits(4.5), 10_000_000, 3)
SAMPLED = ConsensusRules(True, target_for_bits(4.5), 10_000_000, 3)
NAMES = ("anna", "ben")
ANNA, BEN = (account_of(5, name) for name in NAMES)


def pays(amount: int, nonce: int, fee: int = 1, payer: str = "anna", to: str = BEN) -> Transfer:
    return transfer(secret_key(5, payer), to, amount, fee, nonce)


def mined(rules: ConsensusRules, parent: BlockRecord, transfers: tuple[Transfer, ...] = (), **changes: Any) -> Block:
    """Return a mined block that is valid except for the header fields in `changes`."""
    contents = {"height": parent.height + 1, "miner": 0, "reward_to": ANNA, "transfers": transfers}
    fields = {
        "parent": parent.id,
        "root": merkle_root_of(**contents),
        "time": parent.times[-1] + 10_000_000,  # type: ignore[arg-type]
        "target": parent.next_target,
        "nonce": 0,
        **changes,
    }
    header = Header(**fields)  # type: ignore[arg-type]
    nonce = sampled_nonce(header) if rules.sampled else search_nonces(header, 0, 1 << 20)
    assert nonce is not None
    return Block(replace(header, nonce=nonce), **contents)  # type: ignore[arg-type]


def first(rules: ConsensusRules) -> BlockRecord:
    return genesis(rules, 5, NAMES)[0]


def accepted(rules: ConsensusRules, parent: BlockRecord, *more: Any, **changes: Any) -> BlockRecord:
    record = validate_block(rules, parent, mined(rules, parent, *more, **changes))
    assert isinstance(record, BlockRecord), record
    return record


# --- targets ----------------------------------------------------------------------------------------


@pytest.mark.parametrize("bits", [1, 1.5, 8, 11.37, 12, 20.25, 40])
def test_a_target_need_not_be_a_power_of_two(bits: float) -> None:
    target = decode_target(target_for_bits(bits))
    assert target / HASH_SPACE == pytest.approx(2.0**-bits, rel=1e-4)
    assert expected_hashes(target_for_bits(bits)) == pytest.approx(2.0**bits, rel=1e-4, abs=0.51)


def test_compact_targets_round_down_and_are_idempotent() -> None:
    for target in (1, 255, 256, 65_535, 1 << 100, 0xABCDEF << 200, MAX_TARGET, (1 << 224) - 1):
        short = encode_target(target)
        assert 0 < decode_target(short) <= target
        assert target - decode_target(short) <= target >> 15
        assert encode_target(decode_target(short)) == short
        assert short < 1 << 32


def test_the_target_follows_the_time_that_a_period_took() -> None:
    old = target_for_bits(20)
    for took, factor in ((40, 1), (20, Fraction(1, 2)), (80, 2), (1, Fraction(1, 4)), (999, 4), (0, Fraction(1, 4))):
        assert decode_target(adjusted_target(old, took, 40)) == pytest.approx(
            float(decode_target(old) * factor), rel=1e-4
        )
    assert decode_target(adjusted_target(target_for_bits(1), 120, 30)) == decode_target(encode_target(MAX_TARGET)), (
        "never easier than that"
    )


# --- blocks -----------------------------------------------------------------------------------------


def test_a_header_has_eighty_bytes_and_a_search_finds_a_hash_below_the_target() -> None:
    block = mined(REAL, first(REAL))
    assert len(encode_header(block.header)) == 80
    assert int.from_bytes(block_id_of(block.header), "big") <= decode_target(REAL.target)
    assert search_nonces(replace(block.header, nonce=0), 0, block.header.nonce) is None, "it is the first that does"


def test_about_as_many_hashes_are_needed_as_the_target_says() -> None:
    header = mined(REAL, first(REAL)).header
    hits = at = 0
    while (found := search_nonces(header, at, 40_000 - at)) is not None:
        hits, at = hits + 1, found + 1
    expected = 40_000 / 2**4.5
    assert abs(hits - expected) < 4 * expected**0.5


@pytest.mark.parametrize("rules", [REAL, SAMPLED], ids=["real", "sampled"])
@pytest.mark.parametrize(
    ("change", "words"),
    [
        ({"parent": bytes(32)}, "it has a different parent"),
        ({"parent": b"short"}, "malformed"),
        ({"target": target_for_bits(4)}, "its difficulty target is incorrect"),
        ({"time": 0}, "not after the median"),
        ({"time": -5}, "malformed"),
        ({"time": 1 << 70}, "malformed"),
        ({"root": bytes(32)}, "do not match its Merkle root"),
    ],
)
def test_a_header_that_breaks_a_rule_is_refused(rules: ConsensusRules, change: dict[str, Any], words: str) -> None:
    parent = first(rules)
    good = mined(rules, parent)
    assert isinstance(validate_block(rules, parent, good), BlockRecord)
    fields = replace(good.header, **change)
    if "malformed" not in words:
        nonce = sampled_nonce(fields) if rules.sampled else search_nonces(replace(fields, nonce=0), 0, 1 << 16)
        assert nonce is not None
        fields = replace(fields, nonce=nonce)
    assert words in str(validate_block(rules, parent, replace(good, header=fields)))


def test_without_a_proof_of_work_a_block_is_refused() -> None:
    parent = first(REAL)
    good = mined(REAL, parent)
    bad = replace(good, header=replace(good.header, nonce=good.header.nonce + 1))
    while int.from_bytes(block_id_of(bad.header), "big") <= decode_target(REAL.target):
        bad = replace(bad, header=replace(bad.header, nonce=bad.header.nonce + 1))
    assert validate_block(REAL, parent, bad) == "its hash does not meet the target"


def test_a_sampled_nonce_is_valid_only_with_sampled_mining() -> None:
    parent = first(SAMPLED)
    block = mined(SAMPLED, parent)
    assert isinstance(validate_block(SAMPLED, parent, block), BlockRecord)
    wrong = replace(block, header=replace(block.header, nonce=block.header.nonce ^ 1))
    assert "simulated proof" in str(validate_block(SAMPLED, parent, wrong))
    hard = ConsensusRules(False, target_for_bits(30), 10_000_000, 0)
    sealed = mined(ConsensusRules(True, target_for_bits(30), 10_000_000, 0), genesis(hard, 5, NAMES)[0])
    assert validate_block(hard, genesis(hard, 5, NAMES)[0], sealed) == "its hash does not meet the target"


@pytest.mark.parametrize(
    "change",
    [{"height": 2}, {"miner": 1}, {"reward_to": BEN}, {"transfers": (pays(5, 0),)}],
    ids=lambda one: next(iter(one)),
)
def test_a_block_whose_contents_were_changed_is_refused(change: dict[str, Any]) -> None:
    parent = first(SAMPLED)
    found = validate_block(SAMPLED, parent, replace(mined(SAMPLED, parent), **change))
    assert isinstance(found, str)


def test_a_timestamp_must_exceed_the_median_of_eleven_blocks() -> None:
    rules = ConsensusRules(True, target_for_bits(4), 10_000_000, 0)
    record = first(rules)
    for _ in range(12):
        record = accepted(rules, record)
    middle = sorted(record.times)[5]
    assert len(record.times) == 11
    assert isinstance(validate_block(rules, record, mined(rules, record, time=middle + 1)), BlockRecord), (
        "earlier than its parent"
    )
    assert "median" in str(validate_block(rules, record, mined(rules, record, time=middle)))


def test_the_target_changes_every_third_block_and_work_adds_up() -> None:
    record = first(SAMPLED)
    for height in range(1, 7):
        before = record
        record = accepted(SAMPLED, record, time=record.times[-1] + 5_000_000)
        assert record.height == height
        assert record.work == before.work + expected_hashes(before.next_target)
        assert (record.next_target != before.next_target) == (height % 3 == 0)
    assert decode_target(record.next_target) == pytest.approx(decode_target(SAMPLED.target) / 4, rel=1e-3)


# --- the tree ---------------------------------------------------------------------------------------


def tree() -> BlockTree:
    record, balances = genesis(SAMPLED, 5, NAMES)
    return BlockTree(record, dict(balances))


def grown(block_tree: BlockTree, parent: BlockRecord, *transfers: Transfer, **changes: Any) -> BlockRecord:
    record = accepted(SAMPLED, parent, transfers, **changes)
    block_tree.add(record)
    return record


def test_a_switch_undoes_one_branch_and_applies_the_other() -> None:
    block_tree = tree()
    root = block_tree.tip
    left = grown(block_tree, root, pays(100, 0))
    block_tree.switch_tip(left)
    assert block_tree.ledger.balance(BEN) == INITIAL_BALANCE + 100
    right = grown(block_tree, root, pays(7, 0), time=1)
    top = grown(block_tree, right, pays(8, 1), time=2)
    done = block_tree.switch_tip(top)
    assert done.undone == (left,) and done.applied == (right, top) and not done.reason
    assert block_tree.active == [root.id, right.id, top.id]
    assert block_tree.ledger.balance(BEN) == INITIAL_BALANCE + 15
    assert block_tree.ledger.total == 2 * INITIAL_BALANCE + 2 * BLOCK_REWARD
    block_tree.switch_tip(left)
    assert block_tree.ledger.balance(BEN) == INITIAL_BALANCE + 100 and block_tree.tip is left


def test_a_switch_that_fails_changes_nothing() -> None:
    block_tree = tree()
    root = block_tree.tip
    left = grown(block_tree, root, pays(100, 0))
    block_tree.switch_tip(left)
    before = block_tree.ledger.copy()
    right = grown(block_tree, root, pays(7, 0), time=1)
    bad = grown(block_tree, right, pays(10 * INITIAL_BALANCE, 1), time=2)
    after = grown(block_tree, bad, time=3)
    done = block_tree.switch_tip(after)
    assert done.invalid is bad and "insufficient funds" in done.reason and not done.applied
    assert block_tree.tip is left and block_tree.ledger == before and block_tree.active == [root.id, left.id]
    assert block_tree.remove_subtree(bad) == [bad.id, after.id]
    assert block_tree.records.keys() == {root.id, left.id, right.id}


def test_a_locator_finds_the_last_common_block() -> None:
    block_tree, other = tree(), tree()
    record = block_tree.tip
    for _ in range(40):
        record = grown(block_tree, record)
        other.add(record)
    block_tree.switch_tip(record)
    other.switch_tip(record)
    assert block_tree.headers_after(other.locator()) == []
    mine = record
    for _ in range(5):
        mine = grown(block_tree, mine)
    block_tree.switch_tip(mine)
    theirs = record
    for _ in range(30):
        theirs = grown(other, theirs, time=theirs.times[-1] + 1_000_000)
    other.switch_tip(theirs)
    locator = other.locator()
    assert len(locator) < 25 and locator[-1] == block_tree.active[0]
    headers = block_tree.headers_after(locator)
    assert headers[-1].parent == mine.parent
    assert headers[0].parent in other.records


# --- the mempool ------------------------------------------------------------------------------------


def test_the_mempool_accepts_each_nonce_once() -> None:
    pool, ledger = Mempool(), Ledger({ANNA: 100, BEN: 100})
    payment = pays(10, 0)
    assert pool.problem(payment, ledger) == ""
    pool.add(payment)
    assert "double spend" in pool.problem(pays(20, 0), ledger)
    assert "has 100" in pool.problem(pays(200, 1), ledger)
    assert "signature" in pool.problem(replace(payment, nonce=1), ledger)
    assert "too many" in pool.problem(pays(1, 500), ledger)
    ledger.apply([payment])
    assert "already used" in pool.problem(payment, ledger)


def test_the_best_fees_come_first_and_each_payers_transfers_in_order() -> None:
    pool, ledger = Mempool(), Ledger({ANNA: 100, BEN: 100})
    cheap, dear = pays(1, 0, fee=1), pays(1, 1, fee=9)
    other, late = pays(1, 0, 5, "ben", ANNA), pays(1, 5, 50, "ben", ANNA)
    for one in (dear, late, cheap, other):
        pool.add(one)
    assert pool.choose(ledger, 10) == (other, cheap, dear), "earlier nonces are missing for `late`"
    assert pool.choose(ledger, 1) == (other,)
    assert pool.next_nonce(ANNA, ledger) == 2 and pool.next_nonce(BEN, ledger) == 1
    pool.confirmed([cheap, other])
    assert list(pool.waiting) == [dear.id, late.id] == list(pool.slots.values())
    pool.confirmed([pays(7, 1)])
    assert list(pool.waiting) == [late.id], "a conflicting transfer was confirmed"


def test_unfunded_transfers_are_not_selected() -> None:
    pool, ledger = Mempool(), Ledger({ANNA: 30})
    for payment in (pays(20, 0), pays(20, 1)):
        assert not pool.problem(payment, ledger)
        pool.add(payment)
    assert pool.choose(ledger, 10) == (pays(20, 0),)


@pytest.mark.parametrize(
    ("height", "reward_to", "reason"),
    [(2, ANNA, "it claims height 2 instead of 1"), (1, "anna", "its reward address is invalid")],
)
def test_a_block_that_was_mined_with_invalid_contents_is_rejected(height: int, reward_to: str, reason: str) -> None:
    contents = height, 0, reward_to, ()
    header = mined(REAL, first(REAL), root=merkle_root_of(*contents)).header
    assert validate_block(REAL, first(REAL), Block(header, *contents)) == reason


# --- limits of the consensus rules --------------------------------------------------------------------


@pytest.mark.parametrize(
    ("target", "compact"), [(1, 0x01010000), (0xFFFF, 0x02FFFF00), (0x123457, 0x03123457), (0x12345700, 0x04123457)]
)
def test_a_compact_target_is_its_length_and_its_first_three_bytes(target: int, compact: int) -> None:
    assert (encode_target(target), decode_target(compact)) == (compact, target)


def test_a_target_stays_between_one_and_half_of_all_hashes() -> None:
    hardest = encode_target(1)
    assert adjusted_target(hardest, 1, 4) == hardest and expected_hashes(hardest) == HASH_SPACE // 2
    assert success_probability(target_for_bits(0)) == 0.5


@pytest.mark.parametrize(
    ("minus_one", "retarget", "factors"), [(False, 2, [1, 1, 1, 1]), (True, 2, [1, 2, 2, 4]), (True, 0, [1, 1, 1, 1])]
)
def test_timing_one_interval_too_few_raises_the_difficulty_of_punctual_blocks(
    minus_one: bool, retarget: int, factors: list[int]
) -> None:
    rules = replace(SAMPLED, target=target_for_bits(4), retarget=retarget, minus_one=minus_one)
    record = first(rules)
    for factor in factors:
        record = accepted(rules, record)
        assert expected_hashes(record.next_target) == 16 * factor


def test_minus_one_times_a_period_from_its_first_block() -> None:
    rules = replace(SAMPLED, minus_one=True)
    record = first(rules)
    for seconds in (100, 110, 130):
        record = accepted(rules, record, time=seconds * SECOND)
    assert record.next_target == rules.target


def test_the_genesis_block_has_no_miner_and_starts_all_counts_at_zero() -> None:
    root = first(SAMPLED)
    assert (root.body.height, root.body.miner, root.body.header.time) == (0, -1, 0)
    record = accepted(SAMPLED, accepted(SAMPLED, root, (pays(1, 0),), time=1), (pays(1, 1), pays(1, 2)))
    assert (record.transfers, record.work) == (3, 2 * expected_hashes(SAMPLED.target))


def test_transfers_add_to_the_size_of_a_block() -> None:
    empty, full = (mined(SAMPLED, first(SAMPLED), transfers) for transfers in ((), (pays(1, 0),)))
    assert full.size - pays(1, 0).size == empty.size > len(encode_header(empty.header))


def test_a_search_tries_exactly_the_given_nonces() -> None:
    header = mined(REAL, first(REAL)).header
    assert search_nonces(header, 0, header.nonce) is None
    assert search_nonces(header, header.nonce, 1) == header.nonce > 0


def test_a_snapshot_takes_back_the_rewards_and_a_failed_extension_changes_nothing() -> None:
    block_tree = tree()
    block_tree.switch_tip(tip := grown(block_tree, block_tree.tip))
    overdraft = grown(block_tree, tip, pays(2 * INITIAL_BALANCE, 0))
    assert block_tree.switch_tip(overdraft).invalid == overdraft and block_tree.tip == tip
    assert block_tree.snapshot().ledger.balance(ANNA) == INITIAL_BALANCE


def test_a_malformed_transfer_is_found_before_the_block_is_hashed() -> None:
    block = replace(mined(SAMPLED, first(SAMPLED)), transfers=(replace(pays(1, 0), amount=-1),))
    assert "malformed transaction" in mutation_error(block)


def test_a_block_its_header_and_its_record_are_named_by_the_end_of_the_hash() -> None:
    assert short_id(bytes.fromhex("0000abcdef")) == "cdef"
    record = accepted(REAL, first(REAL))
    for value in (record, record.body, record.body.header):
        assert value.display_text(None).startswith(f"block {short_id(record.id)}")


def test_the_median_time_does_not_depend_on_the_order_of_the_timestamps() -> None:
    record = first(SAMPLED)
    for time in (10, 90, 20, 30):
        record = accepted(SAMPLED, record, time=time)
    verdicts = [validate_block(SAMPLED, record, mined(SAMPLED, record, time=time)) for time in (19, 20, 21)]
    assert types_of(verdicts) == [str, str, BlockRecord]


def test_a_harder_target_than_required_is_refused() -> None:
    root = first(SAMPLED)
    assert "target" in validate_block(SAMPLED, root, mined(SAMPLED, root, target=target_for_bits(9)))
