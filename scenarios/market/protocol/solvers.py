"""The `solvers` mode: solvers answer a question and exchange their answers, and an aggregator takes the majority.

Each question has two possible answers. In each round, the solvers publish their answers and adopt the majority. An
aggregator takes the majority of the final answers, and tosses a coin after a tie.
"""

from collections.abc import Collection
from typing import Any

from engine.base.duration import SECOND
from engine.declarations.agent import Agent
from engine.declarations.display import AgentDisplay, Field
from scenarios.common.timers import unknown_timer
from scenarios.common.topics import Fetch, Subscriber, Topic
from scenarios.market.protocol import messages as m
from scenarios.market.protocol import notes
from scenarios.market.protocol.params import MarketParams

THINK_S = 0.4  # a solver takes from half of this to all of it
POLL_INTERVAL_S = 0.5
PAUSE_S = 0.5  # between a verdict and the next question
DEADLINE_POLLS = 3  # the deadline allows for this many poll intervals, in which lost messages are recovered


def majority(answers: Collection[bool]) -> bool | None:
    """Return the more frequent answer, or None for a tie."""
    yes = sum(answers)
    return None if 2 * yes == len(answers) else 2 * yes > len(answers)


def answer_timeout(params: MarketParams) -> int:
    """Return the µs for which the aggregator waits for missing answers."""
    step = params.with_round_trips(THINK_S)
    return (1 + params.rounds) * step + DEADLINE_POLLS * params.with_round_trips(POLL_INTERVAL_S)


class Aggregator(Agent):
    """Publishes one question at a time, and decides it when all solvers have answered or the deadline passes."""

    durable = ("questions",)
    display = AgentDisplay(
        Field(
            "question",
            "the question that has no verdict yet",
            lambda agent: agent.open_question and agent.open_question.number,
        ),
        Field(
            "solvers", "the solvers that are asked", lambda agent: agent.open_question and agent.open_question.solvers
        ),
        Field("yesVotes", "final answers of yes so far", lambda agent: sum(agent.answers.values())),
        Field("noVotes", "final answers of no so far", lambda agent: len(agent.answers) - sum(agent.answers.values())),
        Field(
            "answered",
            "the solvers that have answered",
            "answers",
            lambda value, formatter: formatter.text(list(value), "agent"),
        ),
        timers={"ask": "next question", "decide on timeout": "answer deadline"},
    )

    def __init__(self, params: MarketParams) -> None:
        self._params = params
        self.questions = Topic(m.QUESTIONS_TOPIC)
        self.answers: dict[int, bool] = {}  # by solver; they resend them after a crash of the aggregator

    @property
    def open_question(self) -> m.Question | None:
        """The question that has no verdict yet."""
        records = self.questions.records
        return records[0] if len(records) == 1 else None

    @property
    def is_finished(self) -> bool:
        """Whether the last question is decided."""
        return self.questions.epoch == self._params.questions > 0 and self.open_question is None

    def on_start(self) -> None:
        if self.open_question is not None:
            self.ctx.set_timer("decide on timeout", answer_timeout(self._params))
        elif not self.is_finished:
            self.ctx.set_timer("ask", 0)

    def on_timer(self, name: Any) -> None:
        match name:
            case "ask":
                self.ask()
            case "decide on timeout":
                self.decide_on_timeout()
            case _:
                raise unknown_timer(self, name)

    def on_fetch(self, sender: int, fetch: Fetch) -> None:
        self.questions.serve(self.ctx, sender, fetch)

    def ask(self) -> None:
        """Publish the next question."""
        question = m.Question(self.questions.epoch + 1, len(self.ctx.peers()), solution=self.rng.chance(0.5))
        self.answers = {}
        self.questions.begin_epoch(self.ctx, question)
        self.ctx.note(notes.Asked(question.number))
        self.ctx.set_timer("decide on timeout", answer_timeout(self._params))

    def on_answer(self, sender: int, answer: m.Answer) -> None:
        question = self.open_question
        if question is not None and answer.question == question.number:
            self.answers[sender] = answer.answer
            if len(self.answers) >= question.solvers:
                self.decide(question)

    def decide_on_timeout(self) -> None:
        """Decide with the answers so far, or keep waiting if there is none."""
        if self.answers and self.open_question is not None:
            self.decide(self.open_question)
        else:
            self.ctx.set_timer("decide on timeout", answer_timeout(self._params))

    def decide(self, question: m.Question) -> None:
        """Publish the verdict on `question`."""
        verdict = self.compile()
        self.ctx.cancel_timer("decide on timeout")
        self.questions.append(self.ctx, m.Verdict(question.number, verdict))
        votes = list(self.answers.values()).count(verdict)
        self.ctx.note(notes.Decided(question.number, votes, len(self.answers), verdict == question.solution))
        if not self.is_finished:
            self.ctx.set_timer("ask", round(PAUSE_S * SECOND))

    def compile(self) -> bool:
        """Return the majority of the answers. A fair coin decides a tie."""
        verdict = majority(self.answers.values())
        return self.rng.chance(0.5) if verdict is None else verdict


