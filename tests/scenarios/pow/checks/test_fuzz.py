"""No edited message crashes a node, makes it use unbounded memory, or does more harm than losing the message."""

import json
from base64 import b64encode
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace

from engine.base.commands.vocabulary import EditMessage
from engine.protocols.ledger import Transfer, transfer
from engine.protocols.mempool import MAX_SIZE
from engine.protocols.signing import secret_key
from engine.runtime.events import IN_FLIGHT
from engine.simulation import Simulation
from engine.views.framing import Framer
from scenarios.launch import launch
from scenarios.pow.protocol.chain import (
    MAX_BLOCK_TRANSFERS,
    Block,
    BlockRecord,
    Header,
    block_id_of,
    merkle_root_of,
    sampled_nonce,
    validate_block,
)
from scenarios.pow.protocol.headers import MAX_ORPHANS
from scenarios.pow.protocol.merchant import MAX_SALES
from scenarios.pow.protocol.messages import (
    MAX_HEADERS,
    MAX_INV_SIZE,
    GetData,
    GetHeaders,
    Headers,
    Inv,
    NotFound,
    Order,
)
from scenarios.pow.protocol.miner import Miner
from scenarios.pow.protocol.relay import RECENT_BLOCKS
from scenarios.pow.protocol.requests import MAX_ITEMS_PER_PEER
from scenarios.pow.protocol.transactions import RECENT_TRANSFERS
from scenarios.pow.queries.cluster import miners

LARGE = [-(10**30), -(1 << 63), 1 << 31, 1 << 32, 1 << 62, (1 << 63) - 1, 1 << 63, 10**30]
NUMBERS = st.one_of(st.integers(-3, 12), st.sampled_from(LARGE))
WORDS = st.one_of(
    st.sampled_from(["", "a" * 40, "57c1244cea7edc9679a4282a2b2a6718df82f349", "0" * 16, "\x00", "ÿ" * 5000, "[/x]"]),
    st.text(max_size=8),
)
SIZES = st.one_of(st.sampled_from([0, 1, 31, 32, 33, 63, 64, 65, 65_535, 65_536, 100_000]), st.integers(0, 80))
BYTES = st.builds(lambda size, fill: b64encode(bytes([fill]) * size).decode(), SIZES, st.integers(0, 255))
HEADER = st.fixed_dictionaries({"parent": BYTES, "root": BYTES, "time": NUMBERS, "target": NUMBERS, "nonce": NUMBERS})
TRANSFER = st.fixed_dictionaries(
    {"key": BYTES, "to": WORDS, "amount": NUMBERS, "fee": NUMBERS, "nonce": NUMBERS, "signature": BYTES}
)
IDS, NAMES = st.lists(BYTES, max_size=4), st.lists(WORDS, max_size=4)
FIELDS: dict[type, dict[str, st.SearchStrategy[Any]]] = {
    Block: {
        "header": HEADER,
        "height": NUMBERS,
        "miner": NUMBERS,
        "reward_to": WORDS,
        "transfers": st.lists(TRANSFER, max_size=3),
    },
    Transfer: {"key": BYTES, "to": WORDS, "amount": NUMBERS, "fee": NUMBERS, "nonce": NUMBERS, "signature": BYTES},
    Inv: {"blocks": IDS, "transfers": NAMES},
    GetData: {"blocks": IDS, "transfers": NAMES},
    NotFound: {"blocks": IDS},
    GetHeaders: {"locator": IDS},
    Headers: {"headers": st.lists(HEADER, max_size=3)},
    Order: {"payment": WORDS},
}


def in_flight(sim: Simulation, kind: type) -> list[int]:
    return [event[1] for event in sim.calendar if event[4] in IN_FLIGHT and type(event[5]) is kind]


def failures(sim: Simulation) -> list[Any]:
    return [note.data for note in sim.trace.notes if note.kind in ("failed", "broken")]


def test_every_message_is_tried() -> None:
    assert {kind: list(kind.__struct_fields__) for kind in FIELDS} == {  # type: ignore[attr-defined]
        kind: list(fields) for kind, fields in FIELDS.items()
    }


