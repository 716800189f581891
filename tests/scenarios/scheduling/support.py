"""Helpers for the tests of the scheduling scenario."""

from scenarios.launch import launch


def run(script="", seed=1, until=None, kind="scheduling", **params):
    """Return a finished run that has raised no exception."""
    sim = launch(kind, params, seed, script)
    sim.finish(until)
    assert not sim.failures
    return sim


def task_file(folder, text):
    (folder / "tasks.csv").write_text(text, encoding="utf-8")
    return str(folder / "tasks.csv")


def notes(sim, kind):
    return [note for note in sim.trace.notes if note.kind == kind]
