"""Tells an exercise file from a scenario or a built-in tutorial, without importing the engine."""

SUFFIX = ".exercise"


def is_exercise_file(name: str) -> bool:
    """Return whether `name` is the path of an exercise. Notepad and mail programs append `.txt` to other suffixes."""
    return name.lower().endswith((SUFFIX, ".txt"))
