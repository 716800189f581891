"""Runs and helpers for the tests of exports."""

from collections.abc import Callable
from pathlib import Path
from typing import Any

from app.entry.commandline.export import export
from app.runs.export.request import FORMATS, ExportRequest
from app.runs.rewinding.branches import DigestMark
from engine.simulation import Simulation
from scenarios.launch import launch
from swarmscope import Agent, Message, Scenario

HOSTILE_NAMES = ("end", "a;b", "#1 %% x", "<b x='1'", "!include f", "note: **é**", "@enduml", "--x--", "&lt;~$v")
HOSTILE_TEXTS = (
    "a; end; b",
    "#35; # %% comment",
    "%%{init: {'theme': 'dark'}}%%",
    "one\nend\n@enduml\n!include x",
    "<img src=x> <b>bold</b><br/>",
    "**b** __u__ //i// --s-- ~~w~~",
    '""m"" [[link]] \\n %date() $$x$$',
    "&amp; &#60; <U+0041> /' c '/",
    "wrap: style x:#f00; 日本語",
)


class Say(Message, frozen=True):
    text: str


class Speaker(Agent):
    def on_start(self) -> None:
        self.ctx.send(self.ctx.successor, Say(HOSTILE_TEXTS[self.id]))

    def on_say(self, sender: int, message: Say) -> None:
        pass


class Hostile(Scenario):
    """Each agent sends one message. Names and contents are syntax in the exported languages."""

    name = "hostile"
    title = "Hostile"

    def population(self) -> list[tuple[str, str]]:
        return [(name, "speaker") for name in HOSTILE_NAMES]

    def create(self, name: str, role: str) -> Agent:
        return Speaker()


def hostile_run() -> Simulation:
    return launch(Hostile, {}, 1)


def faulty_raft() -> Simulation:
    """Return a run with lost, blocked, dropped and held messages, and an agent that joins."""
    script = "at 0.5s freeze s2\nat 0.7s thaw s2\nat 0.8s crash s3\nat 1s partition s1,s2 | *\nat 1.3s join 1"
    return launch("raft", {"loss": 0.1, "latency": 0.01}, 3, script)


def exported(
    start: Callable[[], Simulation], seconds: float, folder: Path, format_name: str, **options: Any
) -> tuple[Path, Simulation]:
    """Export the first `seconds` of the run that `start` returns. Return the file, and a separate, finished run."""
    finished = start()
    finished.run(seconds)
    out = folder / f"run{FORMATS[format_name]}"
    end = DigestMark(finished.events, finished.now, finished.digest)
    export(start(), end, ExportRequest(format_name, str(out), **options), lambda share, text: None, force=True)
    return out, finished
