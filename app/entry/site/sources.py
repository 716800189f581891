"""Collects the files of the site's Python: the standard library, the wheels and Swarmscope."""

import re
from collections.abc import Iterator, Mapping
from pathlib import Path, PurePosixPath
from zipfile import ZipFile

from app.entry.site.browser_python import BROWSER_PYTHON
from app.runs.recordings.source import STORED_HASH, built_in_source_hash
from engine.base.module_names import API_FILE, PACKAGES, ROOT, as_in_checkout

Files = dict[str, bytes]
"""Contents by path."""

# Folders in the browser's file system
STANDARD_LIBRARY = f"/lib/python{BROWSER_PYTHON.replace('.', '')}.zip"
SITE_PACKAGES = f"/lib/python{BROWSER_PYTHON}/site-packages"
SWARMSCOPE = "/swarmscope"
HOME = "/home/visitor"
IMPORTER = f"{STANDARD_LIBRARY}/swarmscope_importer.py"

ENVIRONMENT = {
    "HOME": HOME,
    "TMPDIR": f"{HOME}/.tmp",
    "XDG_CONFIG_HOME": f"{HOME}/.stored/config",  # page/worker.js keeps `.stored` in the browser's storage.
    "XDG_STATE_HOME": f"{HOME}/.stored/state",
    "TERM": "xterm-256color",
    "COLORTERM": "truecolor",
    "LANG": "C.UTF-8",
}

PYODIDE_LICENCE_WHEEL = "micropip"
_UNUSED_OWN = re.compile(
    r"^app/(entry/site|entry/serve/page|runs/real_programs/virtual/guest)/|^styles/DejaVu|/(\.|__pycache__/)"
)
_UNUSED_IN_WHEELS = re.compile(r"\.dist-info/|(^|/)tests/|\.(pyi|typed|scm|md|h|c)$")


def collect_sources(node_modules: Path, wheels: Mapping[str, Path]) -> Files:
    """Return all files by their path in the browser."""
    standard_library = _unzip(node_modules / "pyodide" / "python_stdlib.zip", STANDARD_LIBRARY)
    files = {path: content for path, content in standard_library if module_name(path)}
    for wheel in shipped_wheels(wheels):
        files.update([file for file in _unzip(wheel, SITE_PACKAGES) if not _UNUSED_IN_WHEELS.search(file[0])])
    files[f"{SITE_PACKAGES}/ruamel/__init__.py"] = b""  # The importer has no namespace packages.
    files.update(_own_files())
    files[IMPORTER] = Path(__file__).with_name("importer.py").read_bytes()
    files[f"{SWARMSCOPE}/engine/{STORED_HASH.name}"] = built_in_source_hash().encode()
    return files


def shipped_wheels(wheels: Mapping[str, Path]) -> list[Path]:
    """Return the wheels whose code is part of the site."""
    return [wheel for name, wheel in wheels.items() if name != PYODIDE_LICENCE_WHEEL]


def module_name(path: str) -> str:
    """Return the name of the module in the file `path`, or "" if it is not a module."""
    root = next((root for root in (STANDARD_LIBRARY, SITE_PACKAGES, SWARMSCOPE) if path.startswith(f"{root}/")), "")
    if not root or not path.endswith(".py"):
        return ""
    return ".".join(PurePosixPath(path).relative_to(root).with_suffix("").parts).removesuffix(".__init__")


def _unzip(archive: Path, folder: str) -> Iterator[tuple[str, bytes]]:
    with ZipFile(archive) as entries:
        for entry in entries.infolist():
            if not entry.is_dir():
                yield f"{folder}/{entry.filename}", entries.read(entry)


def _own_files() -> Iterator[tuple[str, bytes]]:
    """Yield Swarmscope's files as a checkout has them, because the page's scripts use those names."""
    yield f"{SWARMSCOPE}/swarmscope.py", as_in_checkout(API_FILE.read_bytes())
    for package in PACKAGES:
        for file in sorted((ROOT / package).rglob("*")):
            name = file.relative_to(ROOT).as_posix()
            if file.is_file() and not _UNUSED_OWN.search(name):
                content = file.read_bytes()
                yield f"{SWARMSCOPE}/{name}", as_in_checkout(content) if file.suffix == ".py" else content
