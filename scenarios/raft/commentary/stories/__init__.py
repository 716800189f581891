"""Raft's responses to faults and repairs."""

from __future__ import annotations

from engine.declarations.stories import Effect, Stories, StoryStop
from engine.runtime.stories.change import Change
from scenarios.raft.commentary.stories.elections import Election, LeaderCutOff, LeaderStops
from scenarios.raft.commentary.stories.followers import FollowerLoss, Rejoin
from scenarios.raft.commentary.stories.outages import NoMajority, SlowNetwork
from scenarios.raft.commentary.stories.subject import GUARANTEE
from scenarios.raft.queries.run import RaftRun


def _duplicates(sim: RaftRun, change: Change) -> StoryStop:
    brief = "A duplicate changes nothing: a follower skips the entries that it has."
    return StoryStop(f"{brief} A vote or an ack counts once for each server.", brief)


STORIES = Stories(
    responses=(NoMajority, SlowNetwork, LeaderCutOff, LeaderStops, Election, Rejoin, FollowerLoss),
    rules={Effect.DUPLICATES: _duplicates},
    guarantee=f"{GUARANTEE}.",
)
