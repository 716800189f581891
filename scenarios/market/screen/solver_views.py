"""The views of the `solvers` mode: each solver's answers, the agent rows and the status line."""

from collections.abc import Iterator

from engine.base.tone import Tone
from engine.base.viewdata.main_view import MatrixCell, Poll, Polls, StageView, Words
from engine.base.viewdata.panes import AgentRow, Headline
from engine.declarations.agent import Agent
from engine.views.messages.traffic import spacetime
from engine.views.rows import row_of
from scenarios.market.protocol.solvers import Solver
from scenarios.market.queries import counters, history
from scenarios.market.queries.cluster import aggregator_of, solvers_of
from scenarios.market.queries.run import MarketRun
from scenarios.market.screen.views import PROGRESS_RANK

LEGEND = (MatrixCell("·", "none", "dim"), MatrixCell("✓", "correct", "good"), MatrixCell("✗", "wrong", "bad"))
MAX_ROWS = 60
MAX_LANES = 12  # agents in the sequence diagram


def main_view(sim: MarketRun) -> StageView:
    """Return the main view: the answers to the latest questions in each round, and the sequence diagram."""
    solvers = tuple([solver.name for solver in solvers_of(sim)])
    polls = [
        poll
        for number, marks, outcome, tone in _questions(sim)[-MAX_ROWS // (sim.params.rounds + 1) :]
        for poll in _question_rows(number, marks, outcome, tone, len(solvers))
    ]
    answers = Polls("Answers", solvers, tuple(polls), LEGEND)
    return StageView("Solvers", (answers, spacetime(sim, sim.present()[:MAX_LANES])))


def _questions(sim: MarketRun) -> list[tuple[int, list[bytes], str, Tone]]:
    """Return the number, the answer marks, the outcome and its tone for each recent question, oldest first."""
    questions: list[tuple[int, list[bytes], str, Tone]] = [
        (number, marks, "correct verdict" if is_correct else "wrong verdict", "good" if is_correct else "bad")
        for number, is_correct, marks in history.recent_questions(sim)
    ]
    if question := aggregator_of(sim).open_question:
        questions.append((question.number, history.answer_marks(sim), "open", "dim"))
    return questions


def _question_rows(number: int, marks: list[bytes], outcome: str, tone: Tone, solvers: int) -> Iterator[Poll]:
    for index, row in enumerate(marks):
        votes = row.ljust(solvers, bytes([history.NO_ANSWER]))  # some solvers may have joined since
        is_last = index == len(marks) - 1
        yield Poll(f"question {number}", _round_name(index), votes, outcome if is_last else "", tone)


def _round_name(index: int) -> str:
    return f"round {index}" if index else "alone"


def detail(sim: MarketRun, key: str) -> Words | None:
    """Return the details of the selected question."""
    for number, marks, outcome, tone in _questions(sim):
        if key == f"question {number}":
            lines: list[tuple[str, Tone]] = [
                (
                    f"{_round_name(index)}: {row.count(history.CORRECT)} correct, {row.count(history.WRONG)} wrong",
                    "plain",
                )
                for index, row in enumerate(marks)
            ]
            return Words(key, (*lines, (outcome, tone)))
    return None


def agent_row(sim: MarketRun, agent: Agent) -> AgentRow:
    """Return the row of `agent` in the Agents pane."""
    if not isinstance(agent, Solver):
        state = "collecting" if aggregator_of(sim).open_question else "decided"
        return row_of(sim, agent, state, tone="accent")
    state = "waiting"
    if agent.has_final_answer:
        state = "answered"
    elif agent.is_open and agent.answers:
        return row_of(sim, agent, f"round {len(agent.answers)}", category="round")
    elif agent.is_open:
        state = "thinking"
    return row_of(sim, agent, state)


def headlines(sim: MarketRun) -> Iterator[Headline]:
    """Yield the status line: the score so far."""
    if decided := counters.VERDICTS.value(sim):
        text = f"{counters.CORRECT_VERDICTS.value(sim):,} of {decided:,} verdicts are correct"
        yield Headline((text,), "accent", PROGRESS_RANK)
