"""Explains why a program does not work in virtual time, and what to do instead."""

import mmap
import os
import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from pathlib import Path

from app.runs.real_programs.realtime.processes import ProgramError
from app.runs.real_programs.virtual.invocation import Invocation
from app.runs.real_programs.virtual.missing_files import find_missing_path
from engine.base.quoting import join_words, quote_word
from scenarios.real_programs.node.protocol import shorten

REAL_TIME_ADVICE = "To use the real clock, test without --virtual-time, or search with --hunt --real-time"
LINES_SEARCHED = 100  # at the end of standard error
MIN_VARIABLE_CHARS = 3  # A shorter name occurs in any module by chance.

_OWN_FOLDER = "each node runs in an empty folder of its own"
_THREAD_FAILURE = re.compile(r"failed to spawn thread|can't spawn worker thread|thread constructor failed")
_SYSTEM_VARIABLE = re.compile(
    r"PATH|HOME|(OLD)?PWD|USER(NAME)?|(LOG|HOST)?NAME|SHELL|SHLVL|TERM|LANG|TE?MP(DIR)?|LESS|MAIL|LINES|COLUMNS|ENV"
    r"|GO(ROOT|PATH|OS|ARCH|CACHE|FLAGS)|(LC|XDG|SSL|CGO|CARGO)_.*|.*_PROXY|[^A-Z].*"
)


def refusal(name: str, reason: str, advice: str = "") -> ProgramError:
    """Return the error for the program `name`. `reason` is a clause, and `advice` a sentence without its full stop."""
    sentences = [f"cannot run {name} in virtual time: {reason}", advice, REAL_TIME_ADVICE]
    return ProgramError(". ".join(filter(None, sentences)))


def build_advice(native: Invocation) -> str:
    """Return how to run the `native` program as WebAssembly, according to the compiler that built it."""
    if module := next((word for word in native.words[1:] if word.endswith(".wasm")), None):
        return f"Name the module itself: `-- {quote_word(str(native.folder / module))}`"
    marks = _find_texts(native.file, ["Go buildinf:", "/rustc/"])
    if "Go buildinf:" in marks:
        return f"In the folder of its source, use `-- {join_words(['go', 'run', '.', *native.words[1:]])}`"
    if marks and Path(native.file).parent.name in ("debug", "release"):
        module = join_words([f"target/wasm32-wasip1/release/{Path(native.file).name}.wasm", *native.words[1:]])
        return f"If it has no threads, run `cargo build --release --target wasm32-wasip1`, and use `-- {module}`"
    return "For Go, Rust and C, see docs/virtual-time.md"


def relative_path_warnings(arguments: Sequence[str], folder: Path, *, is_module: bool = False) -> Iterator[str]:
    """Yield a warning for each of the program's `arguments` that is the relative path of a file in `folder`."""
    for argument in arguments:
        path = argument.rpartition("=")[2]
        if not os.path.isabs(path) and os.path.isfile(folder / path):  # noqa: PTH113, PTH117 - these accept any text
            yield f"{_OWN_FOLDER}, where {path} does not exist; {_file_advice(is_module)}"


def variable_warnings(module: str, invocation: Invocation) -> Iterator[str]:
    """Yield a warning about the variables of Swarmscope's environment whose names occur in the file `module`.

    They are not passed, because they would change the module's memory, and so the run, from one shell to the next.
    """
    withheld = sorted(invocation.environment.keys() - invocation.variables.keys())
    own = [name for name in withheld if len(name) >= MIN_VARIABLE_CHARS and not _SYSTEM_VARIABLE.fullmatch(name)]
    if names := _find_texts(module, own):
        assignments = " ".join(f'{name}="${name}"' for name in names)
        yield (
            f"a WebAssembly module does not inherit the environment; if it reads {' or '.join(names)}, "
            f"use `-- env {assignments} {invocation}`"
        )


def missing_file_hint(log: Sequence[str], own_folder: Path, user_folder: Path, *, is_module: bool) -> str:
    """Return a clause if the `log` of a node names a missing file or module that exists outside its `own_folder`."""
    path = find_missing_path(log[-LINES_SEARCHED:], own_folder, user_folder, is_confined=is_module)
    return path and f"; {shorten(path)} exists, but {_OWN_FOLDER}, so {_file_advice(is_module)}"


def has_thread_failure(log: Sequence[str]) -> bool:
    """Return whether the `log` of a module ends with the error of Rust, tokio or C++ for a new thread."""
    return any(map(_THREAD_FAILURE.search, log[-LINES_SEARCHED:]))


def _file_advice(is_module: bool) -> str:
    return "embed the file in the module" if is_module else "use an absolute path"


def _find_texts(file: str, texts: Sequence[str]) -> list[str]:
    with (
        suppress(OSError, ValueError),
        Path(file).open("rb") as stream,
        mmap.mmap(stream.fileno(), 0, access=mmap.ACCESS_READ) as content,
    ):
        return [text for text in texts if content.find(os.fsencode(text)) >= 0]
    return []
