"""The defaults of a tutorial step."""

import pytest

from engine.declarations.tutorials import Step


@pytest.mark.parametrize(
    ("command", "keys", "select"),
    [
        ("crash a-1,a-2", "crash", "a-1,a-2"),
        ("byzantine leader liar", "misbehave", "leader"),
        ("loss 50%", "links", ""),
        ("rumour a-1 hello", "own", ""),
        ("crash a-*", "", ""),
        ("crash 2 of miner", "", ""),
        ("crash a-1\nheal", "", ""),
        ("join 5", "", ""),
    ],
)
def test_key_and_selection_follow_from_the_command(command: str, keys: str, select: str) -> None:
    step = Step("it happens", "Do it.", command=command)
    assert (step.keys, step.select) == (keys, select)
