"""The part of the site's build that runs in Pyodide: it compiles and tries the code for `site/bytecode.py`.

Bytecode differs between versions of Python, so the browser's own interpreter must write it. This module imports as
little as possible at the top, because it notes which modules Pyodide has loaded by itself.
"""

import marshal
import sys
from collections.abc import Callable
from types import CodeType, ModuleType
from typing import Any

WITHOUT_DOCSTRINGS = 2  # an optimization level of `compile`


def main(request_bytes: Any, call_primitive: Callable[..., str | None]) -> bytes:
    """Take the marshalled request as a Uint8Array, and return the marshalled result."""
    request = marshal.loads(request_bytes.to_bytes())
    importer: Any = ModuleType("swarmscope_importer")
    exec(request["importer"], vars(importer))
    boot_modules = [*sys.modules, importer.__name__]
    files, index = request["files"], request["index"]
    compiled = {}

    def compile_source(source: bytes, file: str) -> CodeType:
        level = 0 if file.startswith(request["with_docstrings"]) else WITHOUT_DOCSTRINGS
        code = compile(source, file, "exec", dont_inherit=True, optimize=level)
        compiled[file] = marshal.dumps(code)
        return code

    packs = importer.PackImporter(lambda name: {**files, importer.INDEX: marshal.dumps(index)})
    packs.compile_source = compile_source
    packs.install()

    from importlib.util import MAGIC_NUMBER

    from app.entry.browser.main import set_up
    from app.entry.browser.trial import run_trial

    set_up(call_primitive)
    error = run_trial()
    result = {"boot_modules": boot_modules, "start_modules": list(sys.modules), "magic": MAGIC_NUMBER, "error": error}
    for name, (_, file) in index.items():
        if not error and file not in compiled and (name in boot_modules or file.startswith(request["precompiled"])):
            packs.get_code(name)
    return marshal.dumps({**result, "compiled": compiled})