@pytest.mark.slow
@given(data=st.data())
def test_edited_messages_cause_no_failure_or_lasting_harm(data: st.DataObject) -> None:
    params = {
        "miners": 5,
        "interval": 2.0,
        "bits": 4.0,
        "transactions": 1.0,
        "mining": data.draw(st.sampled_from(["real", "sampled"])),
        "relay": data.draw(st.sampled_from(["inventory", "direct"])),
        "topology": data.draw(st.sampled_from(["mesh", "ring"])),
        "gamma": data.draw(st.sampled_from([0.0, 1.0])),
    }
    script = (
        "at 6s crash miner-3\nat 20s restart miner-3\nat 1s double-spend miner-4 miner-1 2\n"
        "at 10s partition miner-5 | miner-[1-4]\nat 24s heal"
    )
    sim = launch("pow", params, data.draw(st.integers(0, 9)), script)
    for kind in data.draw(st.lists(st.sampled_from(list(FIELDS)), min_size=1, max_size=6)):
        for _ in range(2_000):
            if in_flight(sim, kind) or sim.seconds > 40:
                break
            sim.run(events=1)
        if numbers := in_flight(sim, kind):
            fields = data.draw(st.fixed_dictionaries({}, optional=FIELDS[kind]))
            sim.apply(EditMessage(data.draw(st.sampled_from(numbers)), fields))
    sim.run(until=sim.seconds + 20)
    assert not failures(sim)
    framer = Framer(sim)
    framer.frame()
    for agent in range(len(sim.agents)):
        framer.inspect(agent)
    json.dumps(sim.metrics())
    sim.run(until=120)
    for node in miners(sim):
        node.set_power(0.0)
    sim.run(until=300)
    assert not failures(sim)
    assert len({node.tree.tip.work for node in miners(sim)}) == 1, "the network converged"
    for node in miners(sim):
        waits = sorted(node.wallet.outbox)
        first = node.tree.ledger.nonce(node.address)
        assert waits == list(range(first, first + len(waits))) and max(
            [first, node.wallet.signed_count]
        ) == first + len(waits)


# --- odd messages, one by one -----------------------------------------------------------------------

ODD_BYTES = (b"", b"x", bytes(31), bytes(32), bytes(33), b"\xff" * 32, bytes(70_000))
ODD_NUMBERS = (-(10**30), -1, 0, 1, 1 << 32, 1 << 63, 10**30)
ODD_WORDS = ("", "x", "a" * 40, "\ud800", "é" * 100_000, "[/x]")


def listener(**params: Any) -> tuple[Simulation, Miner]:
    sim = launch("pow", {"miners": 3, "mining": "sampled", "interval": 100, "transactions": 0, **params}, 1)
    sim.run(until=0.5)
    found = sim.agent(1)
    assert isinstance(found, Miner)
    return sim, found


def signed(amount: int = 1, nonce: int = 0, payer: str = "miner-1") -> Transfer:
    return transfer(secret_key(1, payer), "a" * 40, amount, 1, nonce)


def following(node: Miner, parent: BlockRecord, **contents: Any) -> Block:
    """Return a child of `parent` that is valid with sampled mining, except for the overridden contents."""
    body = {"height": parent.height + 1, "miner": 0, "reward_to": node.address, "transfers": (), **contents}
    header = Header(parent.id, merkle_root_of(**body), parent.times[-1] + 1, parent.next_target, 0)
    return Block(replace(header, nonce=sampled_nonce(header)), **body)


def variants(message: Any) -> list[Any]:
    """Return copies of `message` with one field at a time set to an unusual value."""
    found = []
    for name in message.__struct_fields__:
        value = getattr(message, name)
        odd: tuple[Any, ...] = ()
        match value:
            case bytes():
                odd = ODD_BYTES
            case int():
                odd = ODD_NUMBERS
            case str():
                odd = ODD_WORDS
            case Header():
                odd = tuple(variants(value))
            case (Transfer(), *_) | (Header(), *_):
                odd = ((), *[(variant,) for variant in variants(value[0])], value * 1000)
            case (bytes(), *_):
                odd = ((), ODD_BYTES, value * 1000)
            case (str(), *_):
                odd = ((), ODD_WORDS, value * 1000)
        found.extend([replace(message, **{name: variant}) for variant in odd if variant != value])
    return found


