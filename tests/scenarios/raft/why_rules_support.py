"""The small runs in which tests measure the rules of Raft. s1 is the first candidate, and clients send on command."""

from engine.base.duration import MILLISECOND
from engine.runtime.events import MESSAGE, SOURCE
from engine.tools.explanation.reasons.evidence import RunEvidence
from scenarios.raft.commentary.why.hooks import REASONS
from scenarios.raft.protocol import messages
from tests.support.guilty_faults import history_of
from tests.support.moments import run_until
from tests.support.stated_rules import arrivals, past_harm, text_of

PARAMS = {
    "clients": 1,
    "rate": 0.0,
    "latency": 0.002,
    "latency_model": "constant",
    "election_timeout": "400ms-600ms",
    "heartbeat": 0.02,
}
HEARTBEAT = 20 * MILLISECOND  # a leader checks its deadlines at each heartbeat
OWN = 1  # a server counts its own vote and its own copy
S1, S2, S3, S4, S5, CLIENT = range(6)


def run_of(*script, **params):
    return history_of("raft", 1, ["at 0.1s campaign s1", *script], 0, PARAMS | params)


def copies_at_commit(run, index):
    """Advance `run` until s1 commits the entry `index`, and return the servers that s1 knows to have that entry."""
    sim = run_until(run, lambda sim: sim.agents[S1].commit_index >= index)
    replies = arrivals(sim, messages.Appended, S1)
    return {S1, *[event[SOURCE] for event in replies if event[MESSAGE].success and event[MESSAGE].index >= index]}


def about_agent(sim, agent):
    """Return the sentences about what `agent` waits for."""
    return text_of(REASONS.agent(RunEvidence(sim), sim.agents[agent]))


def about_faults(sim):
    """Return the sentences about the rules that the active faults meet or break."""
    return text_of(REASONS.no_harm(RunEvidence(sim)))


def about_harm(sim, measure):
    """Return the sentences that explain an effect on `measure` in the run so far."""
    return " ".join(past_harm(sim, measure, 0))
