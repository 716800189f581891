"""Random updates. They draw on a few words, so that concurrent updates often conflict."""

from engine.base.streams import Stream
from scenarios.crdt.protocol.datatypes.base import Payload, Request
from scenarios.crdt.protocol.datatypes.counter import PnCounter
from scenarios.crdt.protocol.datatypes.rga import Rga
from scenarios.crdt.protocol.datatypes.tagged import ObservedRemoveSet
from scenarios.crdt.protocol.datatypes.two_phase_set import TwoPhaseSet

ELEMENTS = ("eggs", "jam", "milk", "tea")
COLOURS = ("red", "green", "blue", "yellow", "pink", "grey", "white", "black")
WORDS = ("red ", "fox ", "ran ", "far ", "old ", "owl ", "saw ", "it ")
MAX_AMOUNT = 9
MAX_WORDS = 8  # a longer text is shortened
REMOVE_SHARE = 0.5  # of the updates to an element that is present; the others add it again
DECREMENT_SHARE = DELETE_SHARE = 0.3


def random_request(payload: Payload, rng: Stream) -> Request:
    """Return an update that is valid in the state `payload`."""
    if isinstance(payload, ObservedRemoveSet):
        return _set_request(rng.choice(ELEMENTS), payload, rng)
    if isinstance(payload, TwoPhaseSet):
        return _set_request(_unremoved_name(rng.choice(ELEMENTS), payload), payload, rng)
    if isinstance(payload, PnCounter):
        return Request("remove" if rng.chance(DECREMENT_SHARE) else "add", amount=rng.between(1, MAX_AMOUNT))
    if isinstance(payload, Rga):
        return _text_request(payload.text(), rng)
    return Request("set", rng.choice(COLOURS))


def _set_request(element: str, payload: ObservedRemoveSet | TwoPhaseSet, rng: Stream) -> Request:
    return Request("remove" if element in payload and rng.chance(REMOVE_SHARE) else "add", element)


def _unremoved_name(word: str, payload: TwoPhaseSet) -> str:
    """Return the first of `word`, `word-2`, `word-3`, … that has no tombstone, so that the set does not stay empty."""
    name, number = word, 1
    while name in payload.tombstones:
        number += 1
        name = f"{word}-{number}"
    return name


def _text_request(text: str, rng: Stream) -> Request:
    """Return a request that inserts or deletes a whole word."""
    boundaries = [0, *[index for index, character in enumerate(text, 1) if character == " "]]
    words = len(boundaries) - 1
    if words >= MAX_WORDS or (words and rng.chance(DELETE_SHARE)):
        word = rng.below(words)
        return Request("delete", amount=boundaries[word + 1] - boundaries[word], position=boundaries[word])
    return Request("insert", rng.choice(WORDS), position=rng.choice(boundaries))
