"""The notes of a proof-of-work run. Nodes record most of them; observers record those from `Found` on."""

from engine.base.plural import plural
from engine.base.tone import Tone
from engine.declarations.display import Field, NoteDisplay
from engine.declarations.item_roles import CreatesItem
from engine.declarations.notes import AgentId, Note
from scenarios.common.key_events import is_milestone, is_notable
from scenarios.common.note_fields import REASON
from scenarios.pow.protocol.block_name import block_name
from scenarios.pow.protocol.messages import PAYMENT_NAMES

_WITHHELD = " and withholds it."
_PAYMENT_NAME = "payment {transfer:.8}"
_PAYMENT_DISPLAY = NoteDisplay(hidden=("transfer",), about=_PAYMENT_NAME)
_OLD_TIP = Field("oldTip", "the tip before the switch", "left")
_NEW_TIP = Field("newTip", "the tip after the switch", "joined")
_PRIVATE_BLOCKS = Field("privateBlocks", "the length of the private branch", "blocks")
_PUBLIC_BLOCKS = Field("publicBlocks", "the length of the public branch", "against")


class CountedNote(Note):
    """A note of which only some occurrences are key events. `times` numbers the occurrences from 1."""

    times: int

    display = NoteDisplay(hidden=("times",))

    def get_key_event(self) -> str:
        """Return the key-event text for the first occurrences and for round numbers."""
        return self.key_event if is_notable(self.times) else ""


class Mined(Note):
    """A miner found a block. `hidden` is true if it does not publish the block."""

    block: str
    height: int
    parent: str
    hidden: bool = False

    display = NoteDisplay(Field("withheld", "the miner does not publish the block", "hidden"))


class Retarget(Note):
    """The difficulty, in expected hashes per block, changes after this height."""

    height: int
    before: int
    after: int
    key_event = "± retarget to {after:,} hashes per block"
    tone = "accent"

    display = NoteDisplay(
        Field("oldDifficulty", "expected hashes per block until now", "before"),
        Field("newDifficulty", "expected hashes per block from here on", "after"),
    )

    def get_event_text(self) -> str:
        direction = "rises" if self.after > self.before else "falls"
        return f"Retarget at height {{height}}: difficulty {direction}, {{before:,}} → {{after:,}} hashes per block."


class Adopted(Note):
    """A node made this block its tip."""

    block: str
    height: int

    display = NoteDisplay(label="new-tip")


class Aside(Note):
    """A node stored a valid block that is not on its active chain."""

    block: str
    height: int

    display = NoteDisplay(label="side-block")


class LeftBranch(Note):
    """A node switched from the tip `left` to the tip `joined`, reverting `depth` blocks."""

    left: str
    joined: str
    depth: int
    height: int

    display = NoteDisplay(_OLD_TIP, _NEW_TIP, label="switched-branch")


class RefusedBlock(Note):
    """A node rejected an invalid or mutated block. `maker` is the miner that the block names."""

    block: str
    why: str
    maker: AgentId

    display = NoteDisplay(
        REASON, Field("miner", "the miner that the block names", "maker", "agent"), label="block-rejected"
    )


class RefusedTransfer(Note):
    """A node rejected a transaction that is invalid at its current tip."""

    transfer: str
    why: str

    display = NoteDisplay(
        Field("tx", "the id of the transaction", "transfer"),
        REASON,
        label="tx-rejected",
        about=_PAYMENT_NAME,
        history="Rejected by {who}: {why}.",
    )


class Signed(Note, CreatesItem):
    """A node made a scheduled payment to the agent named `to`."""

    transfer: str
    to: str
    amount: int
    fee: int

    display = NoteDisplay(
        Field("tx", "the id of the transaction", "transfer"),
        label="tx-signed",
        about=_PAYMENT_NAME,
        history="{who} pays {amount} to {to} (fee {fee}).",
    )


class Included(Note):
    """A miner found a block that has these `transfers`."""

    block: str
    height: int
    transfers: tuple[str, ...]

    display = NoteDisplay(
        Field("txs", "the transactions in the block", "transfers", count=True),
        label="txs-included",
        about=PAYMENT_NAMES,
        history="{who} mines it into block {block} at height {height}.",
    )


