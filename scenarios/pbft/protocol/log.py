"""An entry in a replica's message log."""

from msgspec import Struct, field

from engine.declarations.display import Formatter
from engine.protocols.quorums import Votes
from engine.protocols.replicated import Batch
from scenarios.pbft.protocol.messages import PrePrepare


class Slot(Struct):
    """The pre-prepare, prepares and commits that a replica has logged for one sequence number."""

    view: int = -1  # of the accepted pre-prepare; −1 if there is none in the current view
    digest: bytes = b""
    batch: Batch = ()
    pre_prepare: PrePrepare | None = None
    prepares: Votes = field(default_factory=Votes)
    commits: Votes = field(default_factory=Votes)
    prepared: bool = False
    committed: bool = False
    last_prepared: PrePrepare | None = None  # this slot's part of the set P: the latest pre-prepare that prepared
    pre_prepared: dict[bytes, int] = {}  # this slot's part of the set Q: digest → latest view in which it was accepted

    def log_pre_prepare(self, message: PrePrepare) -> None:
        """Log `message` as the pre-prepare for this sequence number."""
        self.view = message.view
        self.digest = message.digest
        self.batch = message.batch
        self.pre_prepare = message
        self.prepared = self.committed = False
        self.pre_prepared[message.digest] = message.view

    def vote_key(self) -> tuple[int, bytes]:
        """Return the view and digest that a prepare or commit must match."""
        return self.view, self.digest

    def enter_view(self, view: int) -> None:
        """Discard everything from earlier views except P and Q. Keep votes that arrived early for `view` or later."""
        self.pre_prepare = None
        self.view = -1
        self.prepared = self.committed = False
        self.prepares = self.prepares.since(view)
        self.commits = self.commits.since(view)

    @property
    def is_empty(self) -> bool:
        """Whether the slot can be removed from the log."""
        return not (self.pre_prepare or self.prepares or self.commits or self.pre_prepared)

    def display_text(self, formatter: Formatter) -> str:
        if self.pre_prepare is None:
            return "no pre-prepare"
        phase = "committed" if self.committed else "prepared" if self.prepared else "pre-prepared"
        return f"{phase} in view {self.view}"
