"""The type of a run of `voting`, and the chair's poll as an outside observer sees it."""

from engine.declarations.decorators import one_of
from engine.simulation import Simulation
from engine.views.memoize import memoize
from scenarios.voting.protocol.choice.tally import PollVotes
from scenarios.voting.protocol.params import VotingParams
from scenarios.voting.protocol.roles import CHAIR, Chair, Voter

type VotingRun = Simulation[VotingParams]


def chair_of(sim: VotingRun) -> Chair:
    """Return the chair of a run."""
    return one_of(Chair, sim, CHAIR)


def tally_key(sim: VotingRun) -> object:
    """Return a cache key that changes whenever the tally does."""
    poll = chair_of(sim).poll
    return sim.restores, poll.proposal, len(poll.box), poll.counted


@memoize(tally_key)
def current_tally(sim: VotingRun) -> PollVotes:
    """Return the final tally of a closed poll, or the tally of the ballots received so far."""
    poll = chair_of(sim).poll
    return poll.counted or poll.tally(poll.box)


@memoize(tally_key)
def sincere_tally(sim: VotingRun) -> PollVotes:
    """Return the current tally with every ballot replaced by the voter's true preference."""
    return current_tally(sim).with_rankings(
        {agent.id: agent.sincere for agent in sim.agents if isinstance(agent, Voter)}
    )
