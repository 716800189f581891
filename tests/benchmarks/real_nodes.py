"""Measures what `swarmscope node` costs for each client request, and for each message between nodes."""

import json
import os
import selectors
import subprocess
import sys
import time
from collections.abc import Mapping
from contextlib import ExitStack
from typing import Any

from app.runs.real_programs.node.source import NodeProcesses
from app.runs.real_programs.realtime.headless import serve_headless
from app.runs.real_programs.realtime.launch import launch_real_time
from engine.simulation import Simulation
from scenarios.real_programs.node.params import LATEST_REVISION
from tests.benchmarks.figures import Figure

ECHO_PARAMS = {"workload": "echo", "nodes": 2, "clients": 16, "rate": 100_000, "time_limit": 5}
ECHO_NODE = """
import json, sys
for line in sys.stdin:
    message = json.loads(line)
    body = message["body"]
    reply = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"], "echo": body.get("echo")}
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": reply}), flush=True)
"""

# The heaviest test of Maelstrom's tutorial: 25 nodes forward each new value to all others.
FLOOD_PARAMS: dict[str, Any] = {"workload": "broadcast", "nodes": 25, "rate": 100, "time_limit": 5, "recovery": 2}
FLOOD_NODE = """
import json, sys
def send(dest, body):
    sys.stdout.write(json.dumps({"src": name, "dest": dest, "body": body}) + "\\n")
    sys.stdout.flush()
values = set()
for line in sys.stdin:
    message = json.loads(line)
    body, reply = message["body"], {}
    if body["type"] == "init":
        name, nodes = body["node_id"], body["node_ids"]
    elif body["type"] == "read":
        reply = {"messages": list(values)}
    elif body["type"] == "broadcast" and body["message"] not in values:
        values.add(body["message"])
        for other in nodes:
            if other not in (name, message["src"]):
                send(other, {"type": "broadcast", "message": body["message"]})
    if "msg_id" in body:
        send(message["src"], {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"], **reply})
"""


def measure() -> list[Figure]:
    echo, echo_cpu_s = _run(ECHO_NODE, ECHO_PARAMS)
    requests = echo.meters.value("succeeded")
    flood, flood_cpu_s = _run(FLOOD_NODE, FLOOD_PARAMS)
    message_s = flood_cpu_s / flood.meters.value("server messages")
    relay_s = _relay_cost()
    return [
        Figure("echo requests per second", requests / echo.seconds, "1/s"),
        Figure("echo requests per CPU second of Swarmscope", requests / echo_cpu_s, "1/s"),
        Figure("CPU time per message between nodes", message_s * 1e6, "µs"),
        Figure("CPU time per message of a bare relay", relay_s * 1e6, "µs"),
        Figure("cost of a message, relative to the bare relay", message_s / relay_s, "×"),
    ]


def _run(program: str, params: Mapping[str, Any]) -> tuple[Simulation, float]:
    """Run a test that must pass. Return it with the CPU seconds of this process."""
    source = NodeProcesses([sys.executable, "-c", program], init_timeout_s=60)
    run = launch_real_time("node", {**params, "revision": LATEST_REVISION}, 0, (), source, is_headless=True)
    began = time.process_time()
    serve_headless(run)
    cpu_s = time.process_time() - began
    assert run.error is None and all(report["holds"] for report in run.sim.invariants())
    return run.sim, cpu_s


def _relay_cost() -> float:
    """Return the CPU seconds per message of a loop that parses each line of the flood and forwards it."""
    names = [f"n{number}" for number in range(FLOOD_PARAMS["nodes"])]
    interval_s = 2 / FLOOD_PARAMS["rate"]  # half of the requests are broadcasts
    with ExitStack() as stack:
        relay = _Relay(names, stack)
        for name in names:
            relay.request(name, {"type": "init", "node_id": name, "node_ids": names, "msg_id": 1})
        while relay.replies < len(names):
            relay.forward_for(0.1)
        began = time.process_time()
        for value in range(round(FLOOD_PARAMS["time_limit"] / interval_s)):
            relay.request(names[value % len(names)], {"type": "broadcast", "message": value, "msg_id": 2})
            relay.forward_for(interval_s)
        relay.forward_for(FLOOD_PARAMS["recovery"])
        return (time.process_time() - began) / relay.forwarded


class _Relay:
    """Forwards lines between processes, with one write for each process in each turn of the loop."""

    def __init__(self, names: list[str], stack: ExitStack) -> None:
        self.forwarded = self.replies = 0
        self._selector = stack.enter_context(selectors.DefaultSelector())
        self._inputs: dict[str, int] = {}
        self._unsent = {name: bytearray() for name in names}
        for name in names:
            command = [sys.executable, "-c", FLOOD_NODE]
            process = stack.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE))
            stack.callback(process.kill)
            assert process.stdin and process.stdout
            self._inputs[name] = process.stdin.fileno()
            os.set_blocking(self._inputs[name], False)
            self._selector.register(process.stdout, selectors.EVENT_READ, bytearray())

    def request(self, name: str, body: Mapping[str, Any]) -> None:
        self._unsent[name] += json.dumps({"src": "c1", "dest": name, "body": body}).encode() + b"\n"

    def forward_for(self, duration_s: float) -> None:
        end = time.monotonic() + duration_s
        while (left := end - time.monotonic()) > 0:
            self._write()
            for key, _ in self._selector.select(left):
                *lines, key.data[:] = (key.data + os.read(key.fd, 1 << 16)).split(b"\n")
                for line in lines:
                    unsent = self._unsent.get(json.loads(line)["dest"])
                    if unsent is None:
                        self.replies += 1
                    else:
                        unsent += line + b"\n"
                        self.forwarded += 1

    def _write(self) -> None:
        for name, unsent in self._unsent.items():
            if unsent:
                try:
                    del unsent[: os.write(self._inputs[name], unsent)]
                except BlockingIOError:
                    continue
