"""The course: the chapters of the catalog, in teaching order."""

from typing import NamedTuple

from scenarios.catalog import CATALOG


class Chapter(NamedTuple):
    """A sequence of tutorials from one scenario."""

    title: str
    scenario: str
    tutorials: tuple[str, ...]


def _build_course() -> tuple[Chapter, ...]:
    chapters = sorted((chapter, item.name) for item in CATALOG for chapter in item.chapters)
    return tuple([Chapter(chapter.title, name, chapter.tutorials) for chapter, name in chapters])


COURSE = _build_course()
FIRST_TUTORIAL_TITLE = "Your first five minutes"
"""The title of the first chapter's tutorial. The menu shows it before it imports any scenario."""
