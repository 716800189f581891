"""The user's progress through the course."""

from collections.abc import Collection, Sequence
from typing import NamedTuple

from app.ui.screens.menu.entries import Piece
from scenarios.course import COURSE, Chapter

COMPLETED: Piece = ("✓", "good")
CURRENT: Piece = ("→", "accent")
NOT_STARTED: Piece = (" ", "dim")


class ChapterProgress(NamedTuple):
    """How much of one chapter is completed."""

    chapter: Chapter
    completed: int
    next_tutorial: str
    """The first tutorial that is not completed, or the first one if all are."""
    is_current: bool
    """Whether this is the first chapter that is not completed."""

    @property
    def is_completed(self) -> bool:
        return self.completed == len(self.chapter.tutorials)


def is_completed(scenario: str, tutorial: str, completed: Collection[str]) -> bool:
    """Return True if a tutorial is among `completed`, the names that `app.runs.live.tutorials.progress` stores."""
    return f"{scenario} {tutorial}" in completed


def course_progress(completed: Collection[str], course: Sequence[Chapter] = COURSE) -> list[ChapterProgress]:
    """Return the progress of each chapter, given the `completed` tutorials."""
    chapters: list[ChapterProgress] = []
    for chapter in course:
        remaining = [name for name in chapter.tutorials if not is_completed(chapter.scenario, name, completed)]
        chapters.append(
            ChapterProgress(
                chapter,
                completed=len(chapter.tutorials) - len(remaining),
                next_tutorial=(remaining or chapter.tutorials)[0],
                is_current=bool(remaining) and all(earlier.is_completed for earlier in chapters),
            )
        )
    return chapters


def progress_mark(*, completed: bool, current: bool = False) -> Piece:
    """Return the glyph and ink for the state of a chapter or tutorial."""
    if completed:
        return COMPLETED
    return CURRENT if current else NOT_STARTED
