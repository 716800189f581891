"""Reads and replaces parts of a scenario's commentary."""

from engine.declarations.commentary import commentary_of


def reasons_of(scenario):
    return commentary_of(type(scenario)).reasons


def set_stories(monkeypatch, kind, stories):
    """Give the scenario class `kind` these `stories`. With None, it tells none."""
    monkeypatch.setattr(kind, "stories", stories, raising=False)
