"""Raft's quorum, its comparison of logs for a vote, and its restriction on commits.

Each rule is followed by its words, which every sentence about it uses. `membership.py` joins the quorums of two
configurations.
"""

from itertools import count

LastEntry = tuple[int, int]
"""The term and the index of the last entry in a log."""


# The quorum (§5.2, §5.3)


def quorum_size(voters: int) -> int:
    """Return how many of this many `voters` can elect a leader or commit an entry."""
    return voters // 2 + 1


QUORUM, QUORUMS = "majority", "majorities"


def spare_servers(voters: int) -> int:
    """Return how many of this many `voters` may fail, so that the rest are still a quorum."""
    return voters - quorum_size(voters)


def servers_to_tolerate(failures: int) -> int:
    """Return the size of the smallest cluster that keeps a quorum after this many `failures`."""
    return next(voters for voters in count(1) if spare_servers(voters) >= failures)


# The vote (§5.4.1)


def log_rank(last_entry: LastEntry) -> tuple[int, ...]:
    """Return a key that is greater for a more up-to-date log: the later last term, and then the longer log."""
    term, index = last_entry
    return term, index


LOG_AT_LEAST = "at least as up-to-date as"
LOG_BEHIND = "less up-to-date than"


def describe_lead(last_entry: LastEntry) -> str:
    """Say why a log with this `last_entry` outranks logs of earlier terms. The caller adds those logs."""
    term, _ = last_entry
    return f"Its last entry is from term {term}, so its log is more up to date than"


def is_up_to_date(candidate: LastEntry, voter: LastEntry) -> bool:
    """Return whether the log of a `candidate` allows the `voter` to vote for it."""
    return log_rank(candidate) >= log_rank(voter)


# The commit (§5.4.2)


def counts_replicas(entry_term: int, leader_term: int) -> bool:
    """Return whether a leader commits an entry once a quorum has stored it.

    An entry from an earlier term can still be overwritten then (Figure 8).
    """
    return entry_term == leader_term


COUNTED_ENTRY = "an entry of the current term"
COUNTING_RULE = "A leader counts replicas only for entries from its own term."
COMMITS_EARLIER_TERMS = "commits an entry from an earlier term only together with one from its own term"
NO_OP_RULE = "A new leader appends an empty entry, because only an entry of its own term can commit earlier ones."
