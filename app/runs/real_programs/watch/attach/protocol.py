"""The messages between a relay and a screen. Each connection starts with one `AttachRequest`."""

from typing import Any

import msgspec
from msgspec import Struct

from engine.base.viewdata.attachments import Attachment


class AttachRequest(Struct, frozen=True):
    """Asks the relay to apply `command`, and for an `Answer`. Without one, it asks for a `Hello` and all `Update`s."""

    command: str = ""
    accepts_snapshot: bool = False  # in place of a long history


class Answer(Struct, frozen=True):
    refusal: str = ""


class Hello(Struct, frozen=True):
    """The settings of the relay's run. `now` is the relay's virtual time in µs."""

    version: str
    scenario: str
    params: dict[str, Any]
    seed: int
    now: int


class Update(Struct, frozen=True):
    """The next commands of the run. All later ones come after the time `now` (µs)."""

    commands: list[str]
    now: int
    attachments: dict[str, Attachment] = {}  # that are new
    backlog: int = 0  # the number of the relay's commands that follow
    starts_over: bool = False  # whether the commands start a new run from a snapshot
    events: int = 0  # if they do, the number of the relay's events at `now`


def encode(message: AttachRequest | Answer | Hello | Update) -> bytes:
    return msgspec.json.encode(message) + b"\n"
