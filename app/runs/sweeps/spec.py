"""The definition of a sweep, and its file `sweep.toml`."""

import tomllib
from pathlib import Path
from typing import Any

import msgspec
from msgspec import Struct
from msgspec.structs import replace

from app.base.storage.files import FileError, shell_quote
from app.base.storage.old_encodings import read_stored_text
from app.base.system.platforms import portable_path, program_command
from app.program import PROGRAM
from engine.tools.sweep.ranges import format_value
from scenarios.inputs.text import MEGABYTE, FileType

SPEC_FILE = "sweep.toml"
SPEC_FILE_TYPE = FileType("sweep definition", 50 * MEGABYTE)
VERSION = 2
"""The version of the file's format. Releases up to 2.0.0 wrote 1. Before 0.2.0, it had no `inputs` or `safety`."""
UNVERSIONED = 1  # releases before 0.2.0 wrote no version
HEADER = f"# `{PROGRAM} sweep FOLDER` resumes this sweep and shows its results.\n"


class SweepSpec(Struct, frozen=True, omit_defaults=True, forbid_unknown_fields=True):
    """A scenario, the values of its parameters, `seeds` seeds starting at `seed`, the number
    of points of a Latin hypercube, the end time in seconds, and the text of the script."""

    scenario: str
    source: str = ""
    """The hash of the scenario's code. It is only compared for a user's scenario file."""
    until: float | None = None
    script: str = ""
    seeds: int = 1
    seed: int = 0
    latin: int | None = None
    params: dict[str, Any] = {}
    safety: tuple[str, ...] = ()
    """The names of the safety invariants, to count violations without loading the scenario."""
    inputs: dict[str, str] = {}
    """The SHA-256 hash of each input file, by path."""
    modules: dict[str, str] = {}
    """The hash of each of the user's other modules that the scenario imports, by name."""
    version: int = VERSION

    @property
    def is_from_newer_release(self) -> bool:
        """Whether the file has a format that this release must not write to."""
        return self.version > VERSION

    @property
    def has_old_values(self) -> bool:
        """Whether the rows are from a release that replaced some values. See `scenarios.old_values`."""
        return self.version < 2

    def as_toml(self) -> bytes:
        """Return the content of the file. Raises FileError."""
        import tomlkit  # imported late, because most commands write no TOML

        stored = replace(
            self,
            scenario=portable_path(self.scenario),
            inputs={portable_path(path): digest for path, digest in self.inputs.items()},
        )
        text = tomlkit.dumps({"version": self.version, **msgspec.to_builtins(stored)})
        try:
            return f"{HEADER}\n{text}".encode()
        except UnicodeEncodeError:
            raise FileError(f"{SPEC_FILE} cannot hold a name that is not UTF-8; rename the input file") from None

    def as_command(self, folder: str, script_file: str) -> str:
        """Return the command that runs this sweep into `folder`. `script_file` holds its script, if it has one."""
        words = [program_command(), "sweep", shell_quote(self.scenario)]
        words += [f"-p {shell_quote(f'{name}={_format_values(value)}')}" for name, value in self.params.items()]
        words.append(f"--seeds {self.seeds}")
        for option, value in (("--seed", self.seed or None), ("--lhs", self.latin), ("--until", self.until)):
            if value is not None:
                words.append(f"{option} {value}")
        if self.script:
            words.append(f"--script {shell_quote(script_file)}")
        return " ".join([*words, "--out", shell_quote(folder)])


def _format_values(values: Any) -> str:
    """Return a parameter's values as they are written after `-p`: separated by commas, and quoted where needed."""
    if not isinstance(values, list):
        return format_value(values)
    texts = [format_value(value) for value in values]
    return ",".join(['"' + text.replace('"', '""') + '"' if {",", '"'} & set(text) else text for text in texts])


def read_spec(file: Path) -> SweepSpec:
    """Read a `sweep.toml`. In a newer format, unknown fields are ignored. Raises FileError."""
    try:
        values = tomllib.loads(read_stored_text(file, SPEC_FILE_TYPE))
        version = values.setdefault("version", UNVERSIONED)
        if isinstance(version, int) and version > VERSION:
            return _read_newer(file, values)
        return msgspec.convert(values, SweepSpec)
    except (ValueError, RecursionError) as error:
        raise FileError(f"{file} is not a valid sweep definition: {error}") from None


def newer_release_message(file: Path) -> str:
    """Return the explanation for a `sweep.toml` with a newer format."""
    return f"{file} was written by a newer release of Swarmscope and is left unchanged; upgrade to resume the sweep"


def _read_newer(file: Path, values: dict[str, Any]) -> SweepSpec:
    try:
        return msgspec.convert(
            {name: values[name] for name in SweepSpec.__struct_fields__ if name in values}, SweepSpec
        )
    except ValueError:
        raise FileError(newer_release_message(file)) from None
