"""Collects the licences of everything in the site.

Pyodide's npm package has no licence files, so two wheels supply the texts. typing_extensions has Python's licence, and
micropip, which the Pyodide project publishes, has Pyodide's.
"""

import json
import re
from collections.abc import Iterator, Mapping
from importlib import metadata
from pathlib import Path
from zipfile import ZipFile

from app.entry.site.downloads import NPM_FILES
from app.entry.site.sources import PYODIDE_LICENCE_WHEEL, shipped_wheels
from app.entry.site.tools import SiteError
from app.program import PROGRAM
from app.version import __version__
from engine.base.module_names import ROOT
from styles import FONT_LICENCE

_LICENCE_FILE = re.compile(r"\.dist-info/(licenses/.*[^/]|(LICEN[SC]E|COPYING|NOTICE)[^/]*)$")
_PYODIDE_SOURCE = (
    "Pyodide's source code is at https://github.com/pyodide/pyodide. It names the libraries that are compiled into\n"
    "the interpreter, such as Emscripten's runtime, with their licences.\n\n"
)


def licence_text(node_modules: Path, wheels: Mapping[str, Path]) -> bytes:
    """Return one text with the name, the version and the licence of each part. Raises SiteError."""
    sections = [
        (f"Swarmscope {__version__}", _own_licence()),
        ("DejaVu Sans Mono", _read(FONT_LICENCE)),
        ("Python", _wheel_licence(wheels["typing_extensions"])),
        *_npm_licences(node_modules, _PYODIDE_SOURCE + _wheel_licence(wheels[PYODIDE_LICENCE_WHEEL])),
        *[(" ".join(wheel.name.split("-")[:2]), _wheel_licence(wheel)) for wheel in shipped_wheels(wheels)],
    ]
    return "\n\n".join([f"{title}\n{'=' * len(title)}\n\n{text.strip()}\n" for title, text in sections]).encode()


def _own_licence() -> str:
    is_checkout = (ROOT / "pyproject.toml").is_file() and (ROOT / "LICENSE").is_file()
    text = _read(ROOT / "LICENSE") if is_checkout else metadata.distribution(PROGRAM).read_text("licenses/LICENSE")
    if text is None:
        raise SiteError("Swarmscope's licence is missing from this installation; install Swarmscope again")
    return text


def _npm_licences(node_modules: Path, pyodide_licence: str) -> Iterator[tuple[str, str]]:
    for name, version in json.loads(_read(NPM_FILES[0]))["dependencies"].items():
        yield f"{name} {version}", pyodide_licence if name == "pyodide" else _read(node_modules / name / "LICENSE")


def _wheel_licence(wheel: Path) -> str:
    with ZipFile(wheel) as archive:
        texts = [archive.read(name).decode() for name in archive.namelist() if _LICENCE_FILE.search(name)]
    if not texts:
        raise SiteError(f"{wheel} has no licence file; delete its folder, and build the site again")
    return "\n".join(texts)


def _read(file: Path) -> str:
    return file.read_text(encoding="utf-8")
