"""Imports modules from packs, and downloads each pack when it is first needed.

A pack is a dictionary from absolute paths to contents, marshalled and compressed with Zstandard. It has the source or
the bytecode of each module. Other files, such as stylesheets and a site's own scenarios, go to the file system.

This module is loaded before the rest of Swarmscope, as `swarmscope_importer`, so it imports only the standard library.
"""

import marshal
import os
import sys
from collections.abc import Callable, Mapping
from importlib.machinery import ModuleSpec, PathFinder
from types import CodeType, ModuleType

START_PACK = "start"
INDEX = "index"
"""The entry of the start pack that maps each module's name to its pack and its path."""

Index = Mapping[str, tuple[str, str]]
Pack = dict[str, bytes]


def bytecode_path(file: str) -> str:
    """Return the path under which a pack has the bytecode of the module in `file`."""
    return f"{file}c"


class PackImporter:
    """A finder and loader for `sys.meta_path`. `read_pack` returns the pack with a given name, or raises OSError."""

    def __init__(self, read_pack: Callable[[str], Pack]) -> None:
        self._read_pack = read_pack
        self._loaded: set[str] = set()
        self._modules: Pack = {}
        self._index: Index = {}
        self._load(START_PACK)

    def install(self) -> None:
        sys.meta_path.insert(sys.meta_path.index(PathFinder), self)

    def find_spec(self, name: str, path: object = None, target: object = None) -> ModuleSpec | None:
        if name not in self._index:
            return None
        file = self._index[name][1]
        spec = ModuleSpec(name, self, origin=file)  # type: ignore[arg-type]  # `importlib.abc` is slow to import
        spec.has_location = True
        folder, _, file_name = file.rpartition("/")
        if file_name == "__init__.py":
            spec.submodule_search_locations = [folder]
        return spec

    def create_module(self, spec: ModuleSpec) -> None:
        """Let Python create the module."""

    def exec_module(self, module: ModuleType) -> None:
        exec(self.get_code(module.__name__), vars(module))

    def get_code(self, name: str) -> CodeType:
        """Return the code of the module `name`. Raises OSError if its pack cannot be downloaded."""
        pack, file = self._index[name]
        if pack not in self._loaded:
            self._load(pack)
        if bytecode_path(file) not in self._modules:
            return self.compile_source(self._modules[file], file)
        code: CodeType = marshal.loads(self._modules[bytecode_path(file)])
        return code

    def get_source(self, name: str) -> str | None:
        """Return the source of an imported module, if its pack has it."""
        source = self._modules.get(self._index[name][1])
        return None if source is None else source.decode()

    def compile_source(self, source: bytes, file: str) -> CodeType:
        return compile(source, file, "exec", dont_inherit=True)

    def _load(self, name: str) -> None:
        for file, content in self._read_pack(name).items():
            if file == INDEX:
                self._index = marshal.loads(content)
            elif file.endswith((".py", ".pyc")) and not file.startswith("/home/"):
                self._modules[file] = content
            else:  # pathlib is in a pack
                os.makedirs(file.rpartition("/")[0], exist_ok=True)  # noqa: PTH103
                with open(file, "wb") as output:  # noqa: PTH123
                    output.write(content)
        self._loaded.add(name)


if sys.platform == "emscripten":
    from compression import zstd

    def install(download: Callable[[str], object]) -> None:
        """Import from the packs that `download` returns as a Uint8Array. After a failure, it returns the reason."""

        def read_pack(name: str) -> Pack:
            result = download(name)
            if isinstance(result, str):
                raise ConnectionError(f"This needs a download, but {result}; check the connection and try again.")
            return marshal.loads(zstd.decompress(result.to_bytes()))

        PackImporter(read_pack).install()
