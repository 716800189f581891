"""Mutual exclusion (G. Ricart and A. Agrawala, CACM 1981).

The paper's network is reliable. Here a node repeats its request, and a reply names the request that it answers.
A crash ends the node's request or its critical section.
"""

from typing import Annotated, Literal

from swarmscope import Agent, Message, Note, Role, liveness, param, safety
from tests.bugs.textbook.scaling import Latency, ScaledParams, ScaledScenario


class Params(ScaledParams, frozen=True, kw_only=True):
    latency: Latency = 0.001
    nodes: Annotated[int, param("number of nodes", low=2, high=9)] = 3
    entries: Annotated[int, param("critical sections per node", low=1, high=1000)] = 6
    bug: Annotated[Literal["none", "no-tie-break", "counts-old-reply", "forgets-number"], param("the bug")] = "none"


class Request(Message):
    number: int


class Reply(Message):
    number: int


class Entered(Note):
    number: int
    event_text = "{who} entered its critical section with request {number}."


class Node(Agent):
    durable = ("highest", "left")

    def __init__(self, params):
        self.bug, self.left = params.bug, params.entries
        self.retry, self.hold, self.pause = params.scaled(0.25), params.scaled(0.2), params.scaled(1.5)
        self.highest = 0  # the highest sequence number that this node has sent or received
        self.number = None  # the sequence number of its request, until it leaves the critical section
        self.awaited, self.deferred, self.inside = [], {}, False

    def on_start(self):
        if self.left:
            self.ctx.set_timer("request", self.rng.below(self.pause))

    def on_crash(self):
        self.inside = False

    def on_restart(self):
        if self.bug == "forgets-number":
            self.highest = 0
        self.on_start()

    def on_timer(self, name):
        if name == "leave":
            self.release()
            return
        if name == "request":
            self.number = self.highest = self.highest + 1
            self.awaited = list(self.ctx.peers())
        for node in self.awaited:
            self.ctx.send(node, Request(self.number))
        self.ctx.set_timer("retry", self.retry)

    def precedes(self, sender, request):
        if self.bug == "no-tie-break":
            return self.number <= request.number
        return (self.number, self.id) < (request.number, sender)

    def on_request(self, sender, request):
        self.highest = max(self.highest, request.number)
        if self.number is not None and self.precedes(sender, request):
            self.deferred[sender] = request.number
        else:
            self.ctx.send(sender, Reply(request.number))

    def on_reply(self, sender, reply):
        if sender not in self.awaited or (reply.number != self.number and self.bug != "counts-old-reply"):
            return
        self.awaited.remove(sender)
        if not self.awaited:
            self.inside = True
            self.ctx.note(Entered(self.number))
            self.ctx.cancel_timer("retry")
            self.ctx.work("leave", self.hold)

    def release(self):
        for node, number in self.deferred.items():
            self.ctx.send(node, Reply(number))
        self.number, self.deferred, self.inside = None, {}, False
        self.left -= 1
        self.on_start()


class RicartAgrawala(ScaledScenario):
    """A node enters its critical section once all others have replied to its request."""

    name = "ricart-agrawala"
    title = "Ricart-Agrawala mutual exclusion"
    goal = "every node has finished"
    Params = Params
    roles = (Role("n{}", Node, "nodes"),)
    horizon = 120
    unsafe = ("leave", "join")  # the basic algorithm has a fixed set of nodes

    @safety(Entered)
    def exclusion(self, sim, noted, memory):
        """At most one node is in its critical section."""
        inside = [one.name for one in sim.agents if one.inside]
        return f"{' and '.join(inside)} are in their critical sections" if len(inside) > 1 else ""

    @liveness
    def all_done(self, sim):
        """Every node eventually completes its critical sections."""
        return ", ".join(one.name for one in sim.agents if one.left)
