"""A command line with its folder and environment, and the runtime that it names."""

import os
import re
import shlex
import shutil
from collections.abc import Mapping
from pathlib import Path
from typing import Literal, NamedTuple

WASM_MAGIC = b"\0asm"
MAX_SHEBANG_BYTES = 512

Runtime = Literal["python", "nodejs", "wasi", "go"]

_PYTHON = re.compile(r"[Pp]ython(3[\d.]*)?")  # The process of a macOS framework build is named Python.
_ASSIGNMENT = re.compile(r"([A-Za-z_]\w*)=(.*)", re.DOTALL)


class Invocation(NamedTuple):
    """The command `words` in `folder`. Its environment is Swarmscope's, with `variables` and without those `unset`."""

    words: tuple[str, ...]
    folder: Path
    variables: Mapping[str, str] = {}
    unset: tuple[str, ...] = ()

    def __str__(self) -> str:
        return shlex.join(self.words)

    @property
    def environment(self) -> dict[str, str]:
        return {name: value for name, value in {**os.environ, **self.variables}.items() if name not in self.unset}

    @property
    def file(self) -> str:
        """The absolute path of the executable. Links are not resolved, because a virtual environment needs its own."""
        name = self.words[0]
        search_path = os.pathsep.join(str(self.folder / entry) for entry in os.get_exec_path(self.environment))
        is_local = os.sep in name or _read_start(self.folder / name).startswith(WASM_MAGIC)
        found = None if is_local else shutil.which(name, path=search_path)
        return os.path.normpath(found or self.folder / name)

    @property
    def runtime(self) -> Runtime | None:
        """The runtime that the command starts directly, if virtual time supports it. `go` stands for `go run`."""
        file = Path(self.file)
        if _read_start(file).startswith(WASM_MAGIC):
            return "wasi"
        if _PYTHON.fullmatch(file.name):
            return "python"
        if file.name == "go" and "run" in self.words[1:4]:  # It may follow `-C FOLDER`.
            return "go"
        is_installed = file.name == self.words[0] or Path(self.words[0]).parent.name == "bin"
        if file.name in ("node", "nodejs") and is_installed and self.words[1:]:  # Users also name their programs so.
            return "nodejs"
        return None

    def unwrap(self) -> Invocation | None:
        """Return the command that `env` or a #! line runs, or None if there is none or `env` has other options."""
        file, arguments = self.file, self.words[1:]
        if Path(file).name == "env":
            return self._after_env(arguments)
        start = _read_start(Path(file))
        interpreter = os.fsdecode(start[2:].partition(b"\n")[0]).strip().split(maxsplit=1)
        return self._replace(words=(*interpreter, file, *arguments)) if start[:2] == b"#!" and interpreter else None

    def _after_env(self, words: tuple[str, ...]) -> Invocation | None:
        variables = dict(self.variables)
        if words and words[0].startswith("-S"):
            try:
                words = (*shlex.split(words[0][2:]), *words[1:])
            except ValueError:
                return None
        while words and (assignment := _ASSIGNMENT.fullmatch(words[0])):
            variables[assignment[1]] = assignment[2]
            words = words[1:]
        return self._replace(words=words, variables=variables) if words and not words[0].startswith("-") else None


def _read_start(file: Path) -> bytes:
    try:
        if not file.is_file():
            return b""
        with file.open("rb") as stream:
            return stream.read(MAX_SHEBANG_BYTES)
    except OSError, ValueError:
        return b""
