"""Commands reworded for the screen."""

import pytest

from engine.base.commands.in_words import selectors_in_words


@pytest.mark.parametrize(
    ("command", "words"),
    [
        ("crash state:working", "crash the working agents"),
        ("byzantine 1 of state:busy slow", "byzantine 1 busy agent slow"),
        ("freeze 30% of state:idle", "freeze 30% of the idle agents"),
        ("restart 2 of health:crashed", "restart 2 crashed agents"),
        ("partition leader | *", "partition leader | the others"),
        ("crash r1,r2", "crash r1,r2"),
        ('rumour a-01 "the state:secret is out"', 'rumour a-01 "the state:secret is out"'),
    ],
)
def test_selectors_become_words_and_other_text_stays(command, words):
    assert selectors_in_words(command) == words
