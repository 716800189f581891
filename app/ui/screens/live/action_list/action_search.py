"""Searches the list of actions. No result acts on other agents than the search names, or drops one of its values."""

import re
from collections.abc import Callable, Sequence
from functools import cached_property, partial

from app.runs.live.search.query import Query, named_agent
from app.runs.live.search.query_reader import NUMBER_WORDS, QueryReader
from app.ui.bindings.actions import BY_ID
from app.ui.bindings.entries import (
    ActionEntry,
    has_same_words,
    has_search_words,
    has_whole_word,
    is_meaningful,
    search,
    unmatched_words,
)
from app.ui.screens.live.action_list.history_entries import HistoryEntries
from app.ui.screens.live.action_list.message_entries import MessageEntries
from app.ui.screens.live.action_list.scenario_entries import ScenarioEntries
from app.ui.screens.live.action_wording import AGENT_FAULTS
from engine.base.commands.selection import example_names_hint
from engine.base.commands.values import quote
from engine.base.errors import abbreviate
from engine.declarations.params import NetworkParams

IMPOSSIBLE = "Not possible"
MAX_CANDIDATES = 20
_ASSIGNMENT = re.compile(r"\s*(\w+)\s*=")
_NUMBER = "|".join(["[0-9]+", *[word for word in NUMBER_WORDS if word not in ("both", "half")]])
_COUNT = re.compile(
    r"(?:(?P<verb>set|change|use|run|with)\s+(?:with\s+|the\s+)?)?"
    rf"(?:(?P<name>[a-z]\w*)(?:\s*=\s*|(?:\s+to|:)?\s+)(?P<count>{_NUMBER})"
    rf"|(?P<count_first>{_NUMBER})\s+(?P<name_last>[a-z]\w*))"
)
_NAME_PART = re.compile(r"[^\W\d][\w-]*")
_WHAT_IF = re.compile(r"\s*what(?:\s+happens)?[\s-]*if\b\s*", re.IGNORECASE)
_PHRASES = {
    r"stop": "pause resume",  # and not a stop of a story
    r"stop (?:waiting|(?:the|this) story)": "leave the story",
    r"(?:one )?(?:step|stop) (?:at a time|by step)|(?:don't|do not|no|stop) auto[\w -]*": "pause at each stop",
    r"(?:go|jump|skip)(?: back)? to (?:(?:a|any) (?:stop|step)|(?:stop|step) [1-6])": "overview of the story",
    r"why( (did|does|is|was) (that|this|it)( happen\w*)?)?": "explain",
    r"what(?: is|'s) an? [\w -]+|what does [\w -]+ mean": "help",
    r"(?:the )?same faults? with (.*[0-9].*)": r"\1",
    r"(?:the )?same faults? with .*": "vary",
    r"what does (\S+) (?:know|think|have)": r"inspect \1",
}
"""The searches that stand for whole phrases, whose single words would find another action."""


