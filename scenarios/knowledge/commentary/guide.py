"""The guide to the knowledge scenario."""

from collections.abc import Iterator

from engine.base.viewdata.chart_guides import SEQUENCE_DIAGRAM
from engine.base.viewdata.guide import FaultToTry, Guide
from engine.declarations.stories import LeadIn, StoryStep
from scenarios.common.agent_names import names_of
from scenarios.knowledge.commentary.stories import Absence, is_graph_shared
from scenarios.knowledge.queries.run import KnowledgeRun

LEAD_IN_TIMEOUT_S = 30


def faults_to_try(sim: KnowledgeRun) -> Iterator[FaultToTry]:
    """Yield the faults to try in this run."""
    peers = names_of(sim, "peer")
    if "a3" in peers and sim.params.dataset == "workshop":  # the data set assigns the skills by name
        yield StoryStep(
            title="Crash a provider",
            command="crash a3",
            effect="A task that needs the skills of a3 loses its provider. What depends on that task fails too.",
            causes="a3 crashed and matched < 2",
            story=Absence,
            lead_in=LeadIn(is_graph_shared, LEAD_IN_TIMEOUT_S, "a graph that all agents share"),
        )
    if len(peers) > 1:
        yield FaultToTry(
            title="Isolate an agent",
            command=f"partition {peers[1]} | *",
            effect=f"{peers[1]} and the others learn different facts, so their agreement falls.",
            stops="agreement = 100%",
        )
        yield FaultToTry(
            title="Withhold statements",
            command=f"byzantine {','.join(peers[:3])} withhold",
            effect="Their new statements reach no one, so the graphs no longer agree.",
            stops="agreement = 100%",
        )


GUIDE = Guide(
    summary=(
        "Agents share facts such as `a2 can weld`: a subject, a relation and an object, with a source and a "
        "confidence. Gossip replicates the stated facts, and each agent infers the rest itself. A task that needs "
        "`join` finds `a2`, because another agent knows that `weld subclass join`."
    ),
    main_view=(
        "The main view shows the tasks with their providers, the newest inference, and any contradiction. An inferred "
        "edge is dotted, and runs below the path of facts that it follows from. Press {stage}, {zoom} and {face} for "
        "the graph of all facts, as paths from left to right. A wide pane shows that graph at once.\n\n"
        "Select a fact with the arrow keys, and press {why} for its proof tree. With an agent "
        "selected, {why} proves that agent's newest inference. An inference has the lowest confidence of the "
        "stated facts in its proof. For a fact that was asserted during the run, {why} traces that event. The "
        "proof of a fact from the dataset names only its source."
    ),
    symbols={
        "─▶ ◀─": "a stated fact, from its subject to its object",
        "┄▶ ┄▲": "an inference",
        "━▶": "in the graph of all facts: a dependency along which a failure spreads",
        "★": "in the graph of all facts: a new inference",
        "✗": "a fact that has lost a contradiction, or a task that has no provider or depends on what has failed",
        "✕": "an agent that has stopped",
        "✓": "a task with its providers",
        "≠": "in the sequence diagram: a statement is overruled",
    },
    charts=(SEQUENCE_DIAGRAM,),
    faults_for=faults_to_try,
)
