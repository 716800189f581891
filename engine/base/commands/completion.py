"""Completion of a partly typed command. The parser says what can follow, and this module lists the candidates."""

import re
from collections import Counter
from collections.abc import Callable, Iterable, Mapping, Sequence

from engine.base.commands.grammar import NO_COMMANDS, command_names, expected_next
from engine.base.commands.specs import CommandSpec
from engine.base.commands.values import quote

_PENDING_HINTS = ("MESSAGE", "SENDER", "RECEIVER", "TIMER", "POINT")
_LAST_WORD = re.compile(r"[^\s,|>]*\Z")


def complete(
    text: str,
    own: Mapping[str, CommandSpec] = NO_COMMANDS,
    agents: Sequence[str] = (),
    roles: Sequence[str] = (),
    modes: Sequence[str] = (),
    called: Sequence[str] = (),
    condition_words: Sequence[str] = (),
    versions: Sequence[int] = (),
    switches: Mapping[str, Sequence[str]] | None = None,
    pending: Callable[[str], Iterable[str]] = lambda hint: (),
) -> list[str]:
    """Return the completions of the last word of `text`.

    Roles and the role selectors in `called` come before single agents, and so do globs until a name has been started.
    `condition_words` are the words that can start a condition. `versions` are those of the protocol, and
    `switches` has the choices of each parameter that can be switched. `pending` returns the words for a hint about
    pending messages, timers or crash points: see engine/runtime/execution/pending_words.py.
    """
    word = last_word(text)
    hints = expected_next(text[: len(text) - len(word)], own)
    names = [quote(name) for name in agents]
    role_names = [quote(role) for role in roles]
    expansions: dict[str, Iterable[str]] = {
        "COMMAND": command_names(own),
        "WHO": [
            *role_names,
            *map(quote, called),
            *(names + _suggest_globs(agents) if word else _suggest_globs(agents) + names),
        ],
        "AGENT": names,
        "CONDITION": condition_words,
        "ROLE": role_names,
        "MODE": [*map(quote, modes), "honest"],
        "VERSION": map(str, versions),
        "PARAMETER": switches or (),
        **{hint: pending(hint) for hint in hints if hint.partition("\n")[0] in _PENDING_HINTS},
        **{f"VALUE {name}": choices for name, choices in (switches or {}).items()},
    }
    candidates = dict.fromkeys(candidate for hint in hints for candidate in expansions.get(hint, _literal(hint)))
    return [candidate for candidate in candidates if candidate.startswith(word) and candidate != word]


def last_word(text: str) -> str:
    """Return the word being typed at the end of `text`, which a completion replaces. It may be empty."""
    match = _LAST_WORD.search(text)
    return match.group() if match else ""


def _literal(hint: str) -> tuple[str, ...]:
    """Return the keyword `hint`, or nothing if it asks for the value of a parameter that cannot be switched."""
    return () if hint.startswith("VALUE ") else (hint,)


def _suggest_globs(agents: Sequence[str]) -> list[str]:
    """Return a glob such as `miner-*` for each group of agents whose names differ only in a trailing number."""
    stems = Counter(re.sub(r"[0-9]+\Z", "*", name) for name in agents)
    return [quote(stem) for stem, times in stems.items() if times > 1]
