"""Builds histories for the checkers, and runs the scenario with Python functions in place of processes."""

import json
from collections import defaultdict
from itertools import count

from msgspec.structs import replace

from engine.base.commands.vocabulary import ScenarioCommand
from engine.base.duration import MILLISECOND, NEVER
from scenarios.launch import launch
from scenarios.real_programs.node.calls import Call
from scenarios.real_programs.node.notes import LineForProgram
from scenarios.real_programs.node.params import LATEST_REVISION, NodeParams
from scenarios.real_programs.node.schedule import due_phase
from scenarios.real_programs.node.workloads.registry import workload_of

_numbers = count(1)


def call(start, end, request, reply=None, *, outcome="ok", client=None, is_final=False):
    """Return a call, by a client of its own unless `client` is given."""
    number = next(_numbers)
    reply = {"type": f"{request['type']}_ok", **(reply or {})} if outcome == "ok" else {}
    return Call(client or f"c{number}", number, "n1", request, start, end, outcome, reply, is_final)


def judge(workload, calls, **params):
    """Feed `calls` to the workload's checker in time order, and return its first violation or its final result."""
    checker = workload_of(NodeParams(workload=workload, revision=LATEST_REVISION, **params)).new_checker()
    steps = [(one.start, False, one) for one in calls] + [(one.end, True, one) for one in calls]
    for _, is_end, one in sorted(steps, key=lambda step: step[:2]):
        if not is_end:
            checker.on_invoke(replace(one, end=NEVER, outcome="pending", reply={}))
        elif found := checker.on_complete(one):
            return found
    return checker.finish()


class Store:
    """A correct single-copy server of every workload."""

    def __init__(self, workload):
        self.workload = workload
        self.ids = count()
        self.values = []
        self.registers = {}
        self.logs = defaultdict(list)
        self.committed = {}

    def answer(self, body):
        match body["type"]:
            case "echo":
                return {"echo": body["echo"]}
            case "generate":
                return {"id": next(self.ids)}
            case "add" | "broadcast":
                self.values += [body[name] for name in ("element", "message", "delta") if name in body]
            case "read" | "cas" if "key" in body and body["key"] not in self.registers:
                return {"type": "error", "code": 20}
            case "read" if "key" in body:
                return {"value": self.registers[body["key"]]}
            case "read":
                field = "messages" if self.workload == "broadcast" else "value"
                return {field: sum(self.values) if "counter" in self.workload else self.values}
            case "cas" if self.registers[body["key"]] != body["from"]:
                return {"type": "error", "code": 22}
            case "write" | "cas":
                self.registers[body["key"]] = body.get("value", body.get("to"))
            case "send":
                self.logs[body["key"]].append(body["msg"])
                return {"offset": len(self.logs[body["key"]]) - 1}
            case "poll":
                return {"msgs": {key: list(enumerate(self.logs[key]))[at:][:3] for key, at in body["offsets"].items()}}
            case "commit_offsets":
                self.committed |= body["offsets"]
            case "list_committed_offsets":
                return {"offsets": {key: self.committed[key] for key in body["keys"] if key in self.committed}}
            case "txn":
                return {"txn": [self.execute(*operation) for operation in body["txn"]]}
        return {}

    def execute(self, function, key, value):
        if function == "r":
            return function, key, self.registers.get(key)
        self.registers[key] = value if function == "w" else [*self.registers.get(key, []), value]
        return function, key, value


def run_with(workload, answer, script=None, *, record=False, **params):
    """Run a whole test in virtual time. `answer(node, body)` returns the fields of a reply, or None for no reply."""
    defaults = {"workload": workload, "nodes": 2, "time_limit": 4, "recovery": 0.1, "revision": LATEST_REVISION}
    sim = launch("node", defaults | params, 1, script, record=record)
    inbox = []
    sim.note_listeners.append(lambda note: isinstance(note.data, LineForProgram) and inbox.append(note.data.line))
    sim.run_to(0)
    while not sim.scenario.finished(sim):
        while inbox:
            message = json.loads(inbox.pop(0))
            node, body = message["dest"], message["body"]
            fields = {} if body["type"] in ("init", "topology") else answer(node, body)
            if fields is not None and sim.lifecycle.is_alive(sim.ids[node]):
                reply = {"type": f"{body['type']}_ok", "in_reply_to": body["msg_id"], **fields}
                line = json.dumps({"src": node, "dest": message["src"], "body": reply})
                sim.apply(ScenarioCommand("says", (node, line)))
        if phase := due_phase(sim):
            sim.apply(ScenarioCommand("phase", (str(phase),)))
        sim.run_to(sim.now + 20 * MILLISECOND)
    assert sim.failures == ()
    return sim


def calls_of(sim):
    """Return the calls of a test whose checker keeps them all, in order of their start."""
    return list(sim.invariant_checker.memory[workload_of(sim.params).invariant]["checker"].calls.values())


def verdicts(sim):
    """Return `holds` of each invariant that is not OK, by name."""
    return {report["name"]: report["holds"] for report in sim.invariants() if report["holds"] is not True}
