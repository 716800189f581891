"""An agent graph with checkpoints and human review, in the style of LangGraph and Strands Agents.

In each turn, the agent searches and browses in parallel, drafts a mail, and asks a reviewer. It sends the mail if the
reviewer approves, and then writes a summary. The runner saves each node's output in a store, and resumes from there.
"""

from typing import Annotated, Literal

from swarmscope import Agent, Message, Note, Role, liveness, param, safety
from tests.bugs.textbook.scaling import Latency, ScaledParams, ScaledScenario

RETRY = 4  # seconds
PARENTS = {
    "search": (),
    "browse": (),
    "draft": ("search", "browse"),
    "ask": ("draft",),
    "review": ("ask",),
    "send": ("draft", "review"),
    "summarize": ("review", "send"),
}
Task = tuple[int, str]  # a turn and a node
Bugs = Literal["none", "joins-early", "resumes-any", "runs-ahead", "forgets-interrupt", "waits-for-skipped"]


class Params(ScaledParams, frozen=True, kw_only=True):
    latency: Latency = 0.02
    turns: Annotated[int, param("number of turns", low=1, high=100)] = 4
    bug: Annotated[Bugs, param("the bug")] = "none"


class Load(Message):
    session: int


class Loaded(Message):
    session: int
    outputs: tuple[tuple[Task, str], ...]


class Put(Message):
    task: Task
    value: str


class Saved(Message):
    task: Task
    value: str


class Invoke(Message):
    task: Task
    inputs: tuple[str, ...]


class Output(Message):
    task: Task
    value: str


class Resume(Message):
    turn: int
    decision: str


class Resumed(Message):
    turn: int


class Drafted(Note):
    draft: str
    sources: int
    event_text = "{who} wrote {draft} from {sources} sources."


class Reviewed(Note):
    draft: str
    decision: str
    event_text = "{who} {decision} {draft}."


class Mailed(Note):
    turn: int
    draft: str
    event_text = "{who} sent {draft} in turn {turn}."


class Runner(Agent):
    durable = ("session",)

    def __init__(self, params):
        self.bug, self.turns, self.retry = params.bug, params.turns, params.scaled(RETRY)
        self.session = 0
        self.outputs = None  # the output of each finished task; None until the checkpoint is loaded
        self.running = []
        self.unsaved = {}

    def on_start(self):
        self.session += 1
        self.on_timer("load")

    def on_timer(self, name):
        if name == "load":
            self.ctx.send(self.ctx.peers("store")[0], Load(self.session))
        elif name in self.unsaved:
            self.ctx.send(self.ctx.peers("store")[0], Put(name, self.unsaved[name]))
        else:
            turn, node = name
            parents = ("draft",) if node == "send" else PARENTS[node]
            inputs = tuple(self.outputs[turn, one] for one in parents if (turn, one) in self.outputs)
            role = {"ask": "reviewer", "send": "mailer"}.get(node, "model")
            self.ctx.send(self.ctx.peers(role)[0], Invoke(name, inputs))
        self.ctx.set_timer(name, self.retry)

    def is_skipped(self, task):
        return task[1] == "send" and self.outputs.get((task[0], "review")) == "rejected"

    def is_ready(self, task, is_resuming):
        turn, node = task
        parents = [(turn, one) for one in PARENTS[node]] or ([(turn - 1, "summarize")] if turn > 1 else [])
        missing = [one for one in parents if one not in self.outputs]
        if is_resuming and self.bug == "joins-early" and node == "draft":
            return len(missing) < len(parents)
        if is_resuming and self.bug == "waits-for-skipped":
            return not missing
        if is_resuming and self.bug == "forgets-interrupt" and node == "review":
            return False
        return all(map(self.is_skipped, missing))

    def advance(self, is_resuming=False):
        for task in ((turn, node) for turn in range(1, self.turns + 1) for node in PARENTS):
            is_open = task not in self.outputs and task not in self.running and not self.is_skipped(task)
            if is_open and self.is_ready(task, is_resuming):
                self.running.append(task)
                if task[1] != "review":  # the reviewer finishes this node with a Resume
                    self.on_timer(task)

    def finish(self, task, value):
        if task in self.running and task not in self.unsaved:
            self.unsaved[task] = value
            self.on_timer(task)
            if self.bug == "runs-ahead":
                self.outputs[task] = value
                self.advance()

    def on_loaded(self, sender, loaded):
        if self.outputs is None and loaded.session == self.session:
            self.ctx.cancel_timer("load")
            self.outputs = dict(loaded.outputs)
            self.advance(is_resuming=True)

    def on_output(self, sender, output):
        self.finish(output.task, output.value)

    def on_resume(self, sender, resume):
        task = (resume.turn, "review")
        if self.bug == "resumes-any":
            task = next((one for one in self.running if one[1] == "review"), task)
        if task in self.running:
            self.finish(task, resume.decision)
        elif task in (self.outputs or ()):
            self.ctx.send(sender, Resumed(resume.turn))

    def on_saved(self, sender, saved):
        if saved.task in self.running:
            self.running.remove(saved.task)
            self.unsaved.pop(saved.task, None)
            self.ctx.cancel_timer(saved.task)
            self.outputs[saved.task] = saved.value
            if saved.task[1] == "review":
                self.ctx.send(self.ctx.peers("reviewer")[0], Resumed(saved.task[0]))
            self.advance()


