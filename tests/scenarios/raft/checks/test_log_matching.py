"""The record of log entries finds the same contradictions as a lookup of every entry."""

import random

import pytest

from engine.protocols.log import Entry, Log
from scenarios.raft.checks import log_matching
from scenarios.raft.checks.log_matching import CHECKED_ENTRIES, SeenEntries

WINDOW = 8  # replaces CHECKED_ENTRIES, so that short logs outgrow it


def log_of(*entries: tuple[int, str]) -> Log:
    log = Log()
    log.append(*[Entry(*entry) for entry in entries])
    return log


def test_logs_may_diverge_in_different_terms() -> None:
    seen = SeenEntries()
    assert seen.add(log_of((1, "a"), (1, "b"), (1, "c")), 0) is None
    assert seen.add(log_of((1, "a"), (2, "x")), 0) is None
    assert seen.add(log_of((1, "a"), (2, "x"), (2, "y"), (2, "z")), 1) is None
    assert seen.add(log_of((1, "a"), (1, "b")), 1) is None


def test_a_different_entry_with_the_same_index_and_term_is_a_contradiction() -> None:
    seen = SeenEntries()
    seen.add(log_of((1, "a"), (1, "b")), 0)
    assert seen.add(log_of((1, "a"), (1, "x")), 0) == 2


def test_the_same_entry_after_a_different_term_is_a_contradiction() -> None:
    seen = SeenEntries()
    seen.add(log_of((1, "a"), (3, "b")), 0)
    assert seen.add(log_of((2, "x"), (3, "b")), 1) == 2


def test_the_record_of_a_long_log_is_bounded() -> None:
    seen, log = SeenEntries(), Log()
    for index in range(4 * CHECKED_ENTRIES - 1):
        log.append(Entry(1, index))
        assert seen.add(log, index) is None
    assert CHECKED_ENTRIES <= len(seen.longest) + len(seen.by_index_and_term) < 2 * CHECKED_ENTRIES


def look_up_each(record: dict[tuple[int, int], tuple[int, Entry]], log: Log, after: int) -> int | None:
    """Do the same as `SeenEntries.add` without its shortcut."""
    for index in range(after + 1, log.last + 1):
        found = log.term_at(index - 1), log[index]
        if record.setdefault((index, log[index].term), found) != found:
            return index
        if index % WINDOW == 0:
            for key in [key for key in record if key[0] <= index - WINDOW]:
                del record[key]
    return None


def test_random_logs_give_the_same_results_as_a_lookup_of_every_entry(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(log_matching, "CHECKED_ENTRIES", WINDOW)
    contradictions = 0
    for seed in range(100):
        rng = random.Random(seed)
        seen, logs = SeenEntries(), [Log(), Log(), Log()]
        record: dict[tuple[int, int], tuple[int, Entry]] = {}
        for term in range(1, 40):
            log, other = rng.sample(logs, 2)
            if rng.random() < 0.5:
                end = rng.randint(other.start, other.last)
                log.reset(other.start, other.start_term)
                log.append(*other.entries_from(other.start + 1, end - other.start))
            else:
                entry_term = term if rng.random() < 0.8 else max(1, log.term_at(log.last))
                log.append(*[Entry(entry_term, rng.random()) for _ in range(rng.randint(1, 6))])
            log.compact(log.last - rng.randint(0, 40))
            after = rng.randint(log.start, log.last)
            expected = look_up_each(record, log, after)
            assert seen.add(log, after) == expected, seed
            if expected:
                contradictions += 1
                break
    assert 10 < contradictions < 90
