"""The notes of nodes in virtual time."""

from engine.declarations.notes import Note, Quiet
from scenarios.real_programs.node.virtual_time.programs import Stimulus


class ProgramRuns(Quiet):
    """The node's program runs. `cause` is the event that delivered the line, if there is one."""

    stimulus: Stimulus
    cause: int


class SetupTimedOut(Quiet):
    """The node's first process has not answered its setup requests in time."""


class Aborted(Note):
    reason: str
    event_text = "The test cannot continue: {reason}."
    key_event = "✗ Test aborted"
    tone = "bad"
