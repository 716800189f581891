"""Puts spans back into calls and returns.

A span is exported when it ends, so children arrive before their parents. Only the ancestors of a span say who made the
call, so it waits for them.
"""

from collections import Counter, defaultdict
from collections.abc import Iterator
from dataclasses import dataclass
from heapq import heapify, heappop, heappush
from itertools import count
from typing import NamedTuple

from app.runs.real_programs.watch.otlp.conventions import Traits
from app.runs.real_programs.watch.otlp.hand_offs import HandOffs, Sender
from engine.base.bounded import Recent
from engine.base.commands.vocabulary import Duration, ScenarioCommand
from scenarios.real_programs.otlp.spans import EXTERNAL, Span

MAX_PLACED_SPANS = 100_000  # remembered for children that end after their parent
MAX_WAITING_SPANS = 20_000  # of one trace, whose root may never end
MAX_DURATION = 10**14  # µs; a span without a start time lasts for decades


class _Party(NamedTuple):
    role: str
    name: str


@dataclass
class _Usage:
    """The tokens of a request to a model or of a call of an agent, which the spans inside it may report again."""

    unclaimed: int  # counted already, and not yet reported by a span inside
    outer: _Usage | None  # of the request or the call that encloses this one


class _Context(NamedTuple):
    """The state that the children of a span inherit."""

    owner: _Party  # makes the calls of the children
    callee: _Party  # of the innermost call
    call: str  # the key of that call's span
    service: str
    start: int
    usage: _Usage | None = None  # of the innermost request to a model, unless a tool or an agent lies between
    agent_usage: _Usage | None = None  # of the innermost agent whose own tokens were counted
    agent: str = ""  # the innermost one, even if a tool lies between
    scope: str = ""  # that agent's, for its hand-offs
    graph: str = ""  # the key of the span of a graph, inside one of its nodes and until the next call
    step: int | None = None  # the number of that node's step
    agent_step: int | None = None  # the number of the step in which `agent` runs
    via: str = ""  # the key of a span that hands off to the agents inside it, until the next call


_PLAIN = Traits()
_CLIENT = _Party("client", EXTERNAL)
_NO_PARENT = _Context(_CLIENT, _CLIENT, "none", "", 0)


