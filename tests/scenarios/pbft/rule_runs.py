"""Small runs in which tests measure the rules of PBFT, and the reasons that those runs give."""

from engine.runtime.events import MESSAGE, SOURCE
from engine.tools.explanation.reasons.evidence import RunEvidence
from engine.tools.explanation.reasons.statements import Statement
from scenarios.pbft.commentary.why.hooks import REASONS
from tests.support.guilty_faults import history_of

PARAMS = {"f": 2, "rate": 0.0, "latency_model": "constant", "timeout": 0.8, "checkpoint_interval": 3}
PAY = "at 1s pay c-1 c-2 5"
OWN = 1  # a replica counts its own vote, which is not sent to it


def run_of(*script, **params):
    """Return the history of a run that has executed the commands of time 0."""
    return history_of("pbft", 1, list(script), 0, PARAMS | params)


def text_of(reason, sim, *arguments):
    """Return the different points that the function `reason` gives for the present state of `sim`."""
    points = [point for point in reason(RunEvidence(sim), *arguments) if isinstance(point, (str, Statement))]
    return " ".join(dict.fromkeys([point if isinstance(point, str) else point.text for point in points]))


def about_agent(sim, name):
    """Return the sentences that say what the running agent `name` waits for."""
    return text_of(REASONS.agent, sim, sim.agents[sim.ids[name]])


def about_fault(command):
    """Return the sentences that say how the protocol handles the fault `command`."""
    return text_of(REASONS.no_harm, run_of(f"at 0s {command}").sim)


def sent_by(sim, name, kind):
    """Return the past events of the messages of this `kind` from the agent `name`, oldest first."""
    return [event for event in sim.trace.ring if event[SOURCE] == sim.ids[name] and isinstance(event[MESSAGE], kind)]
