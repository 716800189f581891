"""Replays a recording of nodes with a program that has changed since."""

from typing import Any

from app.runs.recordings.carry_over import ChangedCode, carry_over, is_same_value
from app.runs.recordings.check import CheckedRecording, Progress, check_in_steps, run_check
from app.runs.recordings.recording import Recording
from engine.declarations.scenario import Scenario
from scenarios.real_programs.node.protocol import Packet

_COUNTERS = frozenset({"msg_id", "in_reply_to"})  # fields that change when a program sends other messages


def check_with_program(recording: Recording, kind: type[Scenario], progress: Progress) -> CheckedRecording:
    """Replay `recording` with the programs of `kind`. The report has a warning for each fault that differs."""
    with_program = recording._replace(kind=kind)
    code = ChangedCode("this program", _is_same_packet)
    steps = carry_over(recording, lambda new_replay: check_in_steps(with_program, new_replay), code)
    return run_check(steps, recording, progress)


def _is_same_packet(packet: Any, recorded: Any) -> bool:
    """Return whether `packet` has all fields of `recorded`. It may have further ones."""
    if not (isinstance(packet, Packet) and isinstance(recorded, Packet)):
        return is_same_value(packet, recorded)
    body = packet.read_body()
    return all(body.get(name) == value for name, value in recorded.read_body().items() if name not in _COUNTERS)