class ActionSearch:
    """Finds the entries for what the user types.

    `entries_for` builds all entries for a search, and `typed` the one that runs the search as a command. `histories`
    has those of the items, `messages` those of the message types, and `scenarios` those of other scenarios. `refuse`
    tells the user why something was not done, and `select` selects an agent. After a fault, `repeat_faults` starts a
    run with the same faults, given a parameter and its value.
    """

    def __init__(
        self,
        reader: QueryReader,
        entries_for: Callable[[Query], Sequence[ActionEntry]],
        typed: Callable[[Query], ActionEntry | None],
        histories: HistoryEntries,
        messages: MessageEntries,
        scenarios: ScenarioEntries,
        *,
        repeat_faults: Callable[[str, str], None] | None,
        refuse: Callable[[str], None],
        select: Callable[[int], None],
    ) -> None:
        self._reader = reader
        self._entries_for = entries_for
        self._typed = typed
        self._histories = histories
        self._messages = messages
        self._scenarios = scenarios
        self._repeat_faults = repeat_faults
        self._refuse = refuse
        self._select = select
        self.entries = entries_for(Query())
        """All entries, as they are without a search."""

    @cached_property
    def example(self) -> str:
        """A search that works in this run. A run may refuse faults, or have no agent that is up."""
        sim = self._reader.sim
        agents = [self._reader.selected, *sim.present()]
        if (agent := next(filter(sim.is_up, agents), None)) is not None:
            text = f"crash {quote(sim.names[agent])} for 5s"
            if any(entry.has_effect and not entry.ignores for entry in self.find(text)[:1]):
                return text
        return "help"

    def find(self, text: str) -> list[ActionEntry]:
        """Return the entries for the search `text`, the best first. Each `ignores` the words that it does not match.

        If the entries that match cannot use an agent or a value of the search, the only entry says so. A question that
        starts with "what if" finds what the rest of it asks for, and then the comparison with a variation.
        """
        question = _WHAT_IF.match(text)
        if question is None:
            return self._with_same_faults(self._with_scenarios(self._find_completed(_in_usual_words(text)), text))
        change = text[question.end() :].rstrip("? ")
        found = self._with_same_faults(self._find_completed(change)) if has_search_words(change) else []
        vary = [entry for entry in self.entries if entry.action == BY_ID["same"]]
        return [*[entry for entry in found if entry.action != BY_ID["same"]], *vary]

    def _with_same_faults(self, found: list[ActionEntry]) -> list[ActionEntry]:
        """Return `found`. If its best entry sets a parameter, first offer the faults of this run with that value."""
        if self._repeat_faults is None or not _uses_all_words(found) or found[0].setting is None:
            return found
        name, value = found[0].setting
        run = partial(self._repeat_faults, name, value)
        return [ActionEntry(f"Same faults with {name}={value}", "New run that compares the costs", "", run), *found]

    def _with_scenarios(self, found: list[ActionEntry], text: str) -> list[ActionEntry]:
        """Return `found` after the scenario that `text` names. A part of a name counts if no other entry can use it."""
        is_answered = _uses_all_words(found) and found[0].action != BY_ID["menu"]
        named = self._scenarios.find(text) or ([] if is_answered else self._scenarios.complete(text))
        if not named:
            return found
        named = [entry._replace(is_candidate=len(named) > 1) for entry in named]
        return self._with_title_first([*named, *[entry for entry in found if not entry.ignores]], text)

    def _find_completed(self, text: str) -> list[ActionEntry]:
        """Return the entries for `text`, in which a word may be the start of a name, as in "crash coord"."""
        found = self._find(text)
        for part in _NAME_PART.finditer(text):
            before, after = text[: part.start()], text[part.end() :]
            if not is_meaningful(part[0]) or (found and self._has_use_for(found[0], part[0], before)):
                continue
            texts = self._reader.completions(before, part[0], after)
            if texts and _uses_all_words(completed := self._find(texts[0])):
                if len(texts) == 1:
                    return completed
                if completed[0].title != IMPOSSIBLE:
                    return [self._candidate(one) for one in texts[:MAX_CANDIDATES]]
        return _without_tutorial_for_fault(found, text)

    def _has_use_for(self, entry: ActionEntry, word: str, before: str) -> bool:
        """Return whether `entry` takes `word` for something else than a part of a name. A verb may come `before` it."""
        is_whole_word = has_whole_word(entry, word)
        if is_whole_word or entry.ignores or has_search_words(before):
            return is_whole_word
        names = [name for name in self._reader.sim.names if name.casefold().startswith(word.casefold())]
        return bool(before) or set(names).isdisjoint(entry.title.split())

    def _candidate(self, text: str) -> ActionEntry:
        """Return an entry that stands for the search `text`. A search for each candidate would delay the next key."""

        def run() -> object:
            found = self._find(text)
            return found[0].run() if _uses_all_words(found) else self._refuse(f"No action matches “{text}”.")

        return ActionEntry(text, "", "", run, is_candidate=True)

    def _find(self, text: str) -> list[ActionEntry]:
        """Return the entries for `text`: the command, title or item that it spells, and then the other matches."""
        wish = self._as_assignment(text)
        query = self._reader.read(wish)
        matches = self._matches(query, wish)
        found = [entry._replace(ignores=unmatched_words(entry, query.text)) for entry in _usable(matches, query)]
        if assignment := _ASSIGNMENT.match(wish):  # so that "agents=5" does not crash five agents
            found.sort(key=lambda entry: entry.parameter != assignment[1].lower())
        if typed := self._typed(query):
            same = [entry for entry in found if entry.command == typed.command]
            first = same[0]._replace(ignores=()) if same else typed
            found = [first, *[entry for entry in found if entry not in same]]
        if (agent := named_agent(query, self._reader.sim)) is not None:
            found = [entry._replace(run=partial(self._select_and_run, agent, entry.run)) for entry in found]
        found = self._with_short_title(found, text)
        if message_types := self._messages.find(text):
            found = sorted([*found, *message_types], key=lambda entry: bool(entry.ignores))
        if not typed:
            found = self._with_title_first([*self._history_entries(text), *found], text)
        return [self._refusal(query, matches[0])] if matches and not found else found

    def _with_title_first(self, found: list[ActionEntry], text: str) -> list[ActionEntry]:
        """Return `found` after the entry whose title is `text`, even if words of that title stand for agents or values.

        If that entry has no effect, a best match that only adds words to its title stays first, as Restart 2 agents.
        So does a story with another title.
        """
        titled = next((entry for entry in (*found, *self.entries) if has_same_words(entry.title, text)), None)
        if titled is None or any(best.is_story and titled.title not in best.title for best in found[:1]):
            return found
        if not titled.has_effect and any(best.title.startswith(f"{titled.title} ") for best in found[:1]):
            return found
        return [titled._replace(ignores=()), *[entry for entry in found if entry.title != titled.title]]

    def _with_short_title(self, found: list[ActionEntry], text: str) -> list[ActionEntry]:
        """Return `found` with the entry whose short title is `text`, before those that cannot use all of its words."""
        titled = [entry for entry in self.entries if entry.short_title and has_same_words(entry.short_title, text)]
        if not titled or any(entry.title == titled[0].title and not entry.ignores for entry in found):
            return found
        others = [entry for entry in found if entry.title != titled[0].title]
        return sorted([*others, titled[0]], key=lambda entry: bool(entry.ignores))

    def _history_entries(self, text: str) -> list[ActionEntry]:
        """Return the histories of the items that `text` names, or the entry that says that there is no such item."""
        if self._reader.agent_called(text.strip()) is not None:
            return []
        if self._histories.is_missing(text):
            return [self._impossible(f"The trace has no “{abbreviate(text.strip())}”")]
        return self._histories.find(text)

    def _as_assignment(self, text: str) -> str:
        """Return "miners=5" for "5 miners" or "set miners to 5", if `miners` is a parameter.

        Any other count of agents becomes "5 nodes", which asks for no fault. Other searches stay as they are.
        """
        match = _COUNT.fullmatch(text.strip().lower())
        if match is None:
            return text
        name, count = match["name"] or match["name_last"], match["count"] or match["count_first"]
        noun = self._reader.noun(name)
        counts_agents = noun is not None and noun.is_plural
        can_change_during_run = name in NetworkParams.__struct_fields__
        if counts_agents or (match["verb"] and not can_change_during_run):
            assignment = f"{name}={NUMBER_WORDS.get(count, count)}"
            if any(entry.parameter == name for entry in self._entries_for(self._reader.read(assignment))):
                return assignment
        return f"{count} {name}" if counts_agents else text

    def _matches(self, query: Query, text: str) -> list[ActionEntry]:
        """Return the entries that match the words of `query`, whether or not they can use the rest."""
        entries = self._entries_for(query)
        if has_search_words(query.wish):
            entries = search(entries, query.wish) if query.labels else entries  # the agents alone do not match
        elif query.agents and not query.is_group:  # only agents: begin with an entry that changes nothing
            if len(query.agents) > 1:  # Inspect takes one agent, so let the other entries ask first
                entries = self._entries_for(query._replace(needs_confirmation=True))
            about = [entry for entry in entries if entry.group and query.agents[0].strip('"') in entry.title]
            about.sort(key=lambda entry: entry.action != BY_ID["inspect"])
            return [*about, *[entry for entry in search(entries, query.text) if entry not in about]]
        elif query.agents:  # as in "40 agents", which asks for no fault
            entries = self._entries_for(query._replace(labels=(), who=(), whom=()))
        return search(entries, f"{query.text} {query.how_many}" if query.text else text)

    def _refusal(self, query: Query, best: ActionEntry) -> ActionEntry:
        """Return the entry that says why `best`, which matches the words of `query`, is not offered."""
        sim = self._reader.sim
        if query.unknown:
            names = {sim.names[agent]: agent for agent in sim.present()}
            reason = f"No agent matches “{abbreviate(query.unknown[0])}”{example_names_hint(names)}"
        elif query.has_two_sides and set(query.names) & set(best.ignores):
            reason = f"“{best.title}” takes neither a range of agents nor two sides"
        elif query.duration and query.time is not None:
            reason = "An action can have a start time or a duration, but not both"
        elif best.why_ignored:
            reason = best.why_ignored
        else:
            reason = f"“{best.title}” cannot use “{abbreviate(' '.join(best.ignores))}”"
        return self._impossible(reason)

    def _impossible(self, reason: str) -> ActionEntry:
        return ActionEntry(IMPOSSIBLE, reason, "", partial(self._refuse, f"{reason}."), has_effect=False)

    def _select_and_run(self, agent: int, run: Callable[[], object]) -> object:
        self._select(agent)
        return run()


