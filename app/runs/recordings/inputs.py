"""Store a run's input files (ballots, traces, topologies) in its recording, and restore them for a replay."""

import hashlib
import os
import re
import zlib
from base64 import b64decode, b64encode
from contextlib import suppress
from functools import cache
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple

from platformdirs import user_cache_path

from app.base.storage.files import FileError, replace_file
from app.base.system.platforms import IS_WINDOWS, portable_path, spellings_of_stored_path
from app.runs.recordings.recording import Recording, RecordingError, StoredInput
from engine.base.errors import ParameterError
from engine.declarations.params import all_file_parameters
from engine.declarations.scenario import Scenario
from scenarios.inputs.excerpts import input_excerpts
from scenarios.inputs.text import MEGABYTE, user_path

MAX_EMBEDDED_BYTES = 5 * MEGABYTE


class InputSnapshot(NamedTuple):
    """The input files that a recording stores, and the values that it stores for the parameters of all inputs."""

    files: dict[str, StoredInput]
    values: dict[str, str]


def snapshot_inputs(scenario: Scenario) -> InputSnapshot:
    """Return what the run of `scenario` uses of its inputs, by parameter name. Pipes and devices are left out."""
    given = {name: str(getattr(scenario.params, name)) for name in all_file_parameters(scenario.params)}
    paths = {name: path for name in given if os.path.isfile(path := user_path(given[name]))}  # noqa: PTH113 - never raises
    values = {name: portable_path(value) for name, value in given.items()}
    try:
        large = [name for name, path in paths.items() if path.stat().st_size > MAX_EMBEDDED_BYTES]
        excerpts = input_excerpts(scenario, large)
    except FileError, OSError, ParameterError:  # A file has changed since the run read it.
        return InputSnapshot({}, values)
    values |= {name: text for name, text in excerpts.items() if name not in given or not text}
    files = {}
    for name, path in paths.items():
        if excerpts.get(name) == "":
            continue
        with suppress(OSError):  # The scenario reports an unreadable file when it needs it.
            files[name] = _snapshot_file(path, excerpts.get(name))
            if files[name].data and Path(given[name]).anchor:  # A replay needs only the name of an embedded file.
                values[name] = f"./{path.name}"
    return InputSnapshot(files, values)


def _snapshot_file(path: Path, excerpt: str | None) -> StoredInput:
    """Embed the `excerpt` of the file, or all of it if there is none. Refer to a file that is too large."""
    size = path.stat().st_size
    if size <= MAX_EMBEDDED_BYTES:
        content = path.read_bytes() if excerpt is None else excerpt.encode()
        if len(content) <= MAX_EMBEDDED_BYTES:
            data = b64encode(zlib.compress(content)).decode()
            return StoredInput(hashlib.sha256(content).hexdigest(), len(content), data)
    return StoredInput(_sha256(path), size, path=str(path.absolute()))


def restore_inputs(recording: Recording, file: str) -> Recording:
    """Return `recording`, read from `file`, with each input parameter pointing at the recorded contents.

    Raises RecordingError if an input is missing or damaged. A large input that has changed gives a warning.
    """
    params = dict(recording.params)
    warnings = list(recording.warnings)
    originals = []
    for name, stored in recording.inputs.items():
        given = params.get(name, str(getattr(recording.kind.Params(), name, "")))
        original = _existing([user_path(spelling) for spelling in spellings_of_stored_path(given)])
        originals.append(str(original))
        if not stored.path:
            if not _has_contents(original, stored):
                params[name] = str(_extract(stored, original.name, file))
            elif original != user_path(given):
                params[name] = str(original)
            continue
        beside = _existing(
            [Path(os.path.normpath(Path(file).parent / spelling)) for spelling in spellings_of_stored_path(stored.path)]
        )
        candidates = [path for path in (original, beside) if os.path.isfile(path)]  # noqa: PTH113 - never raises
        if not candidates:
            raise RecordingError(
                f"{file} needs the input file {beside} ({stored.size:,} bytes), which was too large to embed; "
                "copy that file there"
            )
        unchanged = next((path for path in candidates if _has_contents(path, stored)), None)
        params[name] = str(unchanged or candidates[-1])
        if unchanged is None:
            warnings.append(f"The input file {params[name]} has changed since it was recorded.")
    return recording._replace(params=params, warnings=tuple(warnings), original_inputs=tuple(originals))


def _existing(paths: list[Path]) -> Path:
    """Return the first of `paths` that is a file, or else the last."""
    return next(filter(os.path.isfile, paths), paths[-1])


def _extract(stored: StoredInput, name: str, file: str) -> Path:
    """Write an embedded input to the cache and return its path. `name` is kept because the suffix selects a reader."""
    try:
        content = zlib.decompressobj().decompress(b64decode(stored.data), MAX_EMBEDDED_BYTES)
    except ValueError, zlib.error:
        content = b""
    if hashlib.sha256(content).hexdigest() != stored.sha256:
        raise RecordingError(f"{file}: the embedded input file {name} is damaged; use an unmodified copy of {file}")
    return cache_input(content, name, file)


def cache_input(content: bytes, name: str, file: str, folder: str = "") -> Path:
    """Write an input of the recording `file` to the cache as `folder/name`, and return its path.

    Raises RecordingError.
    """
    stored = StoredInput(hashlib.sha256(content).hexdigest(), len(content))
    relative = Path(stored.sha256[:16], folder, re.sub(r"[^\w.-]", "_", name)[-60:].lstrip(".") or "input")
    path = user_cache_path("swarmscope") / "inputs" / relative
    if _has_contents(path, stored):
        return path
    with suppress(FileError):
        replace_file(path, content)
        return path
    try:
        fallback = Path(_temporary_folder().name) / relative
        replace_file(fallback, content)
    except FileError, OSError:
        advice = "make that folder writable" if IS_WINDOWS else "set XDG_CACHE_HOME to a writable folder"
        raise RecordingError(f"cannot extract the input file of {file} to {path}; {advice}") from None
    return fallback


@cache
def _temporary_folder() -> TemporaryDirectory[str]:
    """Return a folder that is removed when the process exits."""
    return TemporaryDirectory(prefix="swarmscope-")


def _has_contents(path: Path, stored: StoredInput) -> bool:
    try:
        return path.is_file() and path.stat().st_size == stored.size and _sha256(path) == stored.sha256
    except OSError, ValueError:
        return False


def _sha256(path: Path) -> str:
    with path.open("rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()
