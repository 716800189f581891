"""Lets a scenario file import the other modules of the Python package that contains it."""

import sys
from collections.abc import Sequence
from hashlib import blake2b
from importlib.machinery import ModuleSpec
from importlib.util import find_spec, spec_from_file_location
from itertools import takewhile
from pathlib import Path
from types import ModuleType


class _PackageFinder:
    """Finds the packages around scenario files. Unlike an entry in `sys.path`, it exposes no other module."""

    def __init__(self) -> None:
        self.folders: dict[str, Path] = {}

    def find_spec(self, name: str, path: Sequence[str] | None, target: ModuleType | None = None) -> ModuleSpec | None:
        folder = self.folders.get(name)
        return None if folder is None else spec_from_file_location(name, folder / "__init__.py")


_FINDER = _PackageFinder()


def register_package(file: Path) -> str:
    """Make the package that contains the absolute path `file` importable, and return its dotted name.

    Return an empty string if `file` is not in a package. Nothing is imported yet. If the name of the top package is
    taken, such as by Swarmscope's own `app`, it gets another name, and only relative imports reach it.
    """
    folders = list(takewhile(_is_package, file.parents))
    if not folders:
        return ""
    top = folders.pop()
    name = top.name
    if not _is_importable_as(name, top):
        if name in sys.modules or find_spec(name) is not None:
            name = f"swarmscope_package_{blake2b(bytes(top), digest_size=8).hexdigest()}"
        _FINDER.folders[name] = top
        if _FINDER not in sys.meta_path:
            sys.meta_path.append(_FINDER)
    return ".".join([name, *[folder.name for folder in reversed(folders)]])


def _is_package(folder: Path) -> bool:
    return folder.name.isidentifier() and (folder / "__init__.py").is_file()


def _is_importable_as(name: str, folder: Path) -> bool:
    try:
        spec = find_spec(name)
    except ValueError:  # an imported module without a spec
        return False
    return spec is not None and folder in [Path(one).resolve() for one in spec.submodule_search_locations or ()]
