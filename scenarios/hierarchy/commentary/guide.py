"""The guide to the hierarchy scenario."""

from collections.abc import Iterator
from functools import partial

from engine.base.viewdata.chart_guides import DELEGATION_TREE, SEQUENCE_DIAGRAM
from engine.base.viewdata.guide import FaultToTry, Guide
from engine.declarations.stories import LeadIn, StoryStep
from scenarios.common.agent_names import nth_name
from scenarios.hierarchy.checks.theory import job_time
from scenarios.hierarchy.commentary.stories import LeadReplaced, has_first_results
from scenarios.hierarchy.protocol.layout import Layout
from scenarios.hierarchy.queries.run import HierarchyRun

FIRST_LEAD = 1  # agent id
LEAD_IN_JOBS = 2  # the durations of a job for which `N` waits for the team to be at work


def faults_to_try(sim: HierarchyRun) -> Iterator[FaultToTry]:
    """Yield the faults to try in this run."""
    layout, present = Layout(sim.params.span, sim.params.depth), set(sim.present())
    team = [FIRST_LEAD, *layout.members(FIRST_LEAD)[:2]]  # the lead and its two successors
    if len(team) == 3 and present.issuperset(team):
        lead, successor, next_successor = map(sim.name_of, team)
        is_ready = partial(has_first_results, agent=FIRST_LEAD)
        lead_in = LeadIn(is_ready, LEAD_IN_JOBS * job_time(sim.params), f"work in the team of {lead}")
        yield StoryStep(
            title="Crash a lead",
            command=f"crash {lead}",
            effect=f"{successor} takes over as the lead of its team.",
            causes=f"{successor} took-over",
            story=LeadReplaced,
            lead_in=lead_in if sim.scenario.is_endless else None,
            then=FaultToTry(
                title="Crash its successor",
                command="crash acting-lead",
                effect=f"{next_successor} is next in line, and takes over as the lead.",
                causes=f"{next_successor} took-over",
            ),
        )
    if layout.span > 1 and (worker := nth_name(sim, "worker", 8)):
        superior = sim.names[layout.home(sim.ids[worker])]
        yield FaultToTry(
            title="Crash a worker",
            command=f"crash {worker}",
            effect=f"{superior} detects the crash, and gives any tasks of {worker} to its siblings.",
            causes=f"{superior} member-lost about {worker}",
        )
    if faulty := nth_name(sim, "worker", 5):
        yield FaultToTry(
            title="Return wrong results",
            command=f"byzantine {faulty} wrong-results",
            effect="The job's result is wrong, which violates `correct-result`.",
            causes="correct-result broken",
        )


GUIDE = Guide(
    summary=(
        "The root prepares a job alone, which is its serial part, and splits the rest into tasks. "
        "Each lead divides its tasks among "
        "its team, by the number of workers below each member, and sends the orders one after another. A member "
        "returns one combined result when its order is complete, and reports its progress at every heartbeat."
    ),
    main_view=(
        "The delegation tree shows who reports to whom, and how far each order is. A sequence diagram appears "
        "below it if there is room."
    ),
    symbols={
        "⇄ ♛ ✓": "in the sequence diagram: a member is lost, a member replaces its lead, a job is done",
    },
    charts=(DELEGATION_TREE, SEQUENCE_DIAGRAM),
    faults_for=faults_to_try,
)
