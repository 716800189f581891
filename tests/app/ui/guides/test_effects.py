"""Each kind of false claim in a guide is detected."""

import pytest

from app.ui.guides.effects import false_claims
from engine.base.errors import CommandError
from engine.base.viewdata.guide import FaultToTry
from scenarios.registry import find

pytestmark = pytest.mark.integration


def claims(command, **conditions):
    return list(false_claims(find("voting"), FaultToTry("", command, "", **conditions), seed=7))


@pytest.mark.parametrize(
    ("command", "conditions", "expected"),
    [
        ("crash v-1", {"causes": "right-winner broken"}, "does not cause 'right-winner broken'"),
        ("crash v-1", {"causes": "opened"}, "'opened' becomes true even without 'crash v-1'"),
        ("crash v-1", {"stops": "opened"}, "'crash v-1' does not stop 'opened'"),
        ("crash v-1", {"stops": "right-winner broken"}, "stops even without 'crash v-1'"),
        ("byzantine chair rigs", {}, "violates right-winner"),
    ],
)
def test_a_false_claim_is_reported(command, conditions, expected):
    [claim] = claims(command, **conditions)
    assert expected in claim


def test_a_later_step_follows_the_earlier_ones():
    restart = FaultToTry("", "restart chair", "", causes="opened")
    assert claims("crash chair", stops="opened", then=restart) == []


def test_an_unknown_side_is_an_error():
    with pytest.raises(CommandError, match="names the side 'left'"):
        claims("crash chair", stops="left: opened")