class Confirmed(Included):
    """A node added another miner's block that has these `transfers` to its active chain."""

    display = NoteDisplay(label="txs-confirmed", history="Block {block} joins the chain of {who}.")


class Reverted(Included):
    """A node removed a block that has these `transfers` from its active chain."""

    tone = "warn"

    display = NoteDisplay(label="txs-reverted", history="Its block {block} is reverted in a reorg on {who}.")


class Shipped(Note):
    """A merchant shipped an order after its payment was confirmed."""

    payment: str
    confirmations: int
    transfer: str = ""  # the whole id of the payment
    event_text = "{who} ships the order: payment {payment} is confirmed at depth {confirmations}."

    display = _PAYMENT_DISPLAY


class Defrauded(CountedNote):
    """The payment for a shipped order was double-spent."""

    payment: str
    transfer: str = ""  # the whole id of the payment
    event_text = "Double spend succeeded: payment {payment} was reverted after {who} shipped."
    key_event = "! {who} loses payment {payment}"
    tone = "bad"
    is_outcome = True

    display = _PAYMENT_DISPLAY


# --- attacks --------------------------------------------------------------------------------------


class Spoiled(Note):
    """A miner deliberately sent an invalid block."""

    block: str
    height: int

    display = NoteDisplay(label="invalid-block-sent")


class Revealed(CountedNote):
    """A miner published private blocks, up to `block` at `height`."""

    blocks: int
    block: str
    height: int
    tone = "bad"

    def get_event_text(self) -> str:
        blocks = plural(self.blocks, "private block")
        return f"{{who}} publishes {blocks}, up to {block_name(self.height)} ({{block}})."

    @property
    def many(self) -> str:
        """The number of blocks with its unit."""
        return plural(self.blocks, "block")

    key_event = "▒ {who} publishes {many}"


class DoubleSpend(CountedNote):
    """An attacker paid a merchant with funds that it also spends on a private branch."""

    merchant: AgentId
    payment: str
    confirmations: int
    transfer: str = ""  # the whole id of the payment
    event_text = (
        "{who} starts a double spend: it pays {merchant} ({payment}) and mines a private branch without the payment. "
        "Confirmations required: {confirmations}."
    )
    key_event = "$ {who} starts a double spend"
    tone = "warn"

    display = _PAYMENT_DISPLAY


class DoubleSpendWins(Note):
    """The private branch overtook the public one. Both lengths count from the fork."""

    payment: str
    blocks: int
    against: int
    event_text = "The private branch of {who} leads, {blocks} to {against} in blocks."
    tone = "bad"

    display = NoteDisplay(_PRIVATE_BLOCKS, _PUBLIC_BLOCKS)


class DoubleSpendEnds(CountedNote):
    """The attacker gave up, because its private branch was too far behind."""

    payment: str
    blocks: int
    against: int
    transfer: str = ""  # the whole id of the payment
    event_text = "Double spend failed, and the payment stands: {who} trails {blocks} to {against} and gives up."
    key_event = "✓ {who} abandons its double spend"
    tone = "good"

    display = NoteDisplay(
        _PRIVATE_BLOCKS, _PUBLIC_BLOCKS, label="double-spend-abandoned", hidden=("transfer",), about=_PAYMENT_NAME
    )


# --- commands -------------------------------------------------------------------------------------


class Pays(Note, CreatesItem):
    """The `pay` command made a node sign a transaction."""

    to: AgentId
    amount: int
    fee: int
    payment: str
    transfer: str = ""  # the whole id of the payment
    event_text = "{who} pays {amount} to {to} (fee {fee})."

    display = _PAYMENT_DISPLAY


class Eclipsed(Note):
    """A node's only peers are the attackers named in `by`."""

    by: str
    event_text = "{who} is eclipsed: it is connected only to {by}."
    key_event = "◎ {who} is eclipsed"
    tone = "bad"

    display = NoteDisplay(Field("attackers", "the node's only peers", "by"))


