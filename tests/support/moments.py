"""Finds the moment of a question by an event, so that a test does not depend on the random times of a run."""

from engine.base.duration import NEVER, SECOND
from tests.support.questions import Moment

MAX_EVENTS = 100_000
CHECKPOINT_EVENTS = 2_048


class After:
    """The time `plus` seconds after note number `count` of this `kind`, among those that have the given `fields`.

    `kind` is a class, or its name in a condition. Only notes after the present and after the time `since` (seconds)
    count, and only those for which `where` is true.
    """

    def __init__(self, kind, where=lambda note: True, *, count=1, plus=0, since=0, **fields):
        self.kind, self.where, self.fields = kind, where, fields
        self.count, self.plus, self.since = count, plus, since

    def matches(self, note):
        if self.kind not in (type(note.data), note.kind):
            return False
        return self.where(note) and all(getattr(note.data, name) == value for name, value in self.fields.items())


def run_until(history, when):
    """Advance `history` to `when`, and return its simulation.

    `when` is an `After`, a time of the script in seconds, or a condition on the simulation. A condition is tested
    after each event, so the history advances by at least one.
    """
    if isinstance(when, After):
        _run_to_note(history, when)
    elif callable(when):
        _run_to_condition(history, when)
    else:
        _run_to_time(history, round(when * SECOND))
    return history.sim


def moment_when(history, when):
    """Return the moment at which `run_until` stops. It is valid until `history` advances."""
    run_until(history, when)
    return Moment(history)


def notes_of(sim, kind):
    """Return the notes of exactly this `kind`, oldest first."""
    return [note for note in sim.trace.notes if type(note.data) is kind]


def commanded(words):
    """Return a condition: the latest command that has run has these `words`."""
    return lambda sim: any(
        given.index == sim.events and words in str(given.command) for given in sim.series.latest_commands
    )


def _run_to_time(history, time):
    while history.advance(time, CHECKPOINT_EVENTS):
        history.take_checkpoint()


def _run_to_condition(history, is_reached):
    for count in range(1, MAX_EVENTS):
        assert history.advance(NEVER, 1), "the run has ended"
        if is_reached(history.sim):
            return
        if count % CHECKPOINT_EVENTS == 0:
            history.take_checkpoint()
    raise AssertionError("the run has not reached the moment")


def _run_to_note(history, after):
    if after.since:
        _run_to_time(history, round(after.since * SECOND))
    seen, found = history.sim.trace.notes.total, 0

    def has_all_notes(sim):
        nonlocal seen, found
        found += sum(map(after.matches, sim.trace.notes.after(seen)))
        seen = sim.trace.notes.total
        return found >= after.count

    _run_to_condition(history, has_all_notes)
    if after.plus:
        _run_to_time(history, history.sim.now + round(after.plus * SECOND))
