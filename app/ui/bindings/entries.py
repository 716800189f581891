"""An entry of the list of actions, and the search among such entries."""

import re
from collections.abc import Callable, Iterable
from functools import lru_cache
from typing import NamedTuple

from app.ui.bindings.actions import Action

_WORD = re.compile(r"[^\W_]+")
_FILLERS = frozenset(
    "a an the it its to of try with my this that i want how do can let make set change use "  # noqa: SIM905
    "and for in on at by from as is are be get gets so what when some one please me they them".split()
)
_ENDING = re.compile(r"(?<=\w{3})(?:(?:(?<=([bdgmnpt]))\1)?(?:ing|ed)|ions?|ies|y|es|e|(?<!s)s)\Z")
_HARMLESS = frozenset(
    "now just right immediately something someone selected current permanently forever agent agents "  # noqa: SIM905
    "node nodes would like could should will you we into out up down off go goes jump become becomes".split()
)
_MIN_STEM_CHARS = 5  # for a stem that only starts a word, as "equivocate" starts "equivocator"
_SPELLINGS = (("our", "or"), ("iz", "is"))  # as in rumour and utilization

# The score of a word is that of the best place where it matches, plus a bonus outside the help.
_FIRST_WORD, _TITLE, _KEYWORDS, _HEADING, _HELP = 5, 4, 3, 2, 1
_WHOLE_WORD_BONUS = 4
_SAME_STEM_BONUS = 3
_WHOLE_TITLE_BONUS = 2  # so that Save ranks above Save a picture
_UNLISTED_KEY_PENALTY = 1  # so that Slower ranks above Max speed
_NO_EFFECT_PENALTY = 3
_NEW_RUN_PENALTY = 2  # for each word, so that the keyword of an action ranks above a part of a parameter's name


class ActionEntry(NamedTuple):
    """Something that the user can do. An entry without a `group` is listed only when a search finds it."""

    title: str
    help: str
    group: str
    run: Callable[[], object]
    action: Action | None = None  # whose key does the same
    keywords: str = ""  # other words that a search finds it by
    has_effect: bool = True  # if not, a search ranks it lower
    shows_key: bool = True  # False if the key of `action` does less, or acts on another agent
    ignores: tuple[str, ...] = ()  # the agents, amounts and words of the search that it does not use
    why_ignored: str = ""  # why it does not use them, if its title does not show that
    command: str = ""  # the command that it runs at once, if any
    parameter: str = ""  # the parameter that it sets to the value of the search, if any
    setting: tuple[str, str] | None = None  # the parameter and the value with which it starts a new run, if any
    starts_new_run: bool = False  # if so, a search ranks it below an action on this run
    full_names: tuple[str, ...] = ()  # its parameter and its choice; a search that has one of them asks for the new run
    short_title: str = ""  # also finds it, but after the actions that use the same words
    is_story: bool = False  # if so, it ranks first for a search of several words that all describe it
    is_candidate: bool = False  # if so, a part of a name in the search fits other entries too, and the user must choose


def search(entries: Iterable[ActionEntry], query: str) -> list[ActionEntry]:
    """Return the entries that match `query`, the best first. Each matches as many of its words as the best one.

    A word matches a word with the same stem, or the start of a word. A whole word ranks above both. A match counts most
    in the title, then in the keywords, the heading and the help. The help alone is enough only if every word matches,
    so that "double spend" does not find "Double the speed". The first number matches the keyword "number".
    An entry that starts a new run ranks below an action on this one, unless the query asks for that new run.
    """
    words = _words(query)
    numbers = [word for word in words if word.isdecimal()]
    wanted = [*[word for word in words if word not in _FILLERS and not word[0].isdecimal()], *numbers[:1]] or words
    scored = [([_score(entry, word) for word in wanted], entry) for entry in entries] if wanted else []
    found = [(scores, entry) for scores, entry in scored if all(scores) or max(scores) > _HELP]
    found.sort(key=lambda one: _rank(one[0], one[1], words))
    misses = found[0][0].count(0) if found else 0
    return [entry for scores, entry in found if scores.count(0) <= misses]