@pytest.mark.parametrize("relay", ["inventory", "direct"])
@pytest.mark.parametrize("gamma", [0.0, 1.0])
def test_malformed_messages_are_ignored(relay: str, gamma: float) -> None:
    sim, node = listener(relay=relay, gamma=gamma)
    block = following(node, node.tree.tip, transfers=(signed(),))
    messages = [
        block,
        signed(),
        Inv((block_id_of(block.header),), ("0" * 16,)),
        GetData((node.tree.tip.id,), ("0" * 16,)),
        NotFound((block_id_of(block.header),)),
        GetHeaders((node.tree.tip.id,)),
        Headers((block.header,)),
        Order("0" * 16),
    ]
    for message in messages:
        for odd in variants(message):
            node.on_message(0, odd)
    before = node.tree.tip.height
    node.on_message(2, block)
    assert node.tree.tip.height == before + 1, "the original block is accepted after its mutations"
    sim.run(until=30)
    assert not failures(sim)
    Framer(sim).frame()


def test_a_block_may_name_any_miner_id() -> None:
    for maker in (-5, 77, 1 << 62):
        sim, node = listener(gamma=1.0)
        for other in (following(node, node.tree.tip), following(node, node.tree.tip, miner=maker)):
            node.on_message(0, other)
        assert len(node.tree.records) == 3 and not failures(sim)
        assert sim.scenario.stage(sim) and sim.scenario.detail(sim, block_id_of(other.header).hex())


# --- memory -----------------------------------------------------------------------------------------


@pytest.mark.slow
def test_peers_cannot_exhaust_memory() -> None:
    sim, node = listener()
    for number in range(3_000):
        name = number.to_bytes(32, "big")
        text = f"{number:016x}"
        node.on_message(0, Inv((name,), (text,)))
        node.on_message(0, Order(text))
        header = Header(name, bytes(32), number, node.tree.tip.next_target, 0)
        orphan = Block(replace(header, root=merkle_root_of(7, 0, "", ())), 7, 0, "")
        node.on_message(0, orphan)
        node.on_message(0, replace(following(node, node.tree.tip), reward_to=f"{number:040x}"))
        node.on_message(0, following(node, node.tree.tip, height=number + 2))
        node.on_message(0, replace(signed(nonce=number), signature=number.to_bytes(64, "big")))
    assert (
        len(node.downloader.block_requests) <= MAX_ITEMS_PER_PEER
        and len(node.transfer_relay.requests) <= MAX_ITEMS_PER_PEER
    )
    assert len(node.orphans) <= MAX_ORPHANS
    assert len(node.merchant.orders) <= MAX_SALES
    assert len(node.invalid_blocks) <= RECENT_BLOCKS and len(node.mutated_blocks) <= RECENT_BLOCKS
    assert len(node.transfer_relay._rejected) <= RECENT_TRANSFERS and len(node.mempool) <= MAX_SIZE
    assert len(sim.meters.counters) < 50, "message contents do not create counters"


def test_the_size_of_a_request_is_limited() -> None:
    sim, node = listener()
    sent = sim.network.sent
    node.on_message(0, GetData(tuple([number.to_bytes(32, "big") for number in range(5_000)])))
    node.on_message(0, GetData((node.tree.tip.id,) * 5_000))
    node.on_message(0, Inv(tuple([number.to_bytes(32, "big") for number in range(5_000)])))
    assert sim.network.sent - sent <= MAX_INV_SIZE + 2
    assert MAX_HEADERS < 1_000 and MAX_BLOCK_TRANSFERS < 1_000


def test_headers_without_blocks_are_abandoned() -> None:
    sim, node = listener()
    parent, headers = node.tree.tip, []
    for _ in range(150):
        block = following(node, parent, reward_to="")
        headers.append(block.header)
        record = validate_block(node.rules, parent, block)
        assert isinstance(record, BlockRecord)
        parent = record
    node.on_message(0, Headers(tuple(headers)))
    assert len(node.downloader.pending_headers) == 150
    good = following(node, node.tree.tip)
    node.on_message(2, good)
    assert node.tree.tip.id == block_id_of(good.header)
    sim.run(until=60)
    assert not node.downloader.pending_headers and not node.downloader.block_requests and not failures(sim)