class Store(Agent):
    durable = ("outputs",)

    def __init__(self, params):
        self.outputs = {}

    def on_load(self, sender, load):
        self.ctx.send(sender, Loaded(load.session, tuple(self.outputs.items())))

    def on_put(self, sender, put):
        self.ctx.send(sender, Saved(put.task, self.outputs.setdefault(put.task, put.value)))


class Model(Agent):
    durable = ("calls",)

    def __init__(self, params):
        self.duration = params.scaled(0.5)
        self.calls = 0

    def on_invoke(self, sender, invoke):
        self.calls += 1
        text = f"{invoke.task[1]}-{self.calls}"  # every call gives another text
        if invoke.task[1] == "draft":
            self.ctx.note(Drafted(text, len(invoke.inputs)))
        self.ctx.work((invoke.task, text), self.duration + self.rng.below(2 * self.duration))

    def on_timer(self, name):
        self.ctx.send(self.ctx.peers("runner")[0], Output(*name))


class Reviewer(Agent):
    durable = ("drafts", "decisions", "unconfirmed")

    def __init__(self, params):
        self.pause, self.retry = params.scaled(3), params.scaled(RETRY)
        self.drafts, self.decisions, self.unconfirmed = {}, {}, []

    def on_start(self):
        for turn in self.unconfirmed:
            self.ctx.set_timer(("answer", turn), self.pause)

    def on_invoke(self, sender, invoke):
        turn = invoke.task[0]
        if turn not in self.drafts:
            self.drafts[turn] = invoke.inputs[0]
            self.unconfirmed.append(turn)
            self.ctx.set_timer(("answer", turn), self.pause)
        self.ctx.send(sender, Output(invoke.task, "asked"))

    def on_timer(self, name):
        turn = name[1]
        if turn not in self.decisions:
            self.decisions[turn] = "approved" if turn % 2 else "rejected"
            self.ctx.note(Reviewed(self.drafts[turn], self.decisions[turn]))
        self.ctx.send(self.ctx.peers("runner")[0], Resume(turn, self.decisions[turn]))
        self.ctx.set_timer(name, self.retry)

    def on_resumed(self, sender, resumed):
        if resumed.turn in self.unconfirmed:
            self.unconfirmed.remove(resumed.turn)
            self.ctx.cancel_timer(("answer", resumed.turn))


class Mailer(Agent):
    durable = ("sent",)

    def __init__(self, params):
        self.sent = []

    def on_invoke(self, sender, invoke):
        draft = invoke.inputs[0]
        if draft not in self.sent:
            self.sent.append(draft)
            self.ctx.note(Mailed(invoke.task[0], draft))
        self.ctx.send(sender, Output(invoke.task, "sent"))


class AgentGraph(ScaledScenario):
    """An agent researches and drafts mails, and sends those that a reviewer approves."""

    name = "agent-graph"
    title = "Agent graph"
    goal = "every turn is summarized"
    Params = Params
    roles = tuple(Role(kind.__name__.lower(), kind, 1) for kind in (Runner, Store, Model, Reviewer, Mailer))
    unsafe = ("join", "leave")
    horizon = 600

    @safety(Drafted)
    def all_sources(self, sim, noted, memory):
        """A draft uses the results of both searching and browsing."""
        return "" if noted.data.sources == 2 else f"{noted.data.draft} has only {noted.data.sources} of 2 sources"

    @safety(Reviewed, Mailed)
    def only_approved(self, sim, noted, memory):
        """A mail is sent only if the reviewer has approved its text."""
        if isinstance(noted.data, Reviewed):
            memory[noted.data.draft] = noted.data.decision
            return ""
        return "" if memory.get(noted.data.draft) == "approved" else f"{noted.data.draft} was sent without approval"

    @liveness
    def all_summarized(self, sim):
        """Every turn eventually has a saved summary."""
        store = next(one for one in sim.agents if isinstance(one, Store))
        turns = range(1, self.params.turns + 1)
        return ", ".join(f"turn {turn}" for turn in turns if (turn, "summarize") not in store.outputs)
