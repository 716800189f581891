"""Compiles modules, and keeps the result in the user's cache folder, because a Go module takes seconds."""

from __future__ import annotations

import os
import stat
from contextlib import suppress
from hashlib import blake2b
from pathlib import Path

import wasmtime

from app.runs.real_programs.virtual.guest.server import UnsupportedProgramError
from app.runs.real_programs.virtual.guest.wasi.go_modules import adapt_go_module, is_go_module

CACHE_VERSION = 2  # Increase it when `new_engine` or the changes to a module differ.
MAX_CACHED_MODULES = 20
MAX_STACK_BYTES = 2_000_000
COMPILED, INVALID = 0, 1  # exit statuses of the compiler's process


def new_engine() -> wasmtime.Engine:
    """Return an engine that computes the same on every machine, and that works in a forked process."""
    config = wasmtime.Config()
    config.cranelift_nan_canonicalization = True
    config.wasm_relaxed_simd_deterministic = True
    config.wasm_exceptions = True
    config.max_wasm_stack = MAX_STACK_BYTES
    config.memory_may_move = False
    if os.uname().sysname == "Darwin":
        config.macos_use_mach_ports = False
    return wasmtime.Engine(config)


def load_module(engine: wasmtime.Engine, code: bytes, cache: Path) -> wasmtime.Module:
    """Return `code` as a module, from the folder `cache` if possible. Raise UnsupportedProgramError.

    A compiled module is native code, so a cache that other users can write to is ignored.
    """
    library = Path(wasmtime.__file__).with_name("_bindings.py").read_bytes()  # wasmtime also checks its own version.
    file = cache / f"{blake2b(code + library, digest_size=16, salt=bytes([CACHE_VERSION])).hexdigest()}.cwasm"
    with suppress(OSError, wasmtime.WasmtimeError):
        if _is_private(cache) and _is_private(file):
            module = wasmtime.Module.deserialize_file(engine, str(file))
            file.touch()
            return module
    compiled = _compile_in_child(code)
    _store(file, compiled)
    return wasmtime.Module.deserialize(engine, compiled)


def _is_private(path: Path) -> bool:
    status = path.stat()
    return status.st_uid == os.geteuid() and not status.st_mode & (stat.S_IWGRP | stat.S_IWOTH)


def _compile_in_child(code: bytes) -> bytes:
    """Return `code` as native code. The compiler starts threads, which a process that forks must not have."""
    reader, writer = os.pipe()
    if not (child := os.fork()):
        status = INVALID
        try:
            result, status = _compile(code)
            while result:
                result = result[os.write(writer, result) :]
        finally:
            os._exit(status)
    os.close(writer)
    with os.fdopen(reader, "rb") as pipe:
        output = pipe.read()
    if os.waitpid(child, 0)[1] != COMPILED:
        reason = output.decode(errors="replace") or "the compiler was killed"
        raise UnsupportedProgramError(f"it is not a valid WebAssembly module ({reason}); build it again")
    return output


def _compile(code: bytes) -> tuple[memoryview, int]:
    """Return the native code or the error message, with the exit status that says which it is."""
    engine = new_engine()
    try:
        wasmtime.Module.validate(engine, code)
        module = wasmtime.Module(engine, adapt_go_module(code) if is_go_module(code) else code)
    except wasmtime.WasmtimeError as error:
        return memoryview(str(error).strip().splitlines()[-1].strip().encode()), INVALID
    return memoryview(module.serialize()), COMPILED


def _store(file: Path, compiled: bytes) -> None:
    """Add a module to the cache, and remove those that were used longest ago. The test also runs without a cache."""
    from app.base.storage.files import FileError, remove_file, replace_file

    with suppress(OSError, FileError):
        file.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        if _is_private(file.parent):
            replace_file(file, compiled)
            file.chmod(0o600)
            for old in sorted(file.parent.glob("*.cwasm"), key=os.path.getmtime)[:-MAX_CACHED_MODULES]:
                remove_file(str(old))