def has_search_words(query: str) -> bool:
    """Return whether `query` has a word other than those that any wish may have, such as "the"."""
    return not _FILLERS.issuperset(_words(query))


def has_same_words(text: str, query: str) -> bool:
    """Return whether `query` spells `text`, apart from case and punctuation."""
    return _words(text) == _words(query)


def is_meaningful(word: str) -> bool:
    """Return whether `word` could change what the user means, which "the" and "now" cannot."""
    return word.casefold() not in _FILLERS and word.casefold() not in _HARMLESS


def has_whole_word(entry: ActionEntry, word: str) -> bool:
    """Return whether the title or the keywords of `entry` have `word`, and not only a word that starts with it."""
    return word.casefold() in _words(f"{entry.title} {entry.keywords}")


def unmatched_words(entry: ActionEntry, query: str) -> tuple[str, ...]:
    """Return the words of `query` that `entry` does not match, and that could change what the user means."""
    words = filter(is_meaningful, _words(query))
    return tuple([word for word in dict.fromkeys(words) if not word.isdecimal() and not _score(entry, word)])


def _is_whole_title(entry: ActionEntry, words: tuple[str, ...]) -> bool:
    """Return whether `words` are the title, or the title without its agent, as "make slow" is for Make r0 slow."""
    title = _words(entry.title)
    return words == title or (len(words) > 1 and words[0] in _FILLERS and words == (*title[:1], *title[-1:]))


def _asks_for_new_run(entry: ActionEntry, words: tuple[str, ...]) -> bool:
    """Return whether `words` start as the title of `entry` does, or include one of its `full_names`."""
    has_name = any(set(words).issuperset(_words(name)) for name in entry.full_names)
    return has_name or words[:1] == _words(entry.title)[:1]


def _rank(scores: list[int], entry: ActionEntry, words: tuple[str, ...]) -> tuple[int, ...]:
    """Return the sort key of an entry: by the words that match, then by their scores, and then listed entries first."""
    matches = sum(3 if score > _HEADING else 2 for score in scores if score)
    total = sum(scores)
    if not entry.has_effect:
        total -= _NO_EFFECT_PENALTY
    elif _is_whole_title(entry, words):
        total += _WHOLE_TITLE_BONUS
    if entry.starts_new_run and not _asks_for_new_run(entry, words):
        total -= _NEW_RUN_PENALTY * (len(scores) - scores.count(0))
    if entry.action is not None and entry.shows_key and not entry.group:
        total -= _UNLISTED_KEY_PENALTY
    is_story = entry.is_story and min(scores) > _HEADING and len(set(words) - _FILLERS - _HARMLESS) > 1
    return -matches, not is_story, -total, not entry.group


def _score(entry: ActionEntry, word: str) -> int:
    """Return how well `word` matches `entry`, or 0 if it does not."""
    title, keywords, stem = _words(entry.title), _words(entry.keywords), _stem(word)
    if word.isdecimal() and word not in (*title, *keywords):
        return _KEYWORDS if "number" in keywords else 0
    start = stem if len(stem) >= _MIN_STEM_CHARS and word.startswith(stem) else word
    places = (
        (_FIRST_WORD, title[:1]),
        (_TITLE, title),
        (_KEYWORDS, keywords),
        (_HEADING, _words(entry.group)),
        (_HELP, _words(entry.help)),
    )
    matches = (score for score, place in places if any(one.startswith(start) or _stem(one) == stem for one in place))
    score, names = next(matches, 0), (*title, *keywords)
    if word in names:
        return score + _WHOLE_WORD_BONUS
    return score + _SAME_STEM_BONUS if stem in map(_stem, names) else score


@lru_cache(maxsize=4096)
def _stem(word: str) -> str:
    """Return what the forms of `word` share: "dropped" and "drops" give "drop"."""
    for spelling, other in _SPELLINGS:
        word = word.replace(spelling, other)
    return _ENDING.sub("", word)


@lru_cache(maxsize=4096)
def _words(text: str) -> tuple[str, ...]:
    return tuple(_WORD.findall(text.casefold()))