def _uses_all_words(found: Sequence[ActionEntry]) -> bool:
    """Return whether the search has `found` an entry that uses all of its words."""
    return bool(found) and not found[0].ignores


def _without_tutorial_for_fault(found: list[ActionEntry], text: str) -> list[ActionEntry]:
    """Return `found`, but do not let a tutorial stand in for a fault whose agent does not exist."""
    verb, _, rest = text.strip().partition(" ")
    tutorial = found[0].short_title if _uses_all_words(found) else ""
    if tutorial and rest and verb.casefold() in AGENT_FAULTS and not has_same_words(tutorial, text):
        return [entry._replace(ignores=(rest,)) for entry in found]
    return found


def _usable(entries: Sequence[ActionEntry], query: Query) -> list[ActionEntry]:
    """Return the entries that use all parts of `query`. What looks like a name may be a word of one, as `p95` is."""
    return [
        entry for entry in entries if all(part in query.unknown and _is_word_of(entry, part) for part in entry.ignores)
    ]


def _is_word_of(entry: ActionEntry, word: str) -> bool:
    return re.search(rf"(?<![\w-]){re.escape(word)}(?![\w-])", f"{entry.title} {entry.help}", re.IGNORECASE) is not None


def _in_usual_words(text: str) -> str:
    """Return the search that `text` stands for, if it is one of the `_PHRASES`."""
    for phrase, search_text in _PHRASES.items():
        if match := re.fullmatch(phrase, text.strip("?!. "), re.IGNORECASE):
            return match.expand(search_text)
    return text
