"""Accounts and signed transfers: validation, applying and undoing."""

import pickle
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace

from engine.protocols.ledger import (
    LazyLedger,
    Ledger,
    Transfer,
    address_of,
    encode,
    is_address,
    is_name,
    structure_error,
    transfer,
    transfer_error,
)
from engine.protocols.signing import public_key, secret_key

NAMES = ("anna", "ben", "cleo")
SECRET = {name: secret_key(1, name) for name in NAMES}
ADDRESS = {name: address_of(public_key(secret)) for name, secret in SECRET.items()}


def pays(payer: str, payee: str, amount: int, nonce: int, fee: int = 1) -> Transfer:
    return transfer(SECRET[payer], ADDRESS[payee], amount, fee, nonce)


def ledger() -> Ledger:
    return Ledger({ADDRESS["anna"]: 100, ADDRESS["ben"]: 50})


def test_a_transfer_moves_money_and_pays_its_fee_to_the_miner() -> None:
    accounts = ledger()
    accounts.apply([pays("anna", "ben", 30, 0, fee=2)], reward_to=ADDRESS["cleo"], reward=10)
    assert [accounts.balance(ADDRESS[name]) for name in NAMES] == [68, 80, 12]
    assert accounts.nonce(ADDRESS["anna"]) == 1 and accounts.nonce(ADDRESS["ben"]) == 0
    assert accounts.total == 160


def test_without_a_reward_address_the_fee_is_burned() -> None:
    accounts = ledger()
    accounts.apply([pays("anna", "ben", 30, 0, fee=2)])
    assert accounts.total == 148


def test_money_can_be_spent_in_the_block_that_brings_it_but_not_the_reward() -> None:
    accounts = ledger()
    accounts.apply([pays("anna", "cleo", 40, 0), pays("cleo", "ben", 30, 0)])
    assert accounts.balance(ADDRESS["cleo"]) == 9
    with pytest.raises(ValueError, match="needs 61, has 9"):
        accounts.apply([pays("cleo", "ben", 60, 1)], reward_to=ADDRESS["cleo"], reward=1000)


@pytest.mark.parametrize(
    ("one", "words"),
    [
        (pays("anna", "ben", 30, 1), "its nonce 1 is too high (expected 0)"),
        (pays("anna", "ben", 100, 0), "insufficient funds (needs 101, has 100)"),
        (pays("cleo", "ben", 1, 0), "insufficient funds (needs 2, has 0)"),
        (replace(pays("anna", "ben", 30, 0), amount=3), "its signature is invalid"),
        (replace(pays("anna", "ben", 30, 0), key=public_key(SECRET["ben"])), "its signature is invalid"),
        (pays("anna", "ben", 0, 0), "its amount is 0"),
        (pays("anna", "ben", -5, 0), "its amount is -5"),
        (pays("anna", "ben", 5, 0, fee=-1), "its fee is -1"),
        (pays("anna", "ben", 1 << 70, 0), "its amount is"),
        (replace(pays("anna", "ben", 30, 0), key=b"short"), "its signature is invalid"),
    ],
)
def test_an_invalid_transfer_is_rejected_with_a_reason_and_changes_nothing(one: Transfer, words: str) -> None:
    accounts = ledger()
    assert words in accounts.problem(one)
    good = pays("ben", "cleo", 1, 0)
    with pytest.raises(ValueError, match=f"transfer {one.id} cannot be applied"):
        accounts.apply([good, one], reward_to=ADDRESS["cleo"], reward=5)
    assert accounts == ledger()


ODD = [b"", b"short", bytes(31), bytes(33), bytes(65_535), bytes(65_536), bytes(100_000)]


@pytest.mark.integration
@given(
    st.sampled_from(ODD),
    st.sampled_from(["", "ben", "\ud800", "é" * 99_999]),
    *[st.integers() | st.just(10**30)] * 3,
    st.sampled_from([*ODD, bytes(64)]),
)
def test_any_malformed_transfer_has_an_id_and_is_rejected(
    key: bytes, to: str, amount: int, fee: int, nonce: int, signature: bytes
) -> None:
    one = Transfer(key, to, amount, fee, nonce, signature)
    assert structure_error(one) and transfer_error(one) == structure_error(one) and len(one.id) == 16
    assert ledger().problem(one) == structure_error(one)


def test_signatures_of_different_lengths_encode_differently() -> None:
    payment = pays("anna", "ben", 30, 0)
    sizes = (0, 1, 63, 64, 65, 65_534, 65_535, 65_536, 65_537, 200_000)
    assert len({encode(replace(payment, signature=bytes(size))) for size in sizes}) == len(sizes)
    assert len({encode(replace(payment, signature=b"\xff" * size)) for size in sizes}) == len(sizes)


