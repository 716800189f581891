"""The course: tours in the order in which people learn. A further scenario joins it by a line."""

from __future__ import annotations

from typing import NamedTuple


class Chapter(NamedTuple):
    """Some experiments of one scenario, in their order. One without steps is watched instead of walked through.
    A chapter goes on with another scenario in the next line, under the same title."""

    title: str
    scenario: str
    lessons: tuple[str, ...]


COURSE = (
    Chapter("Messages and time", "messaging", ("two-generals", "at-least-once", "broker-crash")),
    Chapter("Topology, partitions", "gossip", ("partition", "newcomers")),
    Chapter("Rumours", "gossip", ("last", "cold", "two-truths")),
    Chapter("Failures and scaling", "scaling", ("suspicion", "killed", "startup")),
    Chapter("Auctions", "auction", ("honesty", "winners-crash", "two-managers")),
    Chapter("Votes", "voting", ("quorum", "rules", "paradox", "strategy", "clones", "liquid")),
    Chapter("Elections and Raft", "raft", ("leader", "split", "minority", "figure-8")),
    Chapter("Paxos", "paxos", ("two-phases", "late", "duel", "leader", "unsafe")),
    Chapter("Byzantine faults", "generals", ("four", "three", "by-hand", "seven", "signed")),
    Chapter("Byzantine faults", "pbft", ("crash", "one-liar", "one-too-many")),
    Chapter("Proof of work", "pow", ("fork", "confirmations", "majority")),
    Chapter("Hybrid consensus", "hybrid", ("silent", "majority", "accountable", "committee")),
    Chapter("Finality", "finality", ("cut", "minority")),
)
