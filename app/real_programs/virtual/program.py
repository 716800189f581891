"""Recognizes the kind of a program, and builds the command line of its fork server."""

from __future__ import annotations

import json
import os
import re
import shlex
import shutil
import sys
from collections.abc import Iterator, Mapping, Sequence
from importlib.util import find_spec
from pathlib import Path
from typing import Any, NamedTuple

from platformdirs import user_cache_path

from app.real_programs.realtime.processes import ProgramError, check_program
from engine.base.install import missing_package

GUEST = Path(__file__).with_name("guest")
ROOT = GUEST.parents[3]
WASM_MAGIC = b"\0asm"
MAX_SHEBANG_BYTES = 512
MAX_INTERPRETERS = 4  # that name each other in #! lines
COMMON_ENVIRONMENT = {"TZ": "UTC"}
SUPPORTED = (
    "Name the program itself, as in `python3 FILE`, `node FILE` or `./node.wasm` (for Go, build it with "
    "GOOS=wasip1 GOARCH=wasm; for Rust and C, see docs/virtual-time.md), or run it in real time, without --virtual-time"
)

_PYTHON = re.compile(r"python(3[\d.]*)?")
_ASSIGNMENT = re.compile(r"([A-Za-z_]\w*)=(.*)", re.DOTALL)
_PYTHON_OPTION = re.compile(r"-([bBdEiIOPqRsSuvx]*)(?:([cmWX])(.*))?", re.DOTALL)


class VirtualTimeProgram(NamedTuple):
    """A program that can run in virtual time. It can be pickled, to run the program in another worker."""

    name: str
    """The first word of its command line, for messages."""
    server_command: tuple[str, ...]
    environment: Mapping[str, str]
    """Variables for the server, in addition to those of Swarmscope."""
    arguments: tuple[str, ...]
    """The arguments of the program itself, without those of its interpreter."""
    starts_slowly: bool = False
    """Whether each process loads its runtime again, so that several should start at once."""

    def warnings(self) -> Iterator[str]:
        """Yield a warning for each argument that seems to be a relative path."""
        for argument in self.arguments:
            path = argument.rpartition("=")[2]
            if not os.path.isabs(path) and os.path.isfile(path):  # noqa: PTH113, PTH117 - these accept any text
                yield f"each node runs in an empty folder of its own, where {path} does not exist; use an absolute path"


def recognize_program(command: Sequence[str]) -> VirtualTimeProgram:
    """Return the program that `command` starts. Raise ProgramError if it is missing or cannot run in virtual time."""
    words, variables = list(command), dict[str, str]()
    for _ in range(2 * MAX_INTERPRETERS):
        if not words:
            break
        if os.name == "posix" and _read_start(words[0]).startswith(WASM_MAGIC):  # It need not be executable.
            return _webassembly(command[0], words[0], words[1:], variables)
        check_program(words)
        file = os.path.abspath(shutil.which(words[0]) or words[0])  # noqa: PTH100 - a venv needs its link unresolved
        name, start = Path(file).name, _read_start(file)
        if _PYTHON.fullmatch(name):
            return _python(command[0], file, words[1:], variables)
        if _is_nodejs(words):
            return _nodejs(command[0], file, words[1:], variables)
        if name == "env":
            words = _after_env(words[1:], variables)
        elif start.startswith(WASM_MAGIC):
            words[0] = file
        elif start.startswith(b"#!"):
            words = [*os.fsdecode(start[2:].partition(b"\n")[0]).split(maxsplit=1), file, *words[1:]]
            words[:2] = [word.strip() for word in words[:2]]
        else:
            break
    what = "it" if not words or words[0] == command[0] else f"its interpreter {words[0]}"
    raise ProgramError(
        f"cannot run {command[0]} in virtual time: {what} is not Python, Node.js or a WebAssembly module. {SUPPORTED}"
    )


def _read_start(file: str) -> bytes:
    try:
        if not Path(file).is_file():
            return b""
        with Path(file).open("rb") as stream:
            return stream.read(MAX_SHEBANG_BYTES)
    except (OSError, ValueError):
        return b""


def _is_nodejs(words: Sequence[str]) -> bool:
    """Return whether the command `words` runs Node.js. Users also call their own programs `node`."""
    *folders, name = Path(words[0]).parts
    return name in ("node", "nodejs") and folders[-1:] in ([], ["bin"]) and words[0] != f"./{name}" and len(words) > 1


