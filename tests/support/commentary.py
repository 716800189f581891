"""Reads and replaces parts of a scenario's commentary."""

from app.runs.questions import reasons
from engine.declarations.stories import stories_of


def reasons_of(scenario):
    stories = stories_of(type(scenario))
    return stories and stories.reasons


def set_stories(monkeypatch, kind, stories):
    """Give the scenario class `kind` these `stories`. With None, it tells none. `W` keeps its reasons."""
    look_up = reasons.stories_of
    declared = look_up(kind)
    monkeypatch.setattr(reasons, "stories_of", lambda one: declared if one is kind else look_up(one))
    monkeypatch.setattr(kind, "stories", stories, raising=False)