class Solver(Subscriber):
    """Answers each question on its own, then adopts the majority of the answers that it hears in each round."""

    durable = ("question", "answers")
    display = AgentDisplay(
        Field(
            "question",
            "the number of the current question",
            format=lambda value, formatter: formatter.text(value.number),
        ),
        Field("open", "whether that question has no verdict yet", "is_open"),
        Field(
            "firstAnswer",
            "its answer before it heard the others",
            lambda agent: agent.answers[0] if agent.answers else None,
        ),
        Field("answers", "its answer after each round of exchange"),
        Field("opinionsHeard", "answers heard in the current round", lambda agent: len(agent._opinions())),
        timers={"think": "deliberation", "end round": "round timeout"},
    )

    def __init__(self, params: MarketParams) -> None:
        super().__init__(m.QUESTIONS_TOPIC, m.HOST, params.with_round_trips(POLL_INTERVAL_S))
        self._params = params
        self.question = m.Question(0, 0, solution=False)
        self.answers: list[bool] = []  # its first answer, then its answer after each round
        self.is_open = False
        self.heard_question = 0  # opinions can overtake their question
        self.heard: dict[int, dict[int, bool]] = {}  # round → solver → answer

    @property
    def has_final_answer(self) -> bool:
        """Whether the solver has completed all rounds of the current question."""
        return len(self.answers) > self._params.rounds

    def on_start(self) -> None:
        super().on_start()
        self.ctx.subscribe(m.OPINIONS_TOPIC)

    def on_timer(self, name: Any) -> None:
        match name:
            case "think":
                self.think()
            case "end round":
                self.end_round()
            case _:
                super().on_timer(name)

    def apply(self, record: m.Question | m.Verdict) -> None:
        if isinstance(record, m.Question) and record.number > self.question.number:
            self.question = record
            self.answers = []
        self.is_open = record == self.question

    def after_update(self) -> None:
        self.ctx.cancel_timer("think")
        self.ctx.cancel_timer("end round")
        if not self.is_open:
            return
        if self.answers:  # the solver has restarted
            self.share_answer()
        else:
            self.ctx.work("think", round(THINK_S * SECOND * (1 + self.rng.uniform()) / 2))

    def think(self) -> None:
        """Form the first answer, independently of the other solvers."""
        is_correct = self.rng.chance(self._params.accuracy)
        self.answers.append(self.question.solution == is_correct)
        self.share_answer()

    def share_answer(self) -> None:
        """Publish the latest answer for the next round, or send it to the aggregator after the last round."""
        if self.has_final_answer:
            self.submit()
            return
        opinion = m.Opinion(self.question.number, len(self.answers), self.answers[-1])
        self.ctx.publish(m.OPINIONS_TOPIC, opinion)
        self.ctx.set_timer("end round", self._params.with_round_trips(THINK_S))
        self.on_opinion(self.id, opinion)

    def on_opinion(self, sender: int, opinion: m.Opinion) -> None:
        if opinion.question > self.heard_question:
            self.heard_question = opinion.question
            self.heard = {}
        if opinion.question == self.heard_question:
            self.heard.setdefault(opinion.round, {})[sender] = opinion.answer
        if len(self._opinions()) >= self.question.solvers and self.ctx.cancel_timer("end round"):
            self.end_round()

    def _opinions(self) -> Collection[bool]:
        """Return the answers heard in the current round, including the solver's own."""
        is_current = self.heard_question == self.question.number
        return self.heard.get(len(self.answers), {}).values() if is_current else ()

    def end_round(self) -> None:
        """Adopt the majority of this round. After a tie, keep the previous answer."""
        adopted = majority(self._opinions())
        self.answers.append(self.answers[-1] if adopted is None else adopted)
        self.share_answer()

    def submit(self) -> None:
        self.ctx.send(m.HOST, m.Answer(self.question.number, self.answers[-1]))

    def retransmit(self) -> None:
        if self.is_open and self.has_final_answer:
            self.submit()
