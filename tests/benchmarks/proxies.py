"""Measures the latency that `watch mcp` and `watch http` add to a tool call, while they record.

Series of direct and of proxied calls alternate. The calls of a series follow each other at once, so the work that a
proxy does after it has forwarded a reply delays the next call. Client, proxy and server are separate processes.
"""

import http.client
import json
import re
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing, contextmanager
from itertools import count
from typing import Any

import psutil

from tests.benchmarks.figures import Figure, interleaved
from tests.support.watching import SWARMSCOPE, tool_call

SERIES = 20
CALLS_IN_SERIES = 50
ANSWER = """
import json, sys
def answer(request):
    result = {"content": [{"type": "text", "text": "The order was charged. " * 10}], "isError": False}
    return json.dumps({"jsonrpc": "2.0", "id": json.loads(request)["id"], "result": result})
"""
STDIO_SERVER = f"""{ANSWER}
for line in sys.stdin:
    print(answer(line), flush=True)
"""
HTTP_SERVER = f"""{ANSWER}
import socket
from aiohttp import web
async def handle(request):
    return web.json_response(text=answer(await request.read()))
app = web.Application()
app.router.add_post("/mcp", handle)
listener = socket.create_server(("127.0.0.1", 0))
print(listener.getsockname()[1], flush=True)
web.run_app(app, sock=listener, print=None)
"""

Call = Callable[[bytes], bytes]


def measure() -> list[Figure]:
    with tempfile.TemporaryDirectory(dir="/tmp") as folder:
        return [*_measure_relay(folder), *_measure_http_proxy(folder)]


def _measure_relay(folder: str) -> list[Figure]:
    server = [sys.executable, "-c", STDIO_SERVER]
    options = ["--socket", f"{folder}/s", "--record", f"{folder}/mcp.swarm"]
    with _running(server) as direct, _running([*SWARMSCOPE, "watch", "mcp", *options, "--", *server]) as relay:
        return _compare("watch mcp", _stdio_call(direct), _stdio_call(relay), relay.pid)


def _measure_http_proxy(folder: str) -> list[Figure]:
    with _running([sys.executable, "-c", HTTP_SERVER]) as server:
        port = int(server.stdout.readline())
        options = ["--upstream", f"http://127.0.0.1:{port}/mcp", "--port", "0", "--record", f"{folder}/http.swarm"]
        with _running([*SWARMSCOPE, "watch", "http", "--headless", *options], stderr=subprocess.PIPE) as proxy:
            proxy_port = int(re.findall(rb"127.0.0.1:(\d+)", proxy.stderr.readline())[0])
            with _http_call(port) as direct, _http_call(proxy_port) as proxied:
                return _compare("watch http", direct, proxied, proxy.pid)


def _compare(name: str, direct: Call, proxied: Call, proxy_pid: int) -> list[Figure]:
    numbers = count()

    def milliseconds(call: Call) -> float:
        number = next(numbers)
        request = json.dumps(tool_call(number, order=number, note="Leave the parcel at the door. " * 5)).encode()
        began = time.perf_counter()
        reply = call(request)
        elapsed = time.perf_counter() - began
        assert json.loads(reply)["id"] == number
        return elapsed * 1000

    def median_of_series(call: Call) -> float:
        return statistics.median([milliseconds(call) for _ in range(CALLS_IN_SERIES)])

    sides = {"direct": lambda: median_of_series(direct), "proxied": lambda: median_of_series(proxied)}
    interleaved(sides, 1)
    proxy = psutil.Process(proxy_pid)
    cpu_before = sum(proxy.cpu_times()[:2])
    medians = {side: statistics.median(times) for side, times in interleaved(sides, SERIES).items()}
    cpu_ms = (sum(proxy.cpu_times()[:2]) - cpu_before) * 1000 / (SERIES * CALLS_IN_SERIES)
    return [
        Figure(f"{name}: median latency added to a call", medians["proxied"] - medians["direct"], "ms"),
        Figure(f"{name}: CPU time per call", cpu_ms, "ms"),
    ]


@contextmanager
def _running(command: Sequence[str], stderr: int | None = None) -> Iterator[Any]:
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=stderr) as process:
        try:
            yield process
        finally:
            process.terminate()
            process.wait()


def _stdio_call(process: Any) -> Call:
    def call(request: bytes) -> bytes:
        process.stdin.write(request + b"\n")
        process.stdin.flush()
        return process.stdout.readline()

    return call


@contextmanager
def _http_call(port: int) -> Iterator[Call]:
    def call(request: bytes) -> bytes:
        headers = {"Content-Type": "application/json", "Authorization": "Bearer 0123456789abcdef"}
        connection.request("POST", "/mcp", request, headers)
        return connection.getresponse().read()

    with closing(http.client.HTTPConnection("127.0.0.1", port)) as connection:
        yield call
