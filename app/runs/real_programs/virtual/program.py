"""Recognizes the kind of a program, and builds the command line of its fork server."""

import json
import os
import re
import sys
from collections.abc import Mapping, Sequence
from importlib.util import find_spec
from pathlib import Path
from typing import Any, NamedTuple

from platformdirs import user_cache_path

from app.base.system.platforms import require_posix
from app.runs.real_programs.realtime.processes import ProgramError, check_executable
from app.runs.real_programs.virtual.advice import (
    REAL_TIME_ADVICE,
    build_advice,
    refusal,
    relative_path_warnings,
    variable_warnings,
)
from app.runs.real_programs.virtual.go_build import build_module
from app.runs.real_programs.virtual.invocation import Invocation, Runtime
from app.runs.real_programs.virtual.launchers import follow_launcher, shared_value_warnings
from engine.base.install import missing_package
from engine.base.module_names import IMPORT_ROOT

GUEST = Path(__file__).with_name("guest")
MAX_WRAPPERS = 8  # `env` commands and #! lines that name each other
COMMON_ENVIRONMENT = {"TZ": "UTC"}
NODEJS_ENVIRONMENT = {
    # With one thread and no io_uring, operations on files complete in the order in which they began.
    "UV_THREADPOOL_SIZE": "1",
    "UV_USE_IO_URING": "0",
    "NODE_EXTRA_CA_CERTS": "",  # Reading them triples the start-up time, and a node has no network.
    "TSX_DISABLE_CACHE": "1",  # The cache reads the clock, so a run would depend on its content.
}

_SHELLS = ("sh", "ash", "bash", "dash", "ksh", "zsh")
_SHELL_VARIABLES = ("_", "OLDPWD", "PWD", "SHLVL")
_PYTHON_LAUNCHERS = ("hatch", "pdm", "pipenv", "pipx", "poetry", "uv")
_NODEJS_MODULE_OPTIONS = {"--import", "--loader", "--experimental-loader"}
_NODEJS_OPTIONS_WITH_VALUE = {
    *_NODEJS_MODULE_OPTIONS,
    *("-r", "--require", "-C", "--conditions", "-e", "--eval", "-p", "--print", "--env-file", "--env-file-if-exists"),
    *("--disable-warning", "--input-type", "--title", "--unhandled-rejections"),
}
_PYTHON_OPTION = re.compile(r"-([bBdEiIOPqRsSuvx]*)(?:([cmWX])(.*))?", re.DOTALL)


class VirtualTimeProgram(NamedTuple):
    """A program that can run in virtual time. It can be pickled, to run the program in another worker."""

    name: str
    """The first word of its command line, for messages."""
    runtime: Runtime
    server_command: tuple[str, ...]
    environment: Mapping[str, str]
    """Variables for the server, in addition to those of Swarmscope."""
    folder: Path
    """The working directory that the program has in real time."""
    notices: tuple[str, ...]

    @property
    def starts_slowly(self) -> bool:
        """Whether each process loads its runtime again, so that several should start at once."""
        return self.runtime == "nodejs"

    def warnings(self) -> list[str]:
        """Return what the program may need, and has only in real time."""
        return list(self.notices)


def recognize_program(command: Sequence[str]) -> VirtualTimeProgram:
    """Return the program that `command` starts. This may run a launcher or Go's compiler.

    Raise ProgramError if the program is missing or cannot run in virtual time.
    """
    require_posix("running real programs")
    name, given = command[0], Invocation(tuple(command), Path.cwd())
    direct = _unwrap(given)
    node, warnings = follow_launcher(name, given) if _may_be_launcher(direct) else (direct, [])
    if (runtime := node.runtime) is None:
        what = "it" if node.file == given.file else f"it starts {node.words[0]}, which"
        raise refusal(name, f"{what} is not Python, Node.js or a WebAssembly module", build_advice(node))
    if node is not direct and runtime == "go":  # A module's memory must not depend on the user's shell.
        node = node._replace(
            variables={key: value for key, value in node.variables.items() if key not in _SHELL_VARIABLES}
        )
    program = {"python": _python, "nodejs": _nodejs, "wasi": _webassembly, "go": _webassembly}[runtime](name, node)
    if Path(direct.file).name in _SHELLS:
        script = next((word for word in direct.words[1:] if not word.startswith("-")), "")
        warnings += shared_value_warnings(script)
    if unset := [f"-u{variable}" for variable in node.unset if variable not in program.environment]:
        program = program._replace(server_command=("/usr/bin/env", *unset, *program.server_command))
    return program._replace(notices=(*program.notices, *warnings))


def _unwrap(invocation: Invocation) -> Invocation:
    """Follow `env` and #! lines. Raise ProgramError if an executable is missing."""
    for _ in range(MAX_WRAPPERS):
        if invocation.runtime != "wasi":  # A module need not be executable.
            check_executable([invocation.file] if "PATH" in invocation.variables else invocation.words)
        if invocation.runtime or not (inner := invocation.unwrap()):
            break
        invocation = inner
    return invocation


def _may_be_launcher(invocation: Invocation) -> bool:
    """Return whether `invocation` may start the node as another program. Poetry and npx are scripts themselves."""
    arguments = invocation.words[1:]
    if invocation.runtime is None:
        return bool(arguments) and not any(word.endswith(".wasm") for word in arguments)
    if invocation.runtime not in ("python", "nodejs"):
        return False
    script = Path(next((word for word in arguments if not word.startswith("-")), ""))
    is_installed = script.parent.name in ("bin", ".bin", "condabin") and not script.suffix
    return is_installed or "node_modules" in script.parts or str(script) in _PYTHON_LAUNCHERS


