"""Course progress: the tutorials that the user has completed."""

from collections.abc import Sequence

from app.base.storage.state import StateFile
from scenarios.course import COURSE

PROGRESS = StateFile("progress.json", list[str])


def completed_tutorials() -> frozenset[str]:
    """Return the completed tutorials, each as `scenario experiment`."""
    return frozenset(PROGRESS.read() or ())


def next_tutorial(scenario: str, tutorial: str, siblings: Sequence[str]) -> tuple[str, str] | None:
    """Return the scenario and the name of the tutorial after this one, or None after the last.

    The order is that of the course. Outside the course, it is that of `siblings`, the tutorials of `scenario`.
    """
    order = [(chapter.scenario, name) for chapter in COURSE for name in chapter.tutorials]
    if (scenario, tutorial) not in order:
        order = [(scenario, name) for name in siblings]
    return next(iter(order[order.index((scenario, tutorial)) + 1 :]), None)


def mark_completed(scenario: str, experiment: str) -> None:
    """Record that a tutorial is completed."""
    PROGRESS.update(lambda done: sorted({*(done or ()), f"{scenario} {experiment}"}))
