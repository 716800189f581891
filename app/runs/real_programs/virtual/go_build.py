"""Builds the WebAssembly module for a `go run` command."""

import os
import subprocess
from collections.abc import Sequence
from contextlib import suppress
from hashlib import blake2b
from itertools import takewhile
from pathlib import Path

from platformdirs import user_cache_path

from app.base.storage.files import FileError, remove_file
from app.runs.real_programs.realtime.processes import ProgramError, start_guardian
from app.runs.real_programs.virtual.advice import refusal
from app.runs.real_programs.virtual.invocation import Invocation
from scenarios.real_programs.node.protocol import shorten

TARGET = {"GOOS": "wasip1", "GOARCH": "wasm", "CGO_ENABLED": "0"}
MAX_BUILDS = 20
MAX_ERROR_CHARS = 400
_FLAGS_WITH_VALUE = {
    *("C", "asmflags", "buildmode", "compiler", "covermode", "coverpkg", "exec", "gccgoflags", "gcflags"),
    *("installsuffix", "ldflags", "mod", "modfile", "overlay", "p", "pgo", "pkgdir", "tags", "toolexec"),
}


def build_module(go_run: Invocation) -> tuple[str, tuple[str, ...]]:
    """Build the program of `go_run`, and return the module's path and the program's arguments. Raise ProgramError."""
    words = list(go_run.words[1:])
    words.remove("run")
    flags, sources, arguments = split_arguments(words)
    key = blake2b(ascii((go_run.folder, flags, sources)).encode(), digest_size=16).hexdigest()
    module = user_cache_path("swarmscope") / "go" / f"{key}.wasm"  # Go does not link a module that is up to date.
    command = [go_run.file, "build", *flags, "-buildvcs=false", "-o", str(module), *sources]
    try:
        guardian, connection = start_guardian(
            command, {**go_run.variables, **TARGET}, stdin=subprocess.DEVNULL, cwd=go_run.folder
        )
    except OSError as error:
        raise ProgramError(f"cannot start go: {error.strerror}") from None
    with guardian, connection, connection.makefile("rb") as reports:
        log = guardian.communicate()[1].decode(errors="replace").splitlines()
        if b"exit 0\n" not in reports:
            errors = "; ".join(line.strip() for line in log if not line.startswith(("#", "go: downloading")))
            reason = f"`GOOS=wasip1 GOARCH=wasm go build` failed ({shorten(errors, MAX_ERROR_CHARS)})"
            raise refusal(f"`{go_run}`", reason)
    _remove_old_builds(module.parent)
    return str(module), tuple(arguments)


def split_arguments(words: Sequence[str]) -> tuple[Sequence[str], Sequence[str], Sequence[str]]:
    """Return the build flags, the package or files, and the program's arguments in the `words` after `go run`."""
    start = 0
    while start < len(words) and words[start].startswith("-"):
        start += 2 if words[start].lstrip("-") in _FLAGS_WITH_VALUE else 1
    if start >= len(words):
        raise ProgramError("go run needs a package or files; for the current folder, write `go run .`")
    sources = list(takewhile(lambda word: word.endswith(".go"), words[start:])) or [words[start]]
    return words[:start], sources, words[start + len(sources) :]


def _remove_old_builds(folder: Path) -> None:
    with suppress(OSError, FileError):
        for old in sorted(folder.glob("*.wasm"), key=os.path.getmtime)[:-MAX_BUILDS]:
            remove_file(str(old))
