"""Links a module to the WASI functions, and lets fast_calls.wat answer the most frequent calls.

A Go module reads the clock, polls, reads and writes many times for each message. In Python, those calls cost more than
the module's own code. fast_calls.wat works on a copy of the clock and the standard streams, and calls Python to wait.
"""

from __future__ import annotations

import errno
from collections.abc import Callable, Mapping
from pathlib import Path
from struct import Struct

import wasmtime

from app.runs.real_programs.virtual.guest.wasi.compiling import load_module
from app.runs.real_programs.virtual.guest.wasi.descriptors import NONBLOCKING
from app.runs.real_programs.virtual.guest.wasi.host_calls import define_function, view_of
from app.runs.real_programs.virtual.guest.wasi.memory import os_error
from app.runs.real_programs.virtual.guest.wasi.system import SystemFunctions

WASI = "wasi_snapshot_preview1"
PAGE = 1 << 16
INPUT, OUTPUT, LOG = PAGE, 2 * PAGE, 3 * PAGE  # the addresses of the buffers
MAX_U64 = NO_DEADLINE = (1 << 64) - 1
_STATE = Struct("<QQIIIIQQII")  # fast_calls.wat names the fields
_CHANGING_STATE = Struct("<QQIII")
_PREFIXES = ("args_", "clock_", "environ_", "fd_", "path_", "poll_", "proc_", "random_", "sched_", "sock_")


class SharedState:
    """Copies the state of `system` to and from `view`, the memory of fast_calls.wat."""

    def __init__(self, system: SystemFunctions) -> None:
        self.system = system
        self.view = memoryview(b"")

    def publish(self) -> None:
        """Write the state, before the module runs."""
        system = self.system
        unread, channel, busy_wait = system.input.unread, system.channel, system.busy_wait
        if len(unread) <= PAGE:
            self.view[INPUT : INPUT + len(unread)] = unread
        _STATE.pack_into(
            self.view,
            0,
            channel.now,
            busy_wait.polls,
            0,
            0,
            0,
            len(unread),
            channel.wall_offset & MAX_U64,
            busy_wait.next_nap,
            system.input.flags & NONBLOCKING,
            system.files.is_redirected,
        )

    def collect(self) -> None:
        """Apply what the module has done since `publish`."""
        system, view = self.system, self.view
        system.channel.now, system.busy_wait.polls, read, written, logged = _CHANGING_STATE.unpack_from(view)
        del system.input.unread[:read]
        if written:
            system.output.write(view[OUTPUT : OUTPUT + written])
        if logged:
            system.log.write(view[LOG : LOG + logged])

    def wait(self, deadline: int) -> None:
        self.collect()
        self.system.wait(None if deadline == NO_DEADLINE else deadline)
        self.publish()

    def function(self, name: str) -> Callable[..., None]:
        """Return the WASI function `name`. One that does not exist returns an error."""
        owner = self.system.files if name.startswith(("fd_", "path_")) else self.system
        function = getattr(owner, name, _not_implemented) if name.startswith(_PREFIXES) else _not_implemented

        def call(*arguments: int) -> None:
            self.collect()
            try:
                function(*arguments)
            finally:
                self.publish()

        return call


class WasiLinker:
    """Instantiates `module`, which has these `imports`. It keeps its own compiled modules in the folder `cache`."""

    def __init__(
        self, engine: wasmtime.Engine, module: wasmtime.Module, imports: Mapping[str, wasmtime.FuncType], cache: Path
    ) -> None:
        self._engine, self._module, self._imports = engine, module, imports
        self._dispatch, self._fast_calls = (
            load_module(engine, bytes(wasmtime.wat2wasm(Path(__file__).with_name(name).read_bytes())), cache)
            for name in ("dispatch.wat", "fast_calls.wat")
        )
        self._fast_types = {
            entry.name: kind for entry in self._dispatch.exports if isinstance(kind := entry.type, wasmtime.FuncType)
        }
        self._fast_imports = {
            name
            for name, kind in self._fast_types.items()
            if name in imports and _signature(imports[name]) == _signature(kind)
        }

    def instantiate(self, store: wasmtime.Store, state: SharedState) -> tuple[wasmtime.Memory, wasmtime.Func]:
        """Return the memory and the `_start` function of a new instance. Raise Trap or WasmtimeError."""
        linker = wasmtime.Linker(self._engine)
        define_function(linker, "host", "wait", wasmtime.FuncType([wasmtime.ValType.i64()], []), state.wait)
        for name, kind in self._fast_types.items():
            define_function(linker, "host", name, kind, state.function(name))
        dispatch = linker.instantiate(store, self._dispatch)
        linker.define_instance(store, "dispatch", dispatch)
        state_memory = dispatch.exports(store)["state"]
        assert isinstance(state_memory, wasmtime.Memory)
        state.view = view_of(state_memory, store)
        state.publish()
        for name, kind in self._imports.items():
            if name in self._fast_imports:
                linker.define(store, WASI, name, dispatch.exports(store)[name])
            else:
                define_function(linker, WASI, name, kind, state.function(name))
        exports = linker.instantiate(store, self._module).exports(store)
        memory, start = exports["memory"], exports["_start"]
        assert isinstance(memory, wasmtime.Memory) and isinstance(start, wasmtime.Func)
        linker.define(store, "program", "memory", memory)
        linker.instantiate(store, self._fast_calls)
        return memory, start


def _signature(kind: wasmtime.FuncType) -> tuple[list[str], list[str]]:
    return list(map(str, kind.params)), list(map(str, kind.results))


def _not_implemented(*arguments: int) -> None:
    raise os_error(errno.ENOSYS)
