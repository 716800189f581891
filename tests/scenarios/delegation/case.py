"""Data about `delegation` for the tests that run on every scenario."""

from tests.support.cases import Case, Condition, three_faults

CASE = Case(
    snapshot=("crash", 13.0),
    faults=three_faults("w-2", "w-1,w-3", "loss 30%"),
    conditional=[Condition("continuous", params={"count": 3}, until=60)],
)