def _server_command(interpreter: Sequence[str], kind: str, **settings: Any) -> tuple[str, ...]:
    return *interpreter, str(GUEST / "start.py"), kind, json.dumps({"root": str(IMPORT_ROOT), **settings})


def _own_server_command(kind: str, **settings: Any) -> tuple[str, ...]:
    """Return the command of a server that runs on Swarmscope's own interpreter."""
    search_path = [folder for folder in sys.path if os.path.isabs(folder)]  # noqa: PTH117
    return _server_command([sys.executable, "-I", "-S"], kind, search_path=search_path, **settings)


def _webassembly(name: str, node: Invocation) -> VirtualTimeProgram:
    if find_spec("wasmtime") is None:
        raise ProgramError(f"{missing_package(name, 'wasmtime', 'wasm')}. {REAL_TIME_ADVICE}")
    file, arguments = build_module(node) if node.runtime == "go" else (node.file, node.words[1:])
    cache = str(user_cache_path("swarmscope") / "modules")
    command = _own_server_command("wasi", file=file, cache=cache, arguments=arguments, variables=node.variables)
    notices = *relative_path_warnings(arguments, node.folder, is_module=True), *variable_warnings(file, node)
    return VirtualTimeProgram(name, "wasi", command, {}, node.folder, notices)


def _nodejs(name: str, node: Invocation) -> VirtualTimeProgram:
    words, end = node.words[1:], 0
    while end < len(words) and words[end].startswith("-") and words[end] != "--":
        end += 2 if words[end] in _NODEJS_OPTIONS_WITH_VALUE else 1
    first_argument = end + (2 if words[end : end + 1] == ("--",) else 1)
    options, script, arguments = words[:end], words[end:first_argument], words[first_argument:]
    if script and "node_modules" in Path(os.path.realpath(node.folder / script[-1])).parts:
        # A runner such as ts-node loads the program itself, in the node's folder.
        arguments = tuple(str(node.folder / word) if word.endswith((".ts", ".js")) else word for word in arguments)
    preloads = ["--trace-sigint", "--require", str(GUEST / "nodejs" / "preload.cjs")]
    command = [node.file, *preloads, *_with_folder_change(options, node.environment), *script, *arguments]
    environment = {**node.variables, **COMMON_ENVIRONMENT, **NODEJS_ENVIRONMENT}
    notices = tuple(relative_path_warnings(arguments, node.folder))
    return VirtualTimeProgram(
        name, "nodejs", _own_server_command("nodejs", command=command), environment, node.folder, notices
    )


def _with_folder_change(options: Sequence[str], environment: Mapping[str, str]) -> list[str]:
    """Return the `options` of Node.js with one that enters the node's folder after the last preloaded module."""
    names = {word.partition("=")[0] for word in (*options, *environment.get("NODE_OPTIONS", "").split())}
    file = GUEST / "nodejs" / "enter_folder.cjs"
    # --import changes how Node.js loads a CommonJS program, so it is used only after another one.
    change = f"--import={file.as_uri()}" if names & _NODEJS_MODULE_OPTIONS else f"--require={file}"
    preloads = {"-r", "--require", *_NODEJS_MODULE_OPTIONS}
    ends = [at + (1 if "=" in word else 2) for at, word in enumerate(options) if word.partition("=")[0] in preloads]
    end = max(ends, default=0)
    return [*options[:end], change, *options[end:]]


def _python(name: str, node: Invocation) -> VirtualTimeProgram:
    options, mode, target, arguments = _split_python_arguments(name, list(node.words[1:]), node.folder)
    environment = {**node.variables, **COMMON_ENVIRONMENT}
    if {"-E", "-I"} & set(options):  # These would also ignore the hash seed.
        environment |= {variable: "" for variable in node.environment if variable.startswith("PYTHON")}
        options += ["-s", "-P"] if "-I" in options else []
    options = [option for option in options if option not in ("-E", "-I", "-R", "-i")]
    environment |= {"PYTHONHASHSEED": "0", "PYTHONUTF8": "1"}
    command = _server_command([node.file, *options], "python", mode=mode, target=target, arguments=arguments)
    notices = tuple(relative_path_warnings(arguments, node.folder))
    return VirtualTimeProgram(name, "python", command, environment, node.folder, notices)


def _split_python_arguments(name: str, words: list[str], folder: Path) -> tuple[list[str], str, str, list[str]]:
    """Return the interpreter's options; `file`, `module` or `code`; that file, module or code; and its arguments."""
    options: list[str] = []
    while words:
        word, *words = words
        if not word.startswith("-"):
            if not os.path.exists(folder / word):  # noqa: PTH110
                raise ProgramError(f"cannot start {word}: there is no such file")
            return options, "file", str(folder / word), words
        if word == "--":
            continue
        option = _PYTHON_OPTION.fullmatch(word)
        if option is None or word == "-":
            raise refusal(name, f"Python's option {word} is not supported; remove it")
        flags, letter, value = option.groups()
        options += [f"-{flag}" for flag in flags]
        if letter and not value and words:
            value, *words = words
        if letter in ("c", "m") and value:
            return options, "module" if letter == "m" else "code", value, words
        options += [f"-{letter}{value}"] if letter else []
    raise ProgramError(f"{name} needs a program to run; name a file after it, or a module with -m")
