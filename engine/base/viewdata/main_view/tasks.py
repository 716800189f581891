"""The data of the task board and the worker pool."""

from __future__ import annotations

from typing import ClassVar, Literal

from msgspec import Struct

from engine.base.tone import Health, Tone
from engine.base.viewdata.main_view.part import MainViewPart

BidStatus = Literal["open", "best", "won", "lost", "refused", "late"]


class BoardBid(Struct, frozen=True):
    """A bid for a task. With the status `refused`, the agent declined to bid and `text` gives the reason."""

    bidder: int
    name: str
    status: BidStatus
    amount: float | None = None
    text: str = ""


class BoardTask(Struct, frozen=True):
    """A task on the board, with its bids, best first."""

    id: str
    about: str  # a description, such as "weld, size 4, deadline 12s"
    state: str  # the scenario's own word, such as "bidding", "awarded", "done" or "expired"
    bids: tuple[BoardBid, ...] = ()
    tone: Tone = "plain"
    winner: int = -1
    winner_name: str = ""
    progress: float | None = None  # 0 to 1, while the winner works on it
    lease: float | None = None  # the remaining fraction of the lease, 0 to 1
    lease_text: str = ""  # the remaining time, such as "3.1s"
    note: str = ""


class Board(MainViewPart, frozen=True):
    """Open and closed tasks with their bids, newest first."""

    title: str
    tasks: tuple[BoardTask, ...]
    total: int  # the number of tasks in the whole run; `tasks` may hold only the newest
    unit: str = ""  # the unit of the bids
    rising: bool = False  # the highest bid wins, rather than the lowest
    closed: int = 0  # the number of closed tasks in the whole run; 0 to count those in `tasks`

    row_field: ClassVar[str] = "tasks"


class PoolWorker(Struct, frozen=True):
    """A worker with its load and the failure detector's verdict."""

    id: int
    name: str
    health: Health
    fill: float  # the load, 0 to 1
    text: str = ""  # a short status, such as "3 tasks" or "starts in 1.2s"
    suspicion: float | None = None  # phi of the accrual detector, or the elapsed fraction of the timeout
    suspected: bool = False
    group: str = ""  # the name of its team, if there are teams


class Pool(MainViewPart, frozen=True):
    """A worker pool and its queue."""

    title: str
    workers: tuple[PoolWorker, ...]
    queue: int  # the queue length
    queue_scale: int  # the queue length that fills the bar
    actual: int  # the current number of workers
    wanted: int | None  # the desired number of workers; None for a pool of fixed size
    notes: tuple[tuple[str, Tone], ...] = ()  # status lines above the workers

    row_field: ClassVar[str] = "workers"
