"""Lets a module call Python functions. This is the only file that uses wasmtime's C interface.

The Python interface converts each argument to an object, which makes a call about ten times as expensive.
"""

from __future__ import annotations

import ctypes
import errno
import os
import traceback
from collections.abc import Callable
from struct import Struct
from typing import Any

import wasmtime
from wasmtime import _ffi

from app.runs.real_programs.virtual.guest.server import INTERNAL_ERROR
from app.runs.real_programs.virtual.guest.wasi.memory import ERROR_NUMBERS

_VALUE_BYTES = 16  # of `wasmtime_val_raw_t`, which is little-endian on every system
_VALUE_FORMATS = {"i32": "I12x", "i64": "Q8x"}
_RESULT = Struct("<I")
_CALLBACK = ctypes.CFUNCTYPE(ctypes.c_size_t, ctypes.c_void_p, ctypes.c_void_p, ctypes.c_void_p, ctypes.c_size_t)
_NO_FINALIZER = ctypes.cast(0, ctypes.CFUNCTYPE(None, ctypes.c_void_p))
_callbacks: list[Any] = []  # wasmtime holds only their addresses


def define_function(
    linker: wasmtime.Linker, module: str, name: str, kind: wasmtime.FuncType, function: Callable[..., None]
) -> None:
    """Define an import that calls `function` with unsigned integers, and returns WASI's number for its OSError."""
    layout = Struct("<" + "".join(_VALUE_FORMATS.get(str(param), "16x") for param in kind.params))
    values_at = (ctypes.c_char * max(layout.size, _VALUE_BYTES)).from_address
    has_result = bool(kind.results)

    def call(environment: int, caller: int, address: int, count: int) -> int:
        values, result = values_at(address or 0), 0
        try:
            function(*layout.unpack_from(values))
        except OSError as error:
            result = ERROR_NUMBERS.get(error.errno or errno.EIO, ERROR_NUMBERS[errno.EIO])
        except (OverflowError, TypeError):  # A number is out of range, or the module has declared other parameters.
            result = ERROR_NUMBERS[errno.EINVAL]
        except BaseException:  # ctypes would ignore it, and return an arbitrary value.
            traceback.print_exc()
            os._exit(INTERNAL_ERROR)
        if has_result:
            _RESULT.pack_into(values, 0, result)
        return 0  # no trap

    _callbacks.append(callback := _CALLBACK(call))
    names = [
        part for text in (module.encode(), name.encode()) for part in (ctypes.create_string_buffer(text), len(text))
    ]
    ffi: Any = _ffi
    pointer = ctypes.cast(callback, ffi.wasmtime_func_unchecked_callback_t)
    if error := ffi.wasmtime_linker_define_func_unchecked(
        linker.ptr(), *names, kind.ptr(), pointer, None, _NO_FINALIZER
    ):
        raise wasmtime.WasmtimeError._from_ptr(error)


def view_of(memory: wasmtime.Memory, store: wasmtime.Store) -> memoryview:
    """Return all of `memory`. The view stays valid when it grows, because the engine never moves a memory."""
    return memoryview(memory.get_buffer_ptr(store)).cast("B")
