"""Builds a wheel with the single package `swarmscope`, so that a user's `app` or `engine` cannot clash with ours.

engine/base/module_names.py explains how the source changes. An editable installation uses the checkout as it is.
"""

import ast
import sys
from collections.abc import Iterator
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface

sys.path.insert(0, str(Path(__file__).parent))

# The build has none of our dependencies, so these modules import only the standard library.
from app.runs.recordings.source import STORED_HASH, built_in_source_hash
from engine.base.module_names import API_FILE, PACKAGES, ROOT, as_in_checkout, as_in_wheel

TOOLBOX = ROOT / "engine" / "protocols" / "toolbox.py"


class SinglePackageHook(BuildHookInterface):
    """Writes the files of the package to a temporary folder, from which Hatch packs them."""

    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        self._staging = TemporaryDirectory()
        if version == "editable":
            return
        for name, content in self._package_files():
            file = Path(self._staging.name, name)
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_bytes(_with_prefix(name, content) if file.suffix in (".py", ".pyi") else content)
        build_data["force_include"][self._staging.name] = "swarmscope"

    def finalize(self, version: str, build_data: dict[str, Any], artifact_path: str) -> None:
        self._staging.cleanup()

    def _package_files(self) -> Iterator[tuple[str, bytes]]:
        """Yield the path of each file inside the package, and its content as in the checkout."""
        for package in PACKAGES:
            for file in (ROOT / package).rglob("*"):
                name = file.relative_to(ROOT).as_posix()
                if file.is_file() and not self.build_config.path_is_excluded(name):
                    yield name, file.read_bytes()
        yield "__init__.py", API_FILE.read_bytes()
        yield "__main__.py", (ROOT / "app" / "__main__.py").read_bytes()
        yield from _toolbox_stubs()
        yield "py.typed", b""
        yield STORED_HASH.relative_to(ROOT).as_posix(), built_in_source_hash().encode()


def _toolbox_stubs() -> Iterator[tuple[str, bytes]]:
    """Yield the stubs that type checkers need, because `swarmscope.protocols` and its modules are made at run time."""
    yield "protocols/__init__.pyi", b"from engine.protocols.toolbox import *\n"
    for statement in ast.parse(TOOLBOX.read_bytes()).body:
        if isinstance(statement, ast.ImportFrom):
            for name in [alias.name for alias in statement.names]:
                if ROOT.joinpath(*statement.module.split("."), f"{name}.py").is_file():
                    yield f"protocols/{name}.pyi", f"from {statement.module}.{name} import *\n".encode()


def _with_prefix(name: str, source: bytes) -> bytes:
    changed = as_in_wheel(source)
    if as_in_checkout(changed) != source:
        raise ValueError(f"{name} names a module as the wheel does; remove 'swarmscope.' from its import")
    return changed
