"""Divides the compiled files into the downloads that `importer.py` reads."""

import io
import marshal
from collections.abc import Iterable
from compression import zstd
from pathlib import PurePosixPath
from zipfile import ZipFile, ZipInfo

from app.entry.site.bytecode import MARSHAL_VERSION, CompiledFiles
from app.entry.site.importer import INDEX, START_PACK, bytecode_path
from app.entry.site.sources import SITE_PACKAGES, STANDARD_LIBRARY, Files, module_name

COMPRESSION_LEVEL = 12  # Level 19 takes ten times as long, and saves a tenth.
UNCHECKED_HASH = (1).to_bytes(4, "little") + bytes(8)  # the rest of a `.pyc` header, for a module without source
LIBRARY_PREFIX = "library-"
READ_THEIR_SOURCE = ("anyio", "anyio.abc")  # to find the names that they import lazily


def boot_library(compiled: CompiledFiles) -> bytes:
    """Return the zip file with the modules that Pyodide needs to start."""
    output = io.BytesIO()
    with ZipFile(output, "w") as archive:
        for path, code in sorted(compiled.bytecode.items()):
            if module_name(path) in compiled.boot_modules:
                name = path.removeprefix(f"{STANDARD_LIBRARY}/")
                archive.writestr(ZipInfo(bytecode_path(name)), compiled.magic + UNCHECKED_HASH + code)
    return output.getvalue()


def build_packs(compiled: CompiledFiles) -> Files:
    """Return the compressed packs by name."""
    packs: dict[str, Files] = {}
    index = {}
    for path, content in sorted(compiled.files.items()):
        module = module_name(path)
        if module in compiled.boot_modules:
            continue
        name = _pack_name(path if module else _package_file(path, compiled.files), compiled)
        pack = packs.setdefault(name, {})
        if path in compiled.bytecode:
            pack[bytecode_path(path)] = compiled.bytecode[path]
        if path not in compiled.bytecode or module in READ_THEIR_SOURCE:
            pack[path] = content
        if module:
            index[module] = (name, path)
    packs[START_PACK][INDEX] = marshal.dumps(index, MARSHAL_VERSION)
    return {
        name: zstd.compress(marshal.dumps(files, MARSHAL_VERSION), COMPRESSION_LEVEL) for name, files in packs.items()
    }


def prefetched_packs(names: Iterable[str]) -> list[str]:
    """Return the packs that the page downloads once the menu is up, in order. Libraries come last."""
    return sorted([name for name in names if name != START_PACK], key=lambda name: name.startswith(LIBRARY_PREFIX))


def _package_file(path: str, files: Files) -> str:
    """Return the `__init__.py` of the package that has the data file `path`, or "" if there is none."""
    return next((file for folder in PurePosixPath(path).parents if (file := f"{folder}/__init__.py") in files), "")


def _pack_name(path: str, compiled: CompiledFiles) -> str:
    module = module_name(path)
    if not module or module in compiled.start_modules:
        return START_PACK
    package, *rest = module.split(".")
    if path.startswith(STANDARD_LIBRARY):
        return f"{LIBRARY_PREFIX}python"
    if path.startswith(SITE_PACKAGES):
        return f"{LIBRARY_PREFIX}{package}"
    return f"scenarios-{rest[0]}" if package == "scenarios" and path.count("/") > 3 else "swarmscope"
