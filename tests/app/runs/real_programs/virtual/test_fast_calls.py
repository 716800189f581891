"""The calls that are answered in WebAssembly must have the same results as those in Python."""

import os
import struct
from random import Random

import pytest
import wasmtime

from app.runs.real_programs.virtual.guest.channel import ProcessStart, SimulationChannel
from app.runs.real_programs.virtual.guest.wasi import descriptors, fast_calls
from app.runs.real_programs.virtual.guest.wasi.host_calls import view_of
from app.runs.real_programs.virtual.guest.wasi.memory import LinearMemory
from app.runs.real_programs.virtual.guest.wasi.system import SystemFunctions

pytestmark = [pytest.mark.posix, pytest.mark.integration]

PARAMETERS = {
    "clock_time_get": "i32 i64 i32",
    "fd_close": "i32",
    "fd_fdstat_set_flags": "i32 i32",
    **dict.fromkeys(["fd_read", "fd_write", "poll_oneoff"], "i32 i32 i32 i32"),
}
SUBSCRIPTIONS = [(0, 1, 0, 0), (1, 0, 0, 0), (0, 1, 5_000, 0), (1, 0, 0, 0), (0, 1, 9, 1), (1, 0, 0, 0), (2, 1, 0, 0)]
SIZES = [0, 1, 7, 50, 40_000, 70_000]
BUFFERS, RESULTS, DATA = 512, 1_024, 100_000  # addresses
CALLS = 400


class ScriptedChannel(SimulationChannel):
    def __init__(self):
        super().__init__()
        self.turns, self.rng = [], Random(0)

    def wait(self, *answer):
        self.turns.append((self.now, *answer))
        self.now += self.rng.choice([100, 2_000_000])
        self.wall_offset = self.rng.choice([-(10**18), 10**18])
        return self.rng.randbytes(self.rng.choice([0, 5, 5, 5, 60, 60, 66_000]))


def random_module(rng):
    """Return a module that makes random calls, and keeps the results of each in its memory."""
    data = b"".join(struct.pack("<QB7xI4xQ8xH6x", at, *fields) for at, fields in enumerate(SUBSCRIPTIONS))
    data = data.ljust(BUFFERS) + b"".join(struct.pack("<II", DATA, size) for size in [*SIZES, 3])
    text = "".join(
        f'(import "{fast_calls.WASI}" "{name}" (func ${name} (param {kinds}) (result i32)))'
        for name, kinds in PARAMETERS.items()
    )
    text += '(memory (export "memory") 3) (data (i32.const 0) "\\' + data.hex("\\") + '") (func (export "_start")'
    for number in range(CALLS):
        result, buffers = RESULTS + 128 * number, (BUFFERS + 8 * rng.randrange(len(SIZES)), rng.choice([1, 1, 1, 2]))
        calls = [
            ("clock_time_get", rng.randrange(3), 0, result),
            ("fd_read", rng.choice([0, 0, 0, 1]), *buffers, result),
            ("fd_write", rng.randrange(4), *buffers, result),
            ("poll_oneoff", 48 * rng.randrange(6), result + 16, rng.randrange(3), result),
            ("fd_fdstat_set_flags", 0, rng.choice([0, descriptors.NONBLOCKING])),
        ]
        name, *values = ("fd_close", rng.randrange(3)) if number == CALLS - 50 else rng.choice(calls)
        arguments = "".join(map("({}.const {})".format, PARAMETERS[name].split(), values, strict=False))
        text += f"(i32.store (i32.const {result + 8}) (call ${name} {arguments}))"
    return f"(module {text}))"


def run(text, folder, *, is_fast):
    """Return the turns, the last output and the memory of the module `text`, and how often it called Python."""
    config = wasmtime.Config()
    config.parallel_compilation = False  # Other tests fork.
    engine = wasmtime.Engine(config)
    module, store, channel = wasmtime.Module(engine, text), wasmtime.Store(engine), ScriptedChannel()
    linker = fast_calls.WasiLinker(engine, module, {entry.name: entry.type for entry in module.imports}, folder)
    if not is_fast:
        linker._fast_imports.clear()
    view = LinearMemory(lambda: view_of(memory, store))
    system = SystemFunctions(channel, ProcessStart(1, os.fspath(folder)), view, [], {}, is_input_blocking=False)
    state, calls = fast_calls.SharedState(system), []
    collect = state.collect
    state.collect = lambda: calls.append(collect())
    memory, start = linker.instantiate(store, state)
    start(store)
    collect()
    return (channel.turns, system.output.take(), system.log.take(), bytes(view_of(memory, store))), len(calls)


@pytest.mark.parametrize("seed", range(4))
def test_random_calls_have_the_same_results_with_fewer_calls_of_python(seed, tmp_path, monkeypatch):
    monkeypatch.setattr(fast_calls, "load_module", lambda engine, code, cache: wasmtime.Module(engine, code))
    monkeypatch.setattr(descriptors, "MAX_BUFFERED_BYTES", 1 << 30)
    monkeypatch.setattr("app.runs.real_programs.virtual.guest.channel.MAX_POLLS_PER_NAP", 5)
    text = random_module(Random(seed))
    (fast, fast_count), (slow, slow_count) = (run(text, tmp_path, is_fast=is_fast) for is_fast in (True, False))
    assert fast == slow
    assert fast_count < slow_count == CALLS
