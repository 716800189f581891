"""Helpers for the tests of `watch redis` and `watch otlp`."""

import asyncio
import json
import subprocess
from contextlib import asynccontextmanager, contextmanager

from app.runs.real_programs.realtime.launch import launch_real_time
from engine.views.causal_chains import causal_chain
from scenarios.launch import launch
from tests.support.processes import PATIENCE_S, until
from tests.support.watching import SWARMSCOPE


def feed(sim, commands):
    """Apply the text of each command, as a replay does."""
    for command in commands:
        sim.apply(str(command))
        sim.run_to(sim.now + 1)


def new_sim(scenario, **params):
    sim = launch(scenario, params, 0, ())
    sim.run_to(1)
    return sim


def messages_leading_to(sim, index):
    """Return the (sender, receiver) of each message in the causal trace of the event `index`."""
    chain = causal_chain(index, lambda one: sim.trace.describe(one, sim.trace.ring.at(one)))
    return [(event.peer, event.agent) for event in chain if event.peer]


@asynccontextmanager
async def served(scenario, params, source, record=None):
    """Serve a headless run in this process, from the moment at which its source has given a command."""
    run = launch_real_time(scenario, params, 0, (), source, is_headless=True, record=record)
    task = asyncio.create_task(run.serve())
    try:
        await until(lambda: run.sim.commands or not run.is_live)
        assert run.error is None
        yield run
    finally:
        run.end()
        await task
    assert run.error is None and not run.sim.failures


@contextmanager
def watching(*arguments):
    """Run `swarmscope watch --json` as a process. Yield it with its first line of standard error."""
    command = [*SWARMSCOPE, "watch", arguments[0], "--json", *arguments[1:]]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as process:
        try:
            yield process, process.stderr.readline()
        finally:
            process.kill()


def result_after(process, signal_number):
    """End a process of `watching` with a signal, and return its result."""
    process.send_signal(signal_number)
    out, err = process.communicate(timeout=PATIENCE_S)
    assert process.returncode == 0, err
    return json.loads(out)
