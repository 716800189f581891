"""Blocks and the consensus rules that make them valid (Nakamoto 2008, sections 2 to 4).

The compact target format, the median-time-past rule and retargeting follow Bitcoin. Validation is a pure function of a
block and its parent, so results are cached.
"""

from collections.abc import Sequence
from functools import lru_cache
from hashlib import sha256
from statistics import median_high
from struct import Struct as Layout
from typing import Annotated

from msgspec import Meta, Struct
from msgspec.structs import replace

from engine.base.duration import brief_duration
from engine.base.plural import plural
from engine.base.portable_math import exp
from engine.declarations.display import Field, Formatter, MessageDisplay
from engine.protocols.ledger import (
    ADDRESS_DIGITS,
    Ledger,
    Transfer,
    account_of,
    is_address,
    leaf,
    structure_error,
)
from engine.protocols.merkle import merkle_root
from engine.protocols.wellformed import Digest, Number, is_well_formed
from scenarios.pow.protocol.block_name import block_name

ID_SIZE = 32
NULL_HASH = bytes(ID_SIZE)
"""The parent hash of the genesis block."""
BLOCK_REWARD = 50  # minted for the miner of each block
INITIAL_BALANCE = 1_000_000  # of each account in the genesis block
MAX_BLOCK_TRANSFERS = 500
MEDIAN_TIME_SPAN = 11  # a block's time must exceed the median time of this many ancestors
MAX_RETARGET_FACTOR = 4  # the largest change of the target in one retarget
HASH_SPACE = 1 << 256  # the number of possible hashes
MAX_TARGET = HASH_SPACE >> 1
CACHED_BLOCKS = 4_096  # the caches keep this many blocks in memory, even after they are pruned
_LN2 = 0.6931471805599453
_pack = Layout(">32s32sQII").pack


def _short_id_of(header: Header) -> str:
    return short_id(block_id_of(header))


class Header(Struct, frozen=True, cache_hash=True):
    """The 80-byte block header. `time` is the miner's clock in µs, and `target` is in compact form."""

    parent: Digest
    root: Digest
    time: Number
    target: Annotated[int, Meta(ge=0, lt=(ID_SIZE + 1) << 24)]
    nonce: Annotated[int, Meta(ge=0, lt=1 << 32)]

    def display_text(self, formatter: Formatter) -> str:
        return f"block {_short_id_of(self)}"


class Block(Struct, frozen=True, cache_hash=True):
    """A header and the contents that its Merkle root commits to."""

    header: Header
    height: int
    miner: int  # agent id; −1 for the genesis block
    reward_to: Annotated[str, Meta(max_length=2 * ADDRESS_DIGITS)]
    transfers: Annotated[tuple[Transfer, ...], Meta(max_length=MAX_BLOCK_TRANSFERS)] = ()

    display = MessageDisplay(
        "block",
        Field(
            "hash",
            "the last digits of the header's hash, which is the block's id",
            "header",
            lambda header, _: _short_id_of(header),
        ),
        Field("height", "the number of blocks before it"),
        Field("miner", "the node that found it", format="agent"),
        Field("txs", "the transactions in it", "transfers", count=True),
        Field("prevBlock", "the hash of its parent", "header.parent", lambda value, _: short_id(value)),
        Field("merkleRoot", "commits to the contents", "header.root", summary=False),
        Field("time", "the miner's clock", "header.time", "time", summary=False),
        Field(
            "bits",
            "the target that the hash must not exceed, in compact form",
            "header.target",
            lambda value, _: f"{value:#010x}",
            summary=False,
        ),
        Field("nonce", "the value that the miner varied", "header.nonce", summary=False),
        Field("coinbase", "the account that receives the reward", "reward_to", summary=False),
        rule=lambda params: (
            "Check the proof of work and the contents, and store the block. "
            f"{params.fork_choice.describe_new_block()} If its parent is unknown, keep it as an orphan and "
            "request headers."
        ),
        subject=lambda block: block_name(block.height),
    )

    @property
    def size(self) -> int:
        """The size in bytes that counts against a bandwidth limit."""
        return 160 + sum(transfer.size for transfer in self.transfers)

    def display_text(self, formatter: Formatter) -> str:
        return f"block {_short_id_of(self.header)} at height {self.height:,}"


