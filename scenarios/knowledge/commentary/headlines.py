"""The status line of the knowledge scenario: the spread of statements, or the tasks that fail with an agent."""

from collections.abc import Iterator

from engine.base.plural import abbreviate_list, plural
from engine.base.viewdata.panes import Headline
from engine.declarations.obstacles import Obstacle, Reach
from scenarios.knowledge.queries.cluster import casualties, frozen_agents, groups, latest_versions, stopped_agents
from scenarios.knowledge.queries.run import KnowledgeRun

PROGRESS_RANK = 15  # below the headlines about recent key events and partitions


def headlines(sim: KnowledgeRun) -> Iterator[Headline]:
    """Yield the status line: how far the latest statements have spread."""
    if all_groups := groups(sim):
        running = sum([len(group.members) for group in all_groups])
        latest = latest_versions(sim)
        current = sum([len(members) for peer, members in all_groups if peer.replica.versions == latest])
        noun = "live agent" if running < len(sim.present()) else "agent"
        brief = f"{current} of {plural(running, noun)} up to date"
        reason = _why_behind(sim) if current < running else ""
        yield Headline((f"{reason}: {brief}", brief) if reason else (brief,), "accent", PROGRESS_RANK)


def _why_behind(sim: KnowledgeRun) -> str:
    """Name the partition or the frozen agents that keep statements from spreading; empty if there are none."""
    if sim.network.cuts:
        return "statements cannot cross the partition"
    if frozen := frozen_agents(sim):
        return f"gossip does not reach frozen {abbreviate_list(frozen)}"
    return ""


def obstacles(sim: KnowledgeRun) -> Iterator[Obstacle]:
    """Yield an obstacle if the graph says that anything fails with the agents that have stopped."""

    def texts() -> tuple[str, ...]:
        stopped, failing = abbreviate_list(stopped_agents(sim)), casualties(sim)
        brief = f"{plural(len(failing), 'dependent')} {'fails' if len(failing) == 1 else 'fail'}"
        return f"Failing without {stopped}: {abbreviate_list(failing)}", f"{brief} without {stopped}", brief

    if casualties(sim):
        yield Obstacle(Reach.SOME, texts)
