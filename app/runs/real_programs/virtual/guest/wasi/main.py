"""Loads the module once, and runs an instance of it in each copy of the server."""

from __future__ import annotations

import os
import sys
from pathlib import Path
from typing import NoReturn

import wasmtime

from app.runs.real_programs.virtual.guest.channel import SimulationChannel
from app.runs.real_programs.virtual.guest.server import RunNode, UnsupportedProgramError
from app.runs.real_programs.virtual.guest.wasi.compiling import load_module, new_engine
from app.runs.real_programs.virtual.guest.wasi.fast_calls import WASI, SharedState, WasiLinker
from app.runs.real_programs.virtual.guest.wasi.go_modules import is_go_module
from app.runs.real_programs.virtual.guest.wasi.host_calls import view_of
from app.runs.real_programs.virtual.guest.wasi.memory import LinearMemory
from app.runs.real_programs.virtual.guest.wasi.system import SystemFunctions

CORE_MODULE = b"\0asm\x01\0\0\0"
MAX_MODULE_BYTES = 500_000_000
MAX_MEMORY_BYTES = 1 << 30
PROGRAM_NAME = "node.wasm"  # The real path would change the module's memory, and so the times of its collections.
DEFAULT_VARIABLES = {"PWD": "/", "TMPDIR": "/", "HOME": "/"}
TRAP_STATUS = 134
BUILD_ADVICE = "build a program for WASI preview 1: GOOS=wasip1 for Go, or the target wasm32-wasip1 for Rust and C"


def prepare(file: str, cache: str, arguments: list[str], variables: dict[str, str]) -> RunNode:
    """Return the function that runs the module in `file`. Raise UnsupportedProgramError."""
    code = _read_module(Path(file))
    engine = new_engine()
    module = load_module(engine, code, Path(cache))
    linker = WasiLinker(engine, module, _check_interface(module), Path(cache))
    is_input_blocking = not is_go_module(code)

    def run_node() -> NoReturn:
        channel = SimulationChannel()
        store = wasmtime.Store(engine)
        store.set_limits(memory_size=MAX_MEMORY_BYTES)
        exported: list[wasmtime.Memory] = []
        memory = LinearMemory(lambda: view_of(exported[0], store) if exported else memoryview(b""))
        system = SystemFunctions(
            channel,
            channel.open(),
            memory,
            [PROGRAM_NAME, *arguments],
            DEFAULT_VARIABLES | variables,
            is_input_blocking=is_input_blocking,
        )
        state = SharedState(system)
        try:
            own_memory, start = linker.instantiate(store, state)
            exported.append(own_memory)
            start(store)
        except (wasmtime.Trap, wasmtime.WasmtimeError) as error:
            if state.view:
                state.collect()
            system.flush()
            print(f"{error}\nError: {str(error).strip().splitlines()[-1].strip()}", file=sys.stderr, flush=True)
            os._exit(TRAP_STATUS)
        state.collect()
        system.proc_exit(0)

    return run_node


def _read_module(file: Path) -> bytes:
    try:
        if file.stat().st_size > MAX_MODULE_BYTES:
            raise UnsupportedProgramError(f"it is larger than {MAX_MODULE_BYTES // 1_000_000} MB, which is the limit")
        code = file.read_bytes()
    except OSError as error:
        raise UnsupportedProgramError(error.strerror) from None
    if len(code) >= len(CORE_MODULE) and not code.startswith(CORE_MODULE):
        raise UnsupportedProgramError(f"it is a component, and not a module; {BUILD_ADVICE}")
    return code


def _check_interface(module: wasmtime.Module) -> dict[str, wasmtime.FuncType]:
    """Return the functions that `module` imports. Raise UnsupportedProgramError unless it is a command for WASI."""
    functions = {}
    for entry in module.imports:
        kind = entry.type
        if entry.module != WASI or not isinstance(kind, wasmtime.FuncType):
            name = f"{entry.module}.{entry.name}"[:80]
            raise UnsupportedProgramError(f"it imports {name!r}; {BUILD_ADVICE}, without threads")
        functions[entry.name or ""] = kind
    exports = {entry.name: entry.type for entry in module.exports}
    memory = exports.get("memory")
    if not (isinstance(exports.get("_start"), wasmtime.FuncType) and isinstance(memory, wasmtime.MemoryType)):
        raise UnsupportedProgramError(f"it does not export _start and memory, so it is a library; {BUILD_ADVICE}")
    if memory.is_shared or memory.is_64:
        raise UnsupportedProgramError(f"it has a shared or a 64-bit memory; {BUILD_ADVICE}, without threads")
    return functions
