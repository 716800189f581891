"""The data of the task board and the worker pool."""

from typing import ClassVar, Literal

from msgspec import Struct

from engine.base.tone import Health, Tone
from engine.base.viewdata.main_view.part import MainViewPart

BidStatus = Literal["open", "best", "won", "lost", "refused", "late"]


class BoardBid(Struct, frozen=True):
    """A bid for a task. With the status `refused`, the agent declined to bid and `text` gives the reason.

    Attributes:
        bidder: The bidder's id.
        name: The name that is shown.
        status: The state of the bid.
        amount: The amount that was bid.
        text: A remark.
    """

    bidder: int
    name: str
    status: BidStatus
    amount: float | None = None
    text: str = ""


class BoardTask(Struct, frozen=True):
    """A task on the board, with its bids, best first.

    Attributes:
        id: The task's name.
        about: A description, such as "weld, size 4, deadline 12s".
        state: The scenario's own word, such as "bidding", "awarded", "done" or "expired".
        bids: The bids, best first.
        tone: Its colour.
        winner, winner_name: The id and the name of the agent that has won it.
        progress: Its progress from 0 to 1, while the winner works on it.
        lease: The remaining fraction of the lease, 0 to 1.
        lease_text: The remaining time, such as "3.1s".
        note: A remark.
    """

    id: str
    about: str
    state: str
    bids: tuple[BoardBid, ...] = ()
    tone: Tone = "plain"
    winner: int = -1
    winner_name: str = ""
    progress: float | None = None
    lease: float | None = None
    lease_text: str = ""
    note: str = ""


class Board(MainViewPart, frozen=True):
    """Open and closed tasks with their bids, newest first.

    Attributes:
        title: The heading of the part.
        tasks: The tasks, newest first.
        total: The number of tasks in the whole run; `tasks` may hold only the newest.
        unit: The unit of the bids.
        rising: The highest bid wins, rather than the lowest.
        closed: The number of closed tasks in the whole run; 0 to count those in `tasks`.
    """

    title: str
    tasks: tuple[BoardTask, ...]
    total: int
    unit: str = ""
    rising: bool = False
    closed: int = 0

    row_field: ClassVar[str] = "tasks"


class PoolWorker(Struct, frozen=True):
    """A worker with its load and the failure detector's verdict.

    Attributes:
        id: The agent's id.
        name: The name that is shown.
        health: The agent's health, from `sim.health`.
        fill: The load, 0 to 1.
        text: A short status, such as "3 tasks" or "starts in 1.2s".
        suspicion: Phi of the accrual detector, or the elapsed fraction of the timeout.
        suspected: Whether the failure detector suspects it.
        group: The name of its team, if there are teams.
    """

    id: int
    name: str
    health: Health
    fill: float
    text: str = ""
    suspicion: float | None = None
    suspected: bool = False
    group: str = ""


class Pool(MainViewPart, frozen=True):
    """A worker pool and its queue.

    Attributes:
        title: The heading of the part.
        workers: The workers.
        queue: The queue length.
        queue_scale: The queue length that fills the bar.
        actual: The current number of workers.
        wanted: The desired number of workers; None for a pool of fixed size.
        notes: Status lines above the workers.
    """

    title: str
    workers: tuple[PoolWorker, ...]
    queue: int
    queue_scale: int
    actual: int
    wanted: int | None
    notes: tuple[tuple[str, Tone], ...] = ()

    row_field: ClassVar[str] = "workers"
