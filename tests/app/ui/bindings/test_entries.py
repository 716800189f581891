"""How a search ranks the entries of the list of actions."""

import pytest

from app.ui.bindings.entries import ActionEntry, search


def entry(title, help="", group="Controls", keywords="", **options):
    return ActionEntry(title, help, group, lambda: None, keywords=keywords, **options)


ENTRIES = [
    entry("Double spend", "Pay a merchant twice", "Proof of work"),
    entry("Faster", "Double the speed of the run", keywords="speed"),
    entry("Slowest", group=""),
    entry("Crash r0", keywords="kill agent"),
    entry("Crash several agents", group="", keywords="number"),
    entry("Schedule a fault", group="", keywords="crash"),
    entry("Loss", "Drop a share of the messages", "", "lose drop slow"),
    entry("Rumour"),
    entry("Policy"),
    entry("Equivocator", group=""),
    entry("Restart", group="", has_effect=False),
    entry("Reset sizes", group=""),
    entry("Reset", group="", keywords="restart"),
]


def titles(query, entries=ENTRIES):
    return [one.title for one in search(entries, query)]


@pytest.mark.parametrize(
    ("query", "expected"),
    [
        ("speed", ["Faster"]),
        ("double spend", ["Double spend"]),
        ("slow", ["Loss", "Slowest"]),  # a whole word, even as a keyword, before the start of a title
        ("dou", ["Double spend", "Faster"]),  # the title before the help
        ("proof of work", ["Double spend"]),  # a heading
        ("merchant", ["Double spend"]),  # a description
        ("merchant zebra", []),  # the description alone is not enough for a part of the words
        ("I want to lose 20% of the messages", ["Loss"]),
        ("dropped", ["Loss"]),
        ("RUMORS", ["Rumour"]),
        ("policies", ["Policy"]),
        ("equivocation", ["Equivocator"]),
        ("crash", ["Crash r0", "Crash several agents", "Schedule a fault"]),
        ("crash 30%", ["Crash several agents"]),
        ("restart", ["Reset", "Restart"]),
        ("reset", ["Reset", "Reset sizes"]),
        ("[/", []),
    ],
)
def test_a_search_lists_the_best_match_first(query, expected):
    assert titles(query) == expected


def test_of_equal_matches_the_listed_entry_comes_first():
    assert titles("heal", [entry("Heal all", group=""), entry("Heal now")]) == ["Heal now", "Heal all"]


def test_a_whole_word_ranks_above_its_stem():
    assert titles("messages", [entry("Show message"), entry("Show messages")]) == ["Show messages", "Show message"]
