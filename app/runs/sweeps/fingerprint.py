"""Identifies the code and files that a sweep's results depend on, so that machines can be compared."""

from collections.abc import Iterable
from hashlib import sha256
from pathlib import Path

from app.runs.recordings.source import hash_of_file, hash_source
from app.version import __version__
from engine.base.module_names import ROOT, as_in_checkout
from engine.declarations.scenario import Scenario
from scenarios.inputs.text import MEGABYTE, FileType, read_bytes
from scenarios.user_imports import module_file

Fingerprint = dict[str, str]
"""A version or a hash for each component, by the component's name in messages."""

INPUT_FILE = FileType("sweep input", 500 * MEGABYTE)
VERSION = "Swarmscope version"


def installation_fingerprint() -> Fingerprint:
    """Return the version of Swarmscope and the hashes of its source."""
    app_files = sorted((ROOT / "app").rglob("*.py"), key=Path.as_posix)
    app_source = as_in_checkout(b"\0".join(map(Path.read_bytes, app_files)))
    return {
        VERSION: __version__,
        "source code for Swarmscope's engine or scenarios": hash_source(Scenario),
        "source code for the Swarmscope application": hash_of_file(app_source),
    }


def files_fingerprint(modules: Iterable[str], input_paths: Iterable[str]) -> Fingerprint:
    """Return the hashes of the input files, and of those `modules` that are installed. Raises FileError."""
    fingerprint = {f"contents in the input file {path}": hash_input_file(path) for path in input_paths}
    return fingerprint | {f"source code for the module {name}": code for name, code in module_hashes(modules).items()}


def module_hashes(modules: Iterable[str]) -> dict[str, str]:
    """Return the hash of the source of each of the `modules` that is installed, by name."""
    files = {name: module_file(name) for name in modules}
    return {name: hash_of_file(file.read_bytes()) for name, file in files.items() if file and file.is_file()}


def hash_input_file(path: str) -> str:
    """Return the SHA-256 hash of an input file. Raises FileError."""
    return sha256(read_bytes(path, INPUT_FILE)).hexdigest()


def describe_mismatch(expected: Fingerprint, actual: Fingerprint) -> str:
    """Describe the first component of `actual` that differs from `expected`, or return "" if none does."""
    for name, value in actual.items():
        if value != expected.get(name, value):
            return f"has {name} {value}, not {expected[name]}" if name == VERSION else f"has different {name}"
    return ""