class CallAssembler:
    """Turns spans into `call`, `handoff`, `usage` and `return` commands, parents first.

    If a trace gets no span for `parent_timeout` µs, its spans stop waiting for parents that are missing.
    """

    def __init__(self, parent_timeout: int) -> None:
        self._parent_timeout = parent_timeout
        self._contexts: Recent[str, _Context] = Recent(MAX_PLACED_SPANS)
        self._ready: list[Span] = []
        self._waiting: dict[str, dict[str, list[Span]]] = {}  # by trace, then by the id of the parent
        self._deadlines: dict[str, int] = {}  # by trace, earliest first
        self._waited: Counter[str] = Counter()  # the number of spans that have had to wait, by trace
        self._traits: dict[str, Traits] = {}  # of the spans that are not placed yet
        self._above_tokens: Recent[str, None] = Recent(MAX_PLACED_SPANS)  # spans with tokens reported inside them
        self._hand_offs = HandOffs()

    def add(self, span: Span, now: int, traits: Traits = _PLAIN) -> None:
        """Accept a `span` that arrived at the time `now` (µs)."""
        self._traits[span.key] = traits
        if span.parent and (span.tokens or span.key in self._above_tokens):
            self._above_tokens.put(span.parent_key, None)
        if not span.parent or span.parent_key in self._contexts:
            self._ready.append(span)
        else:
            self._waiting.setdefault(span.trace, defaultdict(list))[span.parent].append(span)
            self._waited[span.trace] += 1
        if self._waited[span.trace] > MAX_WAITING_SPANS:
            return
        self._deadlines.pop(span.trace, None)
        self._deadlines[span.trace] = now + self._parent_timeout

    def commands(self, now: int) -> Iterator[ScenarioCommand]:
        """Yield the commands for the spans whose ancestors are known, or which have waited for too long."""
        ready, self._ready = self._ready, []
        yield from self._place(ready)
        while self._deadlines and self._deadlines[trace := next(iter(self._deadlines))] <= now:
            del self._deadlines[trace], self._waited[trace]
            yield from self._place_orphans(self._waiting.get(trace, {}))
            self._waiting.pop(trace, None)

    def _place_orphans(self, waiting: dict[str, list[Span]]) -> Iterator[ScenarioCommand]:
        ids = {span.id for spans in waiting.values() for span in spans}
        yield from self._place([span for parent in list(waiting) if parent not in ids for span in waiting.pop(parent)])
        while waiting:  # spans that are their own ancestors
            yield from self._place(waiting.popitem()[1])

    def _place(self, tops: list[Span]) -> Iterator[ScenarioCommand]:
        """Yield the commands for `tops` and their waiting descendants, in the order in which they happened."""
        steps: list[tuple[int, int, ScenarioCommand]] = []
        order = count()
        queue = [(span.start, next(order), span) for span in tops]  # a hand-off must precede its receiver
        heapify(queue)
        while queue:
            span = heappop(queue)[2]
            parent = self._contexts.get(span.parent_key, _NO_PARENT)
            start = max(span.start, parent.start)  # the clocks of two programs differ
            context, commands = self._enter(span, parent._replace(start=start))
            steps += [(start, next(order), command) for command in commands]
            if commands:
                duration = min(span.duration, MAX_DURATION)
                result = ScenarioCommand("return", (span.key, Duration(duration), *filter(None, [span.error])))
                # At the same time, returns precede calls, and inner returns precede outer ones.
                steps.append((start + max(1, duration), -next(order), result))
            context, tokens = self._count_tokens(span, parent, context)
            if tokens:
                steps.append((start, next(order), ScenarioCommand("usage", (tokens,))))
            self._contexts.put(span.key, context)
            for child in self._waiting.get(span.trace, {}).pop(span.id, ()):
                heappush(queue, (max(child.start, start), next(order), child))
        for _, _, command in sorted(steps, key=lambda step: step[:2]):
            yield command

    def _count_tokens(self, span: Span, parent: _Context, context: _Context) -> tuple[_Context, int]:
        """Return the `context` of the children of `span` with its usage, and the tokens that no other span counts.

        A hosted agent reports its tokens itself. Those of any other agent only sum up the spans inside it.
        """
        if span.model:
            tokens = _claim(_claim(span.tokens, parent.usage), parent.agent_usage)
            return context._replace(usage=_Usage(span.tokens, parent.usage)), tokens
        if not span.tokens or span.key in self._above_tokens:
            return context, 0
        tokens = _claim(span.tokens, parent.agent_usage)
        return context._replace(agent_usage=_Usage(span.tokens, parent.agent_usage)), tokens

    def _enter(self, span: Span, parent: _Context) -> tuple[_Context, list[ScenarioCommand]]:
        """Return the context of the children of `span`, and the commands that start its call if it is one."""
        traits = self._traits.pop(span.key, _PLAIN)
        if traits.is_step and not parent.graph:
            parent = self._in_graph(span, parent._replace(step=traits.step))
        inherited = parent._replace(
            service=span.service,
            graph=span.key if traits.is_graph else parent.graph,
            via=span.key if traits.hand_off == "inside" else parent.via,
        )
        if traits.hand_off == "next" and parent.agent and not span.error:
            self._hand_offs.announce(
                parent.scope, Sender(parent.agent, parent.call, via=span.key, step=parent.agent_step)
            )
        caller, callee = _parties(span, self._agent_of(span, traits, parent), parent)
        if callee is None:
            return inherited, []
        # A model runs no code of the user's, but some frameworks nest tool calls in the request to it.
        owner = caller if callee.role == "model" else callee
        context = inherited._replace(owner=owner, callee=callee, call=span.key, usage=None, graph="", step=None, via="")
        sender = None
        if callee.role == "agent":
            context = context._replace(
                agent=callee.name, scope=inherited.graph or span.parent_key, agent_step=inherited.step
            )
            sender = self._sender_of(span, callee.name, traits, inherited)
        if sender is None or sender.agent == callee.name:
            return context, [ScenarioCommand("call", (span.key, parent.call, *caller, *callee, span.name))]
        call = ScenarioCommand("call", (span.key, sender.call, "agent", sender.agent, *callee, span.name))
        return context, [call, ScenarioCommand("handoff", (span.key, sender.via or "none"))]

    def _in_graph(self, step: Span, context: _Context) -> _Context:
        """Return the context of a `step`. It continues the work of the previous agent, unless it has its own."""
        graph = step.parent_key
        if previous := self._hand_offs.step_before(graph, step.start, context.step):
            owner = _Party("agent", previous.agent)
            context = context._replace(
                owner=owner,
                callee=owner,
                call=previous.call,
                agent=previous.agent,
                scope=graph,
                agent_step=context.step,
            )
        return context._replace(graph=graph)

    def _agent_of(self, span: Span, traits: Traits, parent: _Context) -> str:
        """Return the agent that `span` stands for, which may be its service, or an empty string."""
        service = span.service if span.service != parent.service else ""
        if traits.agent == "loop" and self._is_agent_loop(span, parent):
            return span.name
        if not (span.agent or service) or span.tool or span.model:
            return ""
        if traits.agent == "label" and span.agent == parent.agent and not service:
            return ""
        if span.agent and traits.agent in ("call", "label"):
            return span.agent
        roles = self._roles_inside(span)
        if traits.agent == "node":
            return span.agent if span.agent and "model" in roles else service
        return "" if span.is_internal and roles == {"agent"} else span.agent or service

    def _is_agent_loop(self, span: Span, parent: _Context) -> bool:
        if parent.owner.role == "agent" and parent.agent != parent.service:
            return False
        children = self._waiting.get(span.trace, {}).get(span.id, ())
        return any(self._traits.get(child.key, _PLAIN).is_step for child in children) and "model" in self._roles_inside(
            span
        )

    def _roles_inside(self, span: Span) -> set[str]:
        """Return the roles of the outermost calls among the descendants of `span` that have arrived."""
        waiting, roles, parents = self._waiting.get(span.trace, {}), set(), [span.id]
        while parents:
            for child in waiting.get(parents.pop(), ()):
                if child.model or child.tool or child.agent:
                    roles.add("model" if child.model else "tool" if child.tool else "agent")
                else:
                    parents.append(child.id)
        return roles

    def _sender_of(self, span: Span, agent: str, traits: Traits, context: _Context) -> Sender | None:
        """Return the agent that has handed off to `agent`, if one has. `context` is that around its `span`."""
        if context.via and context.agent:
            return Sender(context.agent, context.call, via=context.via)
        sender = self._hand_offs.take(context.graph or span.parent_key, context.step)
        if context.graph:
            sender = sender or self._hand_offs.step_before(context.graph, span.start, context.step)
            self._hand_offs.add_step(
                context.graph, Sender(agent, span.key, span.start + span.duration, step=context.step)
            )
        if sender is None and context.owner.role == "agent":  # the receiver may run inside the sender
            sender = self._hand_offs.take(context.scope, context.step if context.scope == context.graph else None)
        if traits.sender and (sender is None or sender.agent != traits.sender):
            return Sender(traits.sender, context.call)
        return sender


def _claim(tokens: int, usage: _Usage | None) -> int:
    """Return how many of a span's `tokens` the spans around it have not counted."""
    while usage is not None and tokens:
        claimed = min(tokens, usage.unclaimed)
        usage.unclaimed -= claimed
        tokens, usage = tokens - claimed, usage.outer
    return tokens


def _parties(span: Span, agent: str, parent: _Context) -> tuple[_Party, _Party | None]:
    """Return the caller and the callee of `span`. There is no callee if the span is part of its parent's call."""
    caller = parent.owner
    if span.tool or span.model:
        callee = _Party("tool", span.tool) if span.tool else _Party("model", span.model)
        if caller == _CLIENT:
            caller = _Party("agent", span.agent or span.service)
    elif agent:
        callee = _Party("agent", agent)
    else:
        return caller, None
    return caller, None if callee in (caller, parent.callee) else callee
