"""What the agents of a pool say to one another. Times are µs."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Annotated, Any, ClassVar

from msgspec import Meta

from engine.agent import Agent, handler_of
from engine.messages import Message
from engine.protocols.wellformed import Number, is_well_formed
from engine.protocols.workload import LONGEST

NOBODY = -1
COORDINATOR = 0  # its id
LOW, NORMAL, HIGH = range(3)  # priorities
FASTEST = 1_000_000  # thousandths; a speed beyond that is no speed

Work = Annotated[int, Meta(ge=1, le=LONGEST)]
TaskKind = Annotated[int, Meta(ge=0, lt=8)]
Priority = Annotated[int, Meta(ge=0, le=2)]


class Submit(Message):
    """A client's task, until it is accepted. It should have come at `arrived`, and has waited at its client since."""

    task: Number
    work: Work
    kind: TaskKind
    priority: Priority
    arrived: Number
    waited: Number = 0


class Accepted(Message):
    """These tasks have come, and need not be sent again."""

    tasks: tuple[int, ...]


class Ended(Message):
    """A task is done, turned away or given up: for a client that waits for it."""

    task: Number


class Assign(Message):
    """Do this task. `turn` counts the tasks that this worker was given."""

    task: Number
    work: Work
    kind: TaskKind
    priority: Priority
    turn: Number = 0


class Result(Message):
    """The task is done. It waited so long here before its turn came, and took so long. A lead says who did it."""

    task: Number
    waited: Number
    worked: Number
    worker: int = NOBODY


class Refused(Message):
    """A lead's word that its team could not get the task done."""

    task: Number


class Hello(Message):
    """A worker is ready. `afresh` says that it knows of no tasks, whatever it was given before; `session` counts how
    often it has said hello, so that what was meant for an earlier one is known to be stale."""

    kind: TaskKind
    speed: Annotated[int, Meta(ge=1, le=FASTEST)]  # thousandths
    session: Number
    afresh: bool = True


class Unknown(Message):
    """I do not know you: say hello."""


class Heartbeat(Message):
    """The busy share of the time since the last one (thousandths), and what a lead has to offer."""

    busy: Annotated[int, Meta(ge=0, le=1000)]
    capacity: Annotated[int, Meta(ge=0, le=100_000)] = 1  # workers
    saturated: bool = False
    holds: tuple[int, ...] = ()  # a lead's tasks


class Retire(Message):
    """You have nothing left to do here: leave, unless you have said hello again since."""

    session: Number


class Gone(Message):
    """I leave."""


class Member(Agent):
    """Ignores messages that are ill formed, or meant for another role."""

    shown_as: ClassVar[Mapping[str, str]] = {
        "agent": "worker boss",
        "time": "arrived",
        "duration": "work worked waited",
    }

    def on_message(self, sender: int, message: Any) -> None:
        take = getattr(self, handler_of(type(message)), None)
        if take is not None and is_well_formed(message):
            take(sender, message)
