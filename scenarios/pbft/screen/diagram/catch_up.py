"""How a replica that is behind asks for what it missed, and the logs of all replicas."""

from engine.base.viewdata.main_view.phase_diagram import LaneState, LogEntry, PhaseColumn
from engine.runtime.events import TARGET
from engine.views.parts.replicated import LABEL_DIGITS, execution_at
from engine.views.phases.traffic import Traffic, arrows
from scenarios.pbft.commentary.stories.repair import CatchUp
from scenarios.pbft.protocol import messages as m
from scenarios.pbft.protocol.replica import Replica
from scenarios.pbft.queries import cluster
from scenarios.pbft.queries.run import PbftRun
from scenarios.pbft.screen.diagram.normal_case import own

MAX_MISSED_ENTRIES = 12


def phases(sim: PbftRun, traffic: Traffic, story: CatchUp) -> tuple[PhaseColumn, ...]:
    """Return the columns of the `story`."""
    asked = [one for one in own(traffic.of(m.Status)) if one.source == story.replica]
    copies = [*traffic.of(m.Committed, lambda message: message.seq <= story.goal), *traffic.of(m.State)]
    copies = [one for one in own(copies) if one.event[TARGET] == story.replica]
    enough = sim.params.quorums.report
    return (
        PhaseColumn(("STATUS",), arrows=arrows(asked)),
        PhaseColumn(
            ("COPIES",),
            "accent",
            (f"needs {enough} matching", f"needs {enough}"),
            tuple([one for one in range(sim.params.replicas) if one != story.replica]),
            arrows(copies),
        ),
        PhaseColumn(
            ("LOG",),
            "good",
            ("each seq with the hash of its block", "seq and hash"),
            states=tuple([LaneState(one.id, log=_log(one, story)) for one in cluster.replicas(sim)]),
            has_logs=True,
        ),
    )


def _log(replica: Replica, story: CatchUp) -> tuple[LogEntry, ...]:
    """Return the last entry from before the absence, and the latest of those that were missed."""
    missed = range(story.had + 1, story.goal + 1)[-MAX_MISSED_ENTRIES:]
    entries = []
    for seq in (story.had, *missed) if story.had else missed:
        execution = execution_at(replica, seq)
        name = execution.block.name[:LABEL_DIGITS] if execution else ""
        if seq > replica.last_executed:
            entries.append(LogEntry(seq, state="missing"))
        elif replica.id == story.replica and seq > story.had and not (execution and execution.by_votes):
            entries.append(LogEntry(seq, name, "copied"))
        else:
            entries.append(LogEntry(seq, name))
    return tuple(entries)
