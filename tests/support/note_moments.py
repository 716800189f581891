"""Finds the moment of a question by a note of the run, so that a test does not depend on a random time."""

from engine.base.duration import SECOND
from tests.support.guilty_faults import history_of
from tests.support.questions import Moment

MAX_SECONDS = 120


class After:
    """The time `plus` seconds after note number `count` of this `kind`, among those that have the given `fields`.

    Only notes after the time `since` (seconds) count.
    """

    def __init__(self, kind, count=1, plus=0, since=0, **fields):
        self.kind, self.count, self.plus, self.since, self.fields = kind, count, plus, since, fields

    def matches(self, note):
        return isinstance(note.data, self.kind) and all(getattr(note.data, k) == v for k, v in self.fields.items())


def history_when(name, seed, script, when, params):
    """Return the history of a demo at `when`, which is an `After` or a time of the script in seconds."""
    if not isinstance(when, After):
        return history_of(name, seed, script, when, params)
    history = history_of(name, seed, script, when.since, params)
    notes, found = history.sim.trace.notes, 0
    seen = notes.total if when.since else 0
    while found < when.count:
        assert history.advance(MAX_SECONDS * SECOND, 1), f"the run has only {found} such notes"
        found += sum(map(when.matches, notes.after(seen)))
        seen = notes.total
    run_on(history, history.sim.now + round(when.plus * SECOND))
    return history


def moment_when(name, seed, script, when, params):
    return Moment(history_when(name, seed, script, when, params))


def run_on(history, until):
    """Advance `history` to the time `until` (µs)."""
    while history.advance(until, 1_024):
        pass


def notes_of(moment, kind):
    return [note for note in moment.sim.trace.notes if isinstance(note.data, kind)]
