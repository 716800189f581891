"""The views of the voting scenario: the tally, the agent rows and the status line."""

from collections.abc import Iterator

from msgspec.structs import replace

from engine.base.plural import plural
from engine.base.viewdata.countdown_text import format_remaining
from engine.base.viewdata.main_view import StageView, Words
from engine.base.viewdata.panes import AgentRow, Headline
from engine.declarations.agent import Agent
from engine.declarations.stories import obstacle_of
from engine.views.headline import NEWS
from engine.views.messages.traffic import spacetime
from engine.views.parts.countdowns import timer_countdown
from engine.views.rows import row_of
from engine.views.stopped import stopped_label
from scenarios.voting.protocol.choice.profiles import format_ranking
from scenarios.voting.protocol.roles import CHAIR, Voter
from scenarios.voting.queries import VotingRun, chair_of, current_tally
from scenarios.voting.screen import tally_views

MAIN_VIEW_HEIGHT = 10
OPEN_RANK = 15  # this headline ranks below those about recent events and partitions
CLOSED_RANK = NEWS + 1  # this one ranks above them
MAX_LIFELINES = 32  # agents in the sequence diagram


def main_view(sim: VotingRun) -> StageView:
    """Return the main view: the result under three rules. Zoomed, it has all rules, the rankings and the messages."""
    poll = chair_of(sim).poll
    tally = current_tally(sim)
    statuses = {
        voter: tally_views.DOWN if sim.lifecycle.is_down(voter) else tally_views.NO_BALLOT for voter in poll.roll
    }
    statuses |= dict.fromkeys(poll.box, tally_views.LOST_DELEGATION)
    title = f"Poll {poll.proposal.poll}: {_poll_status(sim)}"
    if (pause := timer_countdown(chair_of(sim), "next poll")) and pause.remaining and sim.is_up(CHAIR):
        title += f"; next in {format_remaining(pause.remaining)}"
    election = tally_views.election_view(title, tally, poll.quorum, statuses, is_final=bool(poll.winner))
    rankings = (tally_views.ranking_bars(tally),) if election.support else ()
    return StageView(
        "The same ballots under different rules",
        (tally_views.brief_view(election, tally.rule),),
        height=MAIN_VIEW_HEIGHT,
        zoomed_parts=(election, *rankings, spacetime(sim, sim.present()[:MAX_LIFELINES])),
        warning=_down_warning(sim),
    )


def _down_warning(sim: VotingRun) -> tuple[str, ...]:
    """Return a warning if voters are down, or else (). The ballots that they have cast still count, and hide that."""
    poll = chair_of(sim).poll
    down = [voter for voter in poll.roll if sim.lifecycle.is_down(voter)]
    brief = f"{len(down):,} of {plural(len(poll.roll), 'voter')} down"
    if any(voter in poll.box for voter in down):
        return f"{brief}; ballots already cast count", brief
    return (brief,) if down else ()


def _poll_status(sim: VotingRun) -> str:
    chair = chair_of(sim)
    if chair.poll.winner:
        return f"“{chair.poll.winner}” declared{' after a tie' if current_tally(sim).result.is_tied else ''}"
    if chair.poll.counted:
        return "no decision"
    if chair.time_left > 0 and (stopped := stopped_label(sim, CHAIR)):
        return f"the chair is {stopped.text}"
    return f"{format_remaining(chair.time_left)} left" if chair.time_left > 0 else "overdue"


def detail(sim: VotingRun, key: str) -> Words | None:
    """Return the details of the selected rule, whose name is `key`."""
    return tally_views.rule_details(current_tally(sim), key)


def agent_row(sim: VotingRun, agent: Agent) -> AgentRow:
    """Return the row of `agent` in the Agents pane."""
    poll = chair_of(sim).poll
    if not isinstance(agent, Voter):
        return row_of(sim, agent, "closed" if poll.counted else "collecting", tone="accent")
    state = "deciding" if agent.proposal.poll else "waiting"
    if ballot := agent.ballot:
        state = format_ranking(ballot.ranking) if ballot.delegate == agent.id else f"→ {sim.name_of(ballot.delegate)}"
    preference = format_ranking(agent.preference or ())
    shown = category = state
    if agent.proposal.poll < poll.proposal.poll:  # its ballot is for an earlier poll
        shown = category = "waiting"
    elif ballot and ballot.delegate != agent.id:
        category = "→"
    elif ballot:
        shown, category = "voted" if state == preference else f"voted {state}", "voted"
    row = row_of(sim, agent, shown, {"prefers": preference, "votes": poll.roll.get(agent.id, 0)})
    return replace(row, selector_state=state, category=category)


def describe_outcome(sim: VotingRun) -> str:
    """Describe the result of a closed poll."""
    winner = chair_of(sim).poll.winner
    tally = current_tally(sim)
    if winner == tally.result.winner:
        return tally_views.outcome_texts(tally, "wins", tally.results_by_rule)[-2]
    return f"the chair declared “{winner}” the winner" if winner else "the poll closed without a decision"


def headlines(sim: VotingRun) -> Iterator[Headline]:
    """Yield the status line: why the poll cannot be decided, or the leader or winner under each rule."""
    poll = chair_of(sim).poll
    tally = current_tally(sim)
    # A result is in the status line for most of the time, and would hide what a Byzantine agent waits for.
    rank = CLOSED_RANK if poll.counted and not sim.lifecycle.yet_to_act else OPEN_RANK
    if obstacle_of(sim):
        return
    if tally.weight_present < poll.quorum:
        votes = f"{tally.weight_present:,} of {poll.quorum:,} required votes"
        if poll.counted:
            yield Headline((f"no quorum: {votes}",), "warn", rank)
        else:
            yield Headline((f"waiting for a quorum: {votes}", votes), "dim", rank)
    elif poll.winner or not poll.counted:
        shown = tally_views.shown_rules(tally.results_by_rule, tally.rule)
        yield Headline(tally_views.outcome_texts(tally, "wins" if poll.winner else "leads", shown), "accent", rank)