@pytest.mark.parametrize("to", ["", "ben", "A" * 40, "g" * 40, "a" * 39, "a" * 41])
def test_the_recipient_must_be_an_address(to: str) -> None:
    assert structure_error(transfer(SECRET["anna"], to, 1, 0, 0)) == "its recipient is not a valid address"
    assert not is_address(to) and is_name("0a" * 8) and not is_name(to)


def test_a_transfer_is_applied_once_only() -> None:
    accounts, payment = ledger(), pays("anna", "ben", 30, 0)
    accounts.apply([payment])
    assert accounts.problem(payment) == "its nonce 0 was already used (expected 1)"
    other = pays("anna", "cleo", 30, 0)
    assert "was already used" in accounts.problem(other), "a conflicting transfer is rejected too"


def test_the_id_covers_every_field() -> None:
    payment = pays("anna", "ben", 30, 0)
    assert payment.sender == ADDRESS["anna"] and len(payment.id) == 16 and payment.size == len(encode(payment))
    others = [
        pays("anna", "ben", 31, 0),
        pays("anna", "ben", 30, 1),
        pays("anna", "cleo", 30, 0),
        pays("ben", "anna", 30, 0),
        pays("anna", "ben", 30, 0, fee=2),
        replace(payment, signature=bytes(64)),
    ]
    assert len({payment.id, *(other.id for other in others)}) == 7
    assert transfer_error(payment) == "" and transfer(SECRET["anna"], ADDRESS["ben"], 30, 1, 0) == payment


def test_the_digest_depends_only_on_the_state() -> None:
    one, other = ledger(), Ledger({ADDRESS["ben"]: 50, ADDRESS["anna"]: 100, "nobody": 0})
    assert one == other and one.digest() == other.digest()
    moved = pays("anna", "ben", 30, 0)
    one.apply([moved])
    assert one.digest() != other.digest()
    one.undo([moved])
    assert one.digest() == other.digest()


def test_a_copy_is_independent_and_a_pickle_is_equal() -> None:
    accounts = ledger()
    copy = accounts.copy()
    copy.apply([pays("anna", "ben", 30, 0)])
    assert accounts == ledger() != copy
    assert pickle.loads(pickle.dumps(copy)) == copy


steps = st.lists(
    st.tuples(st.sampled_from(NAMES), st.sampled_from(NAMES), st.integers(1, 60), st.integers(0, 3)), max_size=12
)


@pytest.mark.integration
@given(st.lists(steps, max_size=4))
def test_undoing_all_blocks_leaves_no_trace(blocks: list[list[Any]]) -> None:
    accounts = ledger()
    done = []
    for block in blocks:
        before = accounts.copy()
        transfers = []
        for payer, payee, amount, fee in block:
            payment = pays(payer, payee, amount, accounts.nonce(ADDRESS[payer]), fee)
            if not accounts.problem(payment):
                accounts.apply([payment])
                transfers.append(payment)
        accounts = before
        accounts.apply(transfers, ADDRESS["cleo"], 7)
        assert min(accounts.balances.values()) > 0
        done.append(transfers)
    assert accounts.total == 150 + 7 * len(blocks)
    for transfers in reversed(done):
        accounts.undo(transfers, ADDRESS["cleo"], 7)
    assert accounts == ledger() and accounts.digest() == ledger().digest()


def test_lazy_ledgers_behave_like_independent_ledgers() -> None:
    initial = {"anna": 5, "ben": 7}
    lazy, plain = LazyLedger(initial), Ledger(initial)
    early_copy = lazy.copy()
    for ledger in (lazy, plain):
        ledger.apply((), "anna", 3)
    assert lazy == plain == lazy.copy() == pickle.loads(pickle.dumps(lazy))
    assert early_copy.balances == initial == {"anna": 5, "ben": 7}


def test_unused_lazy_ledgers_are_pickled_once_and_stay_independent() -> None:
    first = LazyLedger({f"account {number}": 1 for number in range(1000)})
    data = pickle.dumps([first.copy() for _ in range(50)])
    assert len(data) < 2 * len(pickle.dumps(first))
    one, other, *_ = pickle.loads(data)
    one.balances["account 0"] = 9
    assert other.balance("account 0") == 1


def test_a_lazy_ledger_keeps_assigned_values() -> None:
    replaced, with_nonce = LazyLedger({"anna": 5}), LazyLedger({"anna": 5})
    replaced.balances = {"ben": 1}
    with_nonce.nonces["anna"] = 2
    assert replaced.copy().balances == pickle.loads(pickle.dumps(replaced)).balances == {"ben": 1}
    assert with_nonce.copy().nonces == pickle.loads(pickle.dumps(with_nonce)).nonces == {"anna": 2}
