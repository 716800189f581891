"""The controller: it keeps an agenda of the sources' offers, and activates one source at a time.

One control cycle has four messages: the board's change, each source's offer, the controller's activation, and the
chosen source's contribution. The board applies a contribution only if nothing has changed since the source read the
board.
"""

from typing import Any

from engine.base.duration import SECOND
from engine.declarations.display import AgentDisplay, Field
from scenarios.blackboard.protocol import messages as m
from scenarios.blackboard.protocol import notes
from scenarios.blackboard.protocol.params import BlackboardParams
from scenarios.common.tasks import Task
from scenarios.common.topics import Position, Subscriber

OFFER_WINDOW_S = 0.05  # plus two round trips: how long the controller waits for missing offers before it picks one
IDLE_POLLS = 3  # with an empty agenda, it waits this many poll intervals for missing offers


class Controller(Subscriber):
    """Picks the source with the highest rating. It knows nothing about the problem, and has no durable state."""

    display = AgentDisplay(
        Field("agenda", "each source's rating of its next step", format="agent: _"),
        Field(
            "activeSource",
            "the source that is working now",
            "activation",
            lambda value, formatter: formatter.agent(value and value.assignee),
        ),
        Field("strikes", "refuted or useless steps, by source", format="agent: _"),
        Field("open", "whether the problem is still being solved", "is_open"),
        Field("boardVersion", "problem number:changes seen so far", "position"),
        timers={
            "close window": "bid window",
            "stop waiting": "wait for silent sources",
            "time out": "activation timeout",
        },
        formats={"agent": "assignee", "duration": "size", "time": "deadline arrival"},
    )

    def __init__(self, params: BlackboardParams) -> None:
        super().__init__(m.BOARD_TOPIC, m.BOARD, params.poll_interval_us)
        self._params = params
        self._offer_window = params.with_round_trips(OFFER_WINDOW_S)
        self._activation_timeout = params.with_round_trips(2 * params.work)
        self.is_open = False
        self.source_count = 0
        self.agenda: dict[int, int] = {}  # source → rating
        self.agenda_position = Position()  # the state of the board that the ratings are for
        self.activation: Task | None = None
        self.strikes: dict[int, int] = {}  # source → its refuted or useless contributions to this problem

    def on_timer(self, name: Any) -> None:
        match name:
            case "close window" | "stop waiting":
                self.schedule()
            case "time out":
                self.time_out()
            case _:
                super().on_timer(name)

    def is_demoted(self, source: int) -> bool:
        """Return whether `source` is picked only when no other has an offer."""
        return self.strikes.get(source, 0) >= self._params.strikes > 0

    # Following the board

    def apply(self, record: m.BoardRecord) -> None:
        self.is_open = not isinstance(record, m.Outcome)
        if isinstance(record, m.Problem):
            self.strikes = {}
        elif isinstance(record, m.Change):
            self.judge(record)

    def judge(self, change: m.Change) -> None:
        """Count a strike for posting noise, and for a deduction that another source has refuted. A guess may fail."""
        if any(entry.kind == "remark" for entry in change.posted):
            self.strike(change.author)
        if change.retracted and change.retracted[0].kind == "digit" and change.author != m.BOARD:
            self.strike(change.retracted[0].author)

    def strike(self, source: int) -> None:
        self.strikes[source] = strikes = self.strikes.get(source, 0) + 1
        if strikes == self._params.strikes:
            self.ctx.note_once(notes.Demoted(self.position.epoch, source, strikes))

    def after_update(self) -> None:
        """Start a new control cycle, since the board has changed."""
        self.activation = None
        self.ctx.cancel_timer("time out")
        self.source_count = len(self.ctx.peers("source"))
        self.advance_agenda(self.position)
        self.ctx.set_timer("close window", self._offer_window)
        self.ctx.set_timer("stop waiting", IDLE_POLLS * self._poll_interval)
        self.schedule()

    # The agenda

    def advance_agenda(self, position: Position) -> None:
        """Discard the ratings if they are for a state before `position`."""
        if position > self.agenda_position:
            self.agenda_position = position
            self.agenda = {}

    def on_offer(self, sender: int, offer: m.Offer) -> None:
        self.advance_agenda(offer.position)  # an offer can overtake the record that caused it
        if offer.position == self.agenda_position:
            self.agenda[sender] = offer.rating
            self.schedule()

    def schedule(self) -> None:
        """Activate the best source, or report an empty agenda, once all offers are in or the time for them is up."""
        if self.activation is not None or not self.is_open or self.agenda_position != self.position:
            return
        is_complete = len(self.agenda) >= self.source_count
        if not is_complete and "close window" in self.ctx.timers:
            return
        best = max([source for source, rating in self.agenda.items() if rating], key=self.rank, default=None)
        if best is not None:
            if self.is_demoted(best):  # it may never stop offering, and must not keep a solved problem open
                self.ctx.send(m.BOARD, m.Idle(self.position, is_unanimous=False))
            self.activate(best)
        elif is_complete or "stop waiting" not in self.ctx.timers:
            self.ctx.send(m.BOARD, m.Idle(self.position, is_unanimous=is_complete))

    def rank(self, source: int) -> tuple[bool, int, int]:
        """Return the sort key of `source`; the highest is picked. At equal ratings, the lowest id comes first."""
        return not self.is_demoted(source), self.agenda[source], -source

    def activate(self, source: int) -> None:
        """Give `source` the task of making the next change."""
        self.activation = Task(
            id=f"change {self.position.offset}",
            description="contribute to the board",
            size=round(self._params.work * SECOND),
            priority=self.agenda[source],
            arrival=self.ctx.now,
            deadline=self.ctx.now + self._activation_timeout,
            status="assigned",
            assignee=source,
        )
        self.ctx.send(source, m.Activation(self.activation))
        self.ctx.note(notes.Activated(source, self.agenda[source]))
        self.ctx.set_timer("time out", self._activation_timeout)

    def time_out(self) -> None:
        """Take a source that has missed its deadline off the agenda, until it offers again."""
        if self.activation is not None and self.activation.assignee is not None:
            self.agenda.pop(self.activation.assignee, None)
        self.activation = None
        self.schedule()

    def retransmit(self) -> None:
        self.schedule()
