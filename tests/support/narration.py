"""Steps through a run, so that a test can compare each sentence of Events with the agents' state at that moment."""

from engine.declarations.notes import Note


def narrated_notes(sim, until):
    """Run one event at a time up to `until` seconds, and yield the notes that each adds to Events, with their texts."""
    recorded = []
    sim.trace.on_note = recorded.append
    while sim.seconds < until and sim.step():
        notes = [note for note in recorded if isinstance(note.data, Note)]
        recorded.clear()
        assert all(note.time == sim.now for note in notes)
        yield [
            (note.data, text) for note in notes if (text := note.data.sentence(sim.name_of(note.agent), sim.name_of))
        ]