class BlockRecord(Struct, frozen=True, cache_hash=True):
    """A validated header with values derived from its ancestors, like Bitcoin's CBlockIndex.

    `block` is None while only the header is known.
    """

    id: bytes
    parent: bytes
    height: int
    work: int  # cumulative expected hashes, from genesis to this block
    next_target: int  # the compact target that a child must have
    anchor: int  # start of the current retarget period, in µs
    times: tuple[int, ...]  # timestamps of the last eleven blocks, ending with this one
    transfers: int = 0  # cumulative count, from genesis to this block
    block: Block | None = None

    @property
    def body(self) -> Block:
        """The full block. Every record in a `BlockTree` has one."""
        assert self.block is not None
        return self.block

    def display_text(self, formatter: Formatter) -> str:
        return f"block {short_id(self.id)} at height {self.height:,}"


class ConsensusRules(Struct, frozen=True, cache_hash=True):
    """The parameters that all nodes share, and the rule by which they adjust the difficulty.

    `interval` is in µs. `retarget` is the period in blocks, or 0 for a constant difficulty. With `minus_one`, a period
    of N blocks is timed over its N−1 inner intervals, as in Bitcoin.
    """

    sampled: bool
    target: int
    interval: int
    retarget: int
    minus_one: bool = False

    @property
    def period_duration(self) -> int:
        """The time (µs) that a retarget period should take."""
        return self.retarget * self.interval

    def measure_period(self, parent: BlockRecord, header: Header) -> int:
        """Return the time (µs) that the retarget period has taken up to `header`, a child of `parent`."""
        return header.time - parent.anchor

    def adjust_difficulty(self, parent: BlockRecord, header: Header) -> tuple[int, int]:
        """Return the target that follows `header`, a child of `parent`, and the start (µs) of its retarget period."""
        height = parent.height + 1
        if self.retarget and height % self.retarget == 0:
            took = self.measure_period(parent, header)
            return adjusted_target(header.target, took, self.period_duration), header.time
        if self.minus_one and self.retarget and height % self.retarget == 1:
            return header.target, header.time
        return header.target, parent.anchor

    def describe_retarget(self) -> str:
        """Say how the difficulty adjusts."""
        timed = "all but the first" if self.minus_one else "they"
        return (
            f"Every {plural(self.retarget, 'block')}, the difficulty adjusts so that {timed} take "
            f"{brief_duration(self.period_duration)}, by a factor of at most {MAX_RETARGET_FACTOR}."
        )


# --- targets --------------------------------------------------------------------------------------


def encode_target(target: int) -> int:
    """Encode a target in four bytes: its length, and its three most significant bytes."""
    size = (target.bit_length() + 7) // 8
    shift = 8 * (size - 3)
    return size << 24 | (target >> shift if shift >= 0 else target << -shift)


def decode_target(compact_target: int) -> int:
    """Decode a compact target."""
    shift = 8 * ((compact_target >> 24) - 3)
    mantissa = compact_target & 0xFFFFFF
    return mantissa << shift if shift >= 0 else mantissa >> -shift


@lru_cache(maxsize=256)
def target_for_bits(bits: float) -> int:
    """Return the compact target that a hash meets with probability 2^−bits. `bits` may be fractional."""
    whole = int(bits)
    mantissa = int(exp((whole - bits) * _LN2) * (1 << 53))
    return encode_target(min(MAX_TARGET, (mantissa << (256 - whole)) >> 53))


@lru_cache(maxsize=256)
def success_probability(target: int) -> float:
    """Return the probability that one hash meets a compact target."""
    return decode_target(target) / HASH_SPACE


@lru_cache(maxsize=256)
def expected_hashes(target: int) -> int:
    """Return the expected number of hashes needed to meet a compact target."""
    valid_hashes = decode_target(target) + 1
    # Round to nearest: rounding down would give 1 hash instead of 2 at a difficulty of 1 bit.
    return (2 * HASH_SPACE + valid_hashes) // (2 * valid_hashes)


