"""Finds the moment of a question by an event, so that a test does not depend on the random times of a run."""

from engine.base.duration import NEVER
from tests.support.questions import Moment

MAX_EVENTS = 30_000
CHECKPOINT_EVENTS = 2_048


def run_until(history, is_reached):
    """Advance `history` by at least one event, up to the first after which `is_reached(sim)` is true."""
    for count in range(1, MAX_EVENTS):
        assert history.advance(NEVER, 1), "the run has ended"
        if is_reached(history.sim):
            return history.sim
        if count % CHECKPOINT_EVENTS == 0:
            history.take_checkpoint()
    raise AssertionError("the run has not reached the moment")


def moment_when(history, is_reached):
    """Return the moment at which `run_until` stops. It is valid until `history` advances."""
    run_until(history, is_reached)
    return Moment(history)


def notes_of(sim, kind):
    """Return the notes of exactly this `kind`, oldest first."""
    return [note for note in sim.trace.notes if type(note.data) is kind]


def noted(kind, where=lambda note: True):
    """Return a condition: the latest event has recorded a note of this `kind`, for which `where` is true."""

    def is_reached(sim):
        for note in reversed(sim.trace.notes):
            if note.index != sim.events:
                break
            if type(note.data) is kind and where(note):
                return True
        return False

    return is_reached


def commanded(words):
    """Return a condition: the latest command that has run has these `words`."""
    return lambda sim: any(
        given.index == sim.events and words in str(given.command) for given in sim.series.latest_commands
    )