class Released(Note):
    """An eclipse ended."""

    event_text = "Eclipse ended: {who} reconnects to its peers."
    key_event = "○ eclipse of {who} ends"
    tone = "good"


class Hashpower(Note):
    """A miner's share of the hash power changed."""

    share: float
    counts_frozen: bool = False  # the total includes frozen miners, which the views leave out
    key_event = "∆ {who} has {percent:g}% of the hash power"
    tone = "accent"

    display = NoteDisplay(
        Field("share", "the miner's share of the hash power", format="percent"), hidden=("counts_frozen",)
    )

    def get_event_text(self) -> str:
        remark = ", counting that of frozen miners" if self.counts_frozen else ""
        return f"{{who}} now has {{percent:g}}% of the hash power{remark}."

    @property
    def percent(self) -> float:
        """The share as a percentage."""
        return 100 * self.share


# --- network-wide events, recorded by observers -----------------------------------------------------


def _describe_find(height: int) -> str:
    return f"{{who}} mines block {block_name(height)} ({{block}})"


class Found(Mined):
    """A miner found the first block at its height."""

    parent_name: str = ""

    display = NoteDisplay(hidden=("parent_name",))

    def get_event_text(self) -> str:
        return _describe_find(self.height) + (_WITHHELD if self.hidden else " on top of {parent_name}.")

    def get_key_event(self) -> str:
        """Return the key-event text for a public block at a round height."""
        return "■ height {height}" if is_milestone(self.height) and not self.hidden else ""

    def get_tone(self) -> Tone:
        return "warn" if self.hidden else "plain"


class Fork(CountedNote):
    """A miner found a block at a height where other nodes have the block `rival`.

    `times` is 0 if the block extends an existing fork. `behind` is the lead of the longest branch, and `cut` is true
    during a partition.
    """

    block: str
    height: int
    rival: str
    behind: int
    hidden: bool
    cut: bool
    outlook: str = ""  # what will end a tie, in the words of the fork choice
    rival_name: str = ""
    key_event = "Ψ fork at height {height}"
    tone = "warn"

    display = NoteDisplay(
        Field("blocksBehind", "the lead of the longest branch", "behind"),
        Field("withheld", "the miner does not publish the block", "hidden"),
        Field("partitioned", "the network is partitioned", "cut"),
        hidden=("outlook", "rival_name"),
    )

    def get_event_text(self) -> str:
        mined = _describe_find(self.height)
        if self.hidden:
            return mined + _WITHHELD
        if self.behind:
            return f"{mined}, {plural(self.behind, 'block')} behind the longest branch."
        state = "the chain forks" if self.times else "the branches are tied"
        outlook = ", and {outlook}" if self.outlook and not self.cut else ""
        return f"{mined}, competing with {{rival_name}}: {state}{outlook}."


class Reorg(CountedNote):
    """A node switched from the tip `left` to the tip `joined`. It stands for all that do so in one block interval."""

    left: str
    joined: str
    depth: int
    height: int
    has_more_work: bool = False
    reason: str = ""  # in the words of the fork choice
    left_name: str = ""
    joined_name: str = ""
    key_event = "↶ reorg of {many} at {height}"

    display = NoteDisplay(_OLD_TIP, _NEW_TIP, hidden=("has_more_work", "reason", "left_name", "joined_name"))

    def get_event_text(self) -> str:
        reason = ", {reason}" if self.reason else ""
        return f"Reorg on {{who}}: {{left_name}} → {{joined_name}}, depth {{depth}}{reason}."

    @property
    def many(self) -> str:
        """The depth with its unit."""
        return plural(self.depth, "block")

    def get_tone(self) -> Tone:
        """Warn only about reorgs deeper than one block, because those of one block are routine."""
        return "accent" if self.depth == 1 else "warn"


class Overruled(Reorg):
    """A reorg to a branch with a higher priority, such as one with a justified checkpoint."""


class Refusal(Note):
    """The first rejection of a block or transaction by any node."""

    what: str
    why: str
    event_text = "{who} rejects {what}: {why}."
    tone = "good"

    display = NoteDisplay(Field("item", "the rejected block or transaction", "what"), REASON, label="first-rejection")
