"""Folding the exchanges of messages that only repeat earlier ones."""

from engine.runtime.events import MESSAGE, Kind
from engine.views.parts.repeats import MIN_REPEATS, fold_repeats
from tests.support.engine import puppet_run


def fold(replies, breaks=()):
    """Fold one poll for each of `replies`. Poll n starts in event 10n. Return the remaining replies and the folds."""
    actions = []
    for number, reply in enumerate(replies, 1):
        start = 10 * number
        actions.append((start + 1, (start + 1, 2 * number, 1, 0, Kind.DELIVER, "poll", start, start)))
        actions.append((start + 2, (start + 2, 2 * number + 1, 0, 1, Kind.DELIVER, reply, start + 1, start + 1)))
    kept, folds = fold_repeats(puppet_run().trace, actions, breaks)
    return [index // 10 for index, event in kept if event[MESSAGE] != "poll"], folds


def test_a_fold_keeps_the_original_and_the_last_repeat():
    kept, [only] = fold("aaaa")
    assert kept == [1, 4]
    assert (only.start, only.end, only.counts) == (20, 41, ((8, 3), (9, 3)))


def test_too_few_repeats_are_not_folded():
    assert fold("a" * MIN_REPEATS) == (list(range(1, MIN_REPEATS + 1)), [])


def test_a_fold_does_not_span_an_exchange_with_another_reply():
    assert fold("aaaabbbb")[0] == [1, 4, 5, 8]


def test_a_fold_does_not_span_a_break():
    assert fold("aaaaaaa", breaks=[45])[0] == [1, 4, 7]
