"""A malformed guide is refused when it is declared."""

import pytest

from swarmscope import FaultToTry, Guide, ScenarioError

CRASH = FaultToTry("Crash", "crash", "The agent stops.")


@pytest.mark.parametrize(
    ("declare", "message"),
    [
        (lambda: Guide(faults=CRASH), "a single one needs a comma"),
        (lambda: Guide(faults=("crash",)), "must be a tuple of FaultToTry"),
        (lambda: Guide(symbols=["♛"]), "must map each symbol to its meaning"),
        (lambda: Guide(summary=("One.", "Two.")), "Guide.summary must be a string, not tuple"),
        (lambda: FaultToTry("Crash", "crash", "", then="heal"), "must be another FaultToTry"),
        (lambda: FaultToTry("Crash", "crash", "", timeout="5s"), "must be a finite number of seconds"),
    ],
)
def test_the_error_names_the_field(declare, message):
    with pytest.raises(ScenarioError, match=message):
        declare()
