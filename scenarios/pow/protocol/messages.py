"""The messages that nodes exchange besides blocks and transfers, named as in Bitcoin's peer-to-peer protocol."""

from functools import partial
from typing import Annotated

from msgspec import Meta

from engine.base.plural import plural
from engine.declarations.display import Field, Formatter, MessageDisplay
from engine.declarations.messages import Message
from engine.protocols.ledger import ID_DIGITS
from engine.protocols.wellformed import Digest
from scenarios.pow.protocol.chain import Header, short_id

MAX_INV_SIZE = 256  # ids per list in a message
MAX_HEADERS = 200  # per reply

TransferId = Annotated[str, Meta(min_length=ID_DIGITS, max_length=ID_DIGITS)]
Blocks = Annotated[tuple[Digest, ...], Meta(max_length=MAX_INV_SIZE)]
Transfers = Annotated[tuple[TransferId, ...], Meta(max_length=MAX_INV_SIZE)]


def _format_block_ids(ids: tuple[bytes, ...], formatter: Formatter) -> str:
    return formatter.text([short_id(block_id) for block_id in ids])


BLOCKS = Field("block", "the last digits of each block's hash", "blocks", _format_block_ids, optional=True)
TRANSACTIONS = Field("tx", "the first digits of each transaction's id", "transfers", optional=True)
PAYMENT_NAMES = "payment {transfers:.8}"  # four digits would soon give two payments one name


def _only_item(word: str, message: Inv | GetData) -> str:
    """Return `word` and the id of the block or transaction of `message`; nothing if it has several."""
    items = [short_id(one) for one in message.blocks]
    items += [one[:4] for one in message.transfers]
    return f"{word} {items[0]}" if len(items) == 1 else ""


def _count_items(word: str, message: Inv | GetData) -> str:
    """Return `word` and the numbers of blocks and transactions in `message`."""
    counts = ((len(message.blocks), "block"), (len(message.transfers), "transaction"))
    items = " and ".join([plural(count, noun) for count, noun in counts if count])
    return items and f"{word} {items}"


class Inv(Message):
    """An announcement of blocks and transactions that the sender has."""

    blocks: Blocks = ()
    transfers: Transfers = ()

    display = MessageDisplay(
        "inv",
        BLOCKS,
        TRANSACTIONS,
        about=PAYMENT_NAMES,
        rule=lambda params: (
            f"Request the unknown blocks and transactions with getdata. {params.fork_choice.describe_known_block()}"
        ),
        name="announcement",
        subject=partial(_only_item, "of"),
        detail=partial(_count_items, "of"),
    )


class GetData(Message):
    """A request for blocks and transactions."""

    blocks: Blocks = ()
    transfers: Transfers = ()

    display = MessageDisplay(
        "getdata",
        BLOCKS,
        TRANSACTIONS,
        about=PAYMENT_NAMES,
        rule="Send each requested block, and each requested transaction that is in the mempool. Reply notfound "
        "for unknown or withheld blocks.",
        name="request",
        subject=partial(_only_item, "for"),
        detail=partial(_count_items, "for"),
    )


class NotFound(Message):
    """A reply that lists requested blocks that the sender does not have."""

    blocks: Blocks

    display = MessageDisplay(
        "notfound",
        BLOCKS,
        rule="Request these blocks from another peer.",
        name=("not-found reply", "not found"),
        detail=lambda message: f"for {plural(len(message.blocks), 'block')}",
    )


class GetHeaders(Message):
    """A request for the headers after the first `locator` block that is on the receiver's active chain."""

    locator: Blocks

    display = MessageDisplay(
        "getheaders",
        Field("locator", "hashes along the sender's chain, newest first", format=_format_block_ids),
        rule="Find the first locator block that is on the active chain, and reply with up to 200 headers that "
        "follow it.",
        name=("request for headers", "get headers"),
        detail="",
    )


class Headers(Message):
    """A reply with consecutive headers, oldest first."""

    headers: Annotated[tuple[Header, ...], Meta(max_length=MAX_HEADERS)]

    display = MessageDisplay(
        "headers",
        Field("count", "the block headers, oldest first", "headers", count=True),
        rule=lambda params: (
            "Check the proof of work of each header in order. Request more if the reply was full, "
            f"and download the blocks of {params.fork_choice.describe_download()}."
        ),
        name=("block headers", "headers"),
        detail=lambda message: f"of {plural(len(message.headers), 'block')}",
    )


class Order(Message):
    """An order that tells a merchant which transaction pays for it."""

    payment: TransferId

    display = MessageDisplay(
        "purchase-order",
        Field("paymentTx", "the id of the transaction that pays for the goods", "payment"),
        short_label="order",
        about="payment {payment:.8}",
        rule="Watch for the payment, and ship the goods once it has the required number of confirmations.",
        name=("purchase order", "order"),
        detail="paid by {payment:.4}",
    )
