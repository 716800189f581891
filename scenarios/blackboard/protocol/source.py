"""The base class of knowledge sources. A source reads only the board, and never talks to another source."""

from typing import Any

from engine.declarations.display import AgentDisplay, Field
from scenarios.blackboard.protocol import messages as m
from scenarios.blackboard.protocol import notes
from scenarios.blackboard.protocol.contents import Contents
from scenarios.blackboard.protocol.entries import Proposal
from scenarios.blackboard.protocol.params import BlackboardParams
from scenarios.common.topics import Subscriber

MAX_RATING = 100


class Source(Subscriber):
    """A condition and an action, as in Hearsay-II: `rate` says what the source could do, and `propose` does it."""

    display = AgentDisplay(
        Field(
            "rating",
            "how useful its next step would be, of 100",
            lambda agent: agent.rate() if agent.replica.is_open else 0,
        ),
        Field("activated", "whether it is computing a contribution", lambda agent: agent.is_working),
        Field("entries", "the entries in its copy of the board", "replica.entries", count=True),
        Field("open", "whether the problem is still being solved", "replica.is_open"),
        Field("boardVersion", "problem number:changes seen so far", "position"),
        timers={"contribute": "contribution work"},
        formats={"agent": "assignee", "duration": "size", "time": "deadline arrival"},
    )

    def __init__(self, params: BlackboardParams) -> None:
        super().__init__(m.BOARD_TOPIC, m.BOARD, params.poll_interval_us)
        self._params = params
        self.replica = Contents()

    def on_timer(self, name: Any) -> None:
        match name:
            case "contribute":
                self.contribute()
            case _:
                super().on_timer(name)

    def rate(self) -> int:
        """Return how useful a contribution would be now, up to MAX_RATING; 0 if the source has none."""
        raise NotImplementedError

    def propose(self) -> Proposal | None:
        """Return the source's contribution to the board as it is now, if it has one."""
        raise NotImplementedError

    @property
    def is_working(self) -> bool:
        """Whether the source is activated and has not contributed yet."""
        return "contribute" in self.ctx.timers

    def apply(self, record: m.BoardRecord) -> None:
        self.replica.apply(record)

    def after_update(self) -> None:
        self.offer()

    def retransmit(self) -> None:
        self.offer()

    def offer(self) -> None:
        """Tell the controller what the source could contribute."""
        if self.replica.is_open:
            self.ctx.send(m.CONTROLLER, m.Offer(self.position, self.ctx.choose("rating", self.rate())))

    def on_activation(self, sender: int, activation: m.Activation) -> None:
        if not self.is_working:
            self.ctx.work("contribute", activation.task.size)

    def contribute(self) -> None:
        """Send the board a proposal, based on the latest state that the source has received."""
        if self.replica.is_open and (proposal := self.ctx.choose("proposal", self.propose())):
            self.ctx.send(m.BOARD, m.Contribution(self.position, proposal))
            self.ctx.note(notes.Contributed())
