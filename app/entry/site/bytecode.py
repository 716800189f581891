"""Has Pyodide compile and try the code, under Node.js. Bytecode is cached, so a later build compiles only changes."""

import json
import marshal
from hashlib import sha256
from pathlib import Path
from typing import NamedTuple

from app.base.storage.files import replace_file
from app.base.storage.temporary import temporary_folder
from app.entry.site.importer import START_PACK, bytecode_path
from app.entry.site.sources import (
    ENVIRONMENT,
    IMPORTER,
    SITE_PACKAGES,
    STANDARD_LIBRARY,
    SWARMSCOPE,
    Files,
    module_name,
)
from app.entry.site.tools import SiteError, find_node_tool, run_tool
from engine.base.module_names import as_in_checkout

HERE = Path(__file__).parent
MARSHAL_VERSION = 2  # Every Python reads it, and equal data gives equal bytes.
PRECOMPILED = (SWARMSCOPE, *(f"{SITE_PACKAGES}/{library}/" for library in ("networkx", "rich", "textual")))
"""The folders that are compiled whole. Elsewhere, the browser compiles a module that the trial did not import."""
WITH_DOCSTRINGS = (SWARMSCOPE, f"{STANDARD_LIBRARY}/pyodide/", f"{STANDARD_LIBRARY}/_pyodide/")
"""The folders whose code reads its own docstrings."""


class CompiledFiles(NamedTuple):
    """The files, and the bytecode of most modules by the path of their source."""

    files: Files
    bytecode: Files
    magic: bytes
    """The first four bytes of a `.pyc` file."""
    boot_modules: frozenset[str]
    """The modules that are imported before packs can be read."""
    start_modules: frozenset[str]
    """The modules that the menu and a run import."""


def compile_files(files: Files, scripts: Files, node_modules: Path) -> CompiledFiles:
    """Compile `files`, and try them with the site's `scripts`. Raises SwarmscopeError."""
    cache_file = node_modules.with_name("bytecode")
    cache = _read_cache(cache_file)
    keys = {path: _cache_key(path, source) for path, source in files.items() if module_name(path)}
    known = {path: cache[key] for path, key in keys.items() if key in cache}
    request = {
        "files": {**files, **{bytecode_path(path): code for path, code in known.items()}},
        "index": {module_name(path): (START_PACK, path) for path in keys},
        "importer": files[IMPORTER],
        "precompiled": PRECOMPILED,
        "with_docstrings": WITH_DOCSTRINGS,
    }
    result = marshal.loads(_run_guest(marshal.dumps(request, MARSHAL_VERSION), scripts, node_modules))
    bytecode = {**known, **result["compiled"]}
    if result["compiled"]:
        replace_file(cache_file, marshal.dumps({keys[path]: code for path, code in bytecode.items()}, MARSHAL_VERSION))
    if result["error"]:
        raise SiteError(result["error"])
    boot_modules, start_modules = frozenset(result["boot_modules"]), frozenset(result["start_modules"])
    return CompiledFiles(files, bytecode, result["magic"], boot_modules, start_modules)


def _cache_key(path: str, source: bytes) -> bytes:
    return sha256(f"{path} {path.startswith(WITH_DOCSTRINGS)} ".encode() + source).digest()


def _read_cache(file: Path) -> dict[bytes, bytes]:
    try:
        return dict(marshal.loads(file.read_bytes()))
    except OSError, EOFError, ValueError, TypeError:
        return {}


def _run_guest(request: bytes, scripts: Files, node_modules: Path) -> bytes:
    inputs = {
        **{name: content for name, content in scripts.items() if name.startswith(("primitives", "noble/"))},
        "package.json": b'{"type": "module"}',
        "environment.json": json.dumps(ENVIRONMENT).encode(),
        "guest.py": as_in_checkout((HERE.with_name("browser") / "guest.py").read_bytes()),
        "request": request,
    }
    with temporary_folder() as folder:
        for name, content in inputs.items():
            replace_file(Path(folder, name), content)
        run_tool([find_node_tool("node"), HERE / "guest.mjs", node_modules, folder], "Pyodide cannot compile the code")
        return Path(folder, "result").read_bytes()