def _after_env(words: list[str], variables: dict[str, str]) -> list[str]:
    """Return the command in the arguments of `env`, and add its assignments to `variables`."""
    if words and words[0].startswith("-S"):
        words = [*shlex.split(words[0][2:]), *words[1:]]
    while words and (assignment := _ASSIGNMENT.fullmatch(words[0])):
        variables[assignment[1]] = assignment[2]
        words = words[1:]
    return words


def _server_command(interpreter: Sequence[str], kind: str, **settings: Any) -> tuple[str, ...]:
    return *interpreter, str(GUEST / "start.py"), kind, json.dumps({"root": str(ROOT), **settings})


def _own_server_command(kind: str, **settings: Any) -> tuple[str, ...]:
    """Return the command of a server that runs on Swarmscope's own interpreter."""
    search_path = [folder for folder in sys.path if os.path.isabs(folder)]  # noqa: PTH117
    return _server_command([sys.executable, "-I", "-S"], kind, search_path=search_path, **settings)


def _webassembly(name: str, file: str, arguments: list[str], variables: Mapping[str, str]) -> VirtualTimeProgram:
    if find_spec("wasmtime") is None:
        raise ProgramError(missing_package(name, "wasmtime", "wasm"))
    cache = str(user_cache_path("swarmscope") / "modules")
    command = _own_server_command("wasi", file=file, cache=cache, arguments=arguments, variables=variables)
    return VirtualTimeProgram(name, command, {}, tuple(arguments))


def _nodejs(name: str, executable: str, arguments: list[str], variables: Mapping[str, str]) -> VirtualTimeProgram:
    preload = str(GUEST / "nodejs" / "preload.cjs")
    command = _own_server_command("nodejs", command=[executable, "--require", preload, *arguments])
    # With one thread and no io_uring, operations on files complete in the order in which they began.
    environment = {**variables, **COMMON_ENVIRONMENT, "UV_THREADPOOL_SIZE": "1", "UV_USE_IO_URING": "0"}
    environment["NODE_EXTRA_CA_CERTS"] = ""  # Reading them triples the start-up time, and a node has no network.
    script = next((at for at, word in enumerate(arguments) if not word.startswith("-")), 0)
    return VirtualTimeProgram(name, command, environment, tuple(arguments[script + 1 :]), starts_slowly=True)


def _python(name: str, executable: str, words: list[str], variables: Mapping[str, str]) -> VirtualTimeProgram:
    options, mode, target, arguments = _split_python_arguments(name, words)
    environment = {**variables, **COMMON_ENVIRONMENT}
    if {"-E", "-I"} & set(options):  # These would also ignore the hash seed.
        environment |= {variable: "" for variable in {**os.environ, **variables} if variable.startswith("PYTHON")}
        options += ["-s", "-P"] if "-I" in options else []
    options = [option for option in options if option not in ("-E", "-I", "-R", "-i")]
    environment |= {"PYTHONHASHSEED": "0", "PYTHONUTF8": "1"}
    command = _server_command([executable, *options], "python", mode=mode, target=target, arguments=arguments)
    return VirtualTimeProgram(name, command, environment, tuple(arguments))


def _split_python_arguments(name: str, words: list[str]) -> tuple[list[str], str, str, list[str]]:
    """Return the interpreter's options; `file`, `module` or `code`; that file, module or code; and its arguments."""
    options: list[str] = []
    while words:
        word, *words = words
        if not word.startswith("-"):
            if not os.path.exists(word):  # noqa: PTH110
                raise ProgramError(f"cannot start {word}: there is no such file")
            return options, "file", str(Path(word).absolute()), words
        if word == "--":
            continue
        option = _PYTHON_OPTION.fullmatch(word)
        if option is None or word == "-":
            raise ProgramError(f"cannot run {name} in virtual time with the option {word}; remove it")
        flags, letter, value = option.groups()
        options += [f"-{flag}" for flag in flags]
        if letter and not value and words:
            value, *words = words
        if letter in ("c", "m") and value:
            return options, "module" if letter == "m" else "code", value, words
        options += [f"-{letter}{value}"] if letter else []
    raise ProgramError(f"{name} needs a program to run; name a file after it, or a module with -m")
