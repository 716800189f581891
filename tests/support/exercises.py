"""The example exercises, and a way to write other ones."""

from pathlib import Path

from tests.support.paths import ROOT

EXAMPLES = ROOT / "docs" / "examples" / "exercises"
PBFT_HEADER = "swarmscope exercise 1\nscenario: pbft\nparameters: clients=1 requests=1\n"


def example_path(name: str) -> str:
    """Return the path of the example exercise `name`."""
    return str(EXAMPLES / f"{name}.exercise")


def write_exercise(folder: Path, steps: str, header: str = PBFT_HEADER) -> str:
    """Write an exercise to `folder`, and return its path. With the default header, `steps` start on line 4."""
    path = folder / "test.exercise"
    path.write_text(header + steps, encoding="utf-8")
    return str(path)