def adjusted_target(target: int, actual_us: int, expected_us: int) -> int:
    """Return the compact target that follows a period that took `actual_us` instead of `expected_us`."""
    actual_us = min(max(actual_us, expected_us // MAX_RETARGET_FACTOR), expected_us * MAX_RETARGET_FACTOR)
    return encode_target(min(MAX_TARGET, max(1, decode_target(target) * actual_us // expected_us)))


# --- blocks ---------------------------------------------------------------------------------------


def encode_header(header: Header) -> bytes:
    """Serialize a header to 80 bytes."""
    return _pack(header.parent, header.root, header.time, header.target, header.nonce)


@lru_cache(maxsize=CACHED_BLOCKS)
def block_id_of(header: Header) -> bytes:
    """Return the block id, which is the hash of the header, or b"" if the header is malformed."""
    return sha256(encode_header(header)).digest() if is_well_formed(header) else b""


def merkle_root_of(height: int, miner: int, reward_to: str, transfers: Sequence[Transfer]) -> bytes:
    """Return the Merkle root of a block's contents. The first leaf is the coinbase: height, miner and address."""
    coinbase = f"reward {height} {miner} {reward_to}".encode("utf-8", "surrogatepass")
    return merkle_root([coinbase, *map(leaf, transfers)])


def sampled_nonce(header: Header) -> int:
    """Return the checksum that replaces the proof of work when mining is sampled."""
    return int.from_bytes(sha256(b"sampled" + encode_header(header)[:-4]).digest()[:4], "big")


def search_nonces(header: Header, first: int, count: int) -> int | None:
    """Try `count` nonces, starting at `first`. Return the first whose hash meets the target, or None."""
    prefix = sha256(encode_header(header)[:-4])
    target = decode_target(header.target).to_bytes(ID_SIZE, "big")
    for nonce in range(first, first + count):
        attempt = prefix.copy()
        attempt.update(nonce.to_bytes(4, "big"))
        if attempt.digest() <= target:
            return nonce
    return None


@lru_cache(maxsize=16)
def genesis(
    rules: ConsensusRules, seed: int, names: tuple[str, ...]
) -> tuple[BlockRecord, tuple[tuple[str, int], ...]]:
    """Return the genesis block and the initial balances of the accounts `names`, to which it commits."""
    balances = tuple([(account_of(seed, name), INITIAL_BALANCE) for name in names])
    header = Header(NULL_HASH, Ledger(dict(balances)).digest(), 0, rules.target, 0)
    block = Block(header, 0, -1, "")
    return BlockRecord(block_id_of(header), NULL_HASH, 0, 0, rules.target, 0, (0,), 0, block), balances


# --- mutated blocks ---------------------------------------------------------------------------------


def mutation_error(block: Block) -> str:
    """Return why a block's body does not match its header, or "" if it does.

    A mismatch does not make the block id invalid: any relay could have changed the body (compare CVE-2012-2459), and
    another peer may have the original.
    """
    error = next(filter(None, map(structure_error, block.transfers)), "")
    if error:
        return f"it has a malformed transaction ({error})"
    return "" if _matches_root(block) else "its contents do not match its Merkle root"


@lru_cache(maxsize=CACHED_BLOCKS)
def _matches_root(block: Block) -> bool:
    return merkle_root_of(block.height, block.miner, block.reward_to, block.transfers) == block.header.root


# --- validity -------------------------------------------------------------------------------------


@lru_cache(maxsize=CACHED_BLOCKS)
def validate_header(rules: ConsensusRules, parent: BlockRecord, header: Header) -> BlockRecord | str:
    """Validate `header` as a child of `parent`. Return its record, without a body, or the reason it is invalid."""
    block_id = block_id_of(header)
    if not block_id:
        return "its header is malformed"
    if header.parent != parent.id:
        return "it has a different parent"
    if header.target != parent.next_target:
        return "its difficulty target is incorrect"
    if header.time <= median_high(parent.times):
        return f"its timestamp is not after the median of the previous {len(parent.times)} blocks"
    if rules.sampled:
        if header.nonce != sampled_nonce(header):
            return "its simulated proof of work is invalid"
    elif int.from_bytes(block_id, "big") > decode_target(header.target):
        return "its hash does not meet the target"
    height = parent.height + 1
    next_target, anchor = rules.adjust_difficulty(parent, header)
    times = (*parent.times[1 - MEDIAN_TIME_SPAN :], header.time)
    return BlockRecord(
        block_id, parent.id, height, parent.work + expected_hashes(header.target), next_target, anchor, times
    )


@lru_cache(maxsize=CACHED_BLOCKS)
def validate_block(rules: ConsensusRules, parent: BlockRecord, block: Block) -> BlockRecord | str:
    """Validate `block` as a child of `parent`. Return its record, or the reason it is invalid.

    Transfers are checked against balances later, when they are applied. Unless the block has a `mutation_error`, the
    verdict holds for every block with this id.
    """
    record = validate_header(rules, parent, block.header)
    if isinstance(record, str):
        return record
    error = mutation_error(block)
    if error:
        return error
    if block.height != record.height:
        return f"it claims height {block.height} instead of {record.height}"
    if block.reward_to and not is_address(block.reward_to):
        return "its reward address is invalid"
    return replace(record, transfers=parent.transfers + len(block.transfers), block=block)


def short_id(block_id: bytes) -> str:
    """Return the last four hex digits of a block id. Proof of work makes the first ones zero."""
    return block_id.hex()[-4:]
