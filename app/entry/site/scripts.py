"""Collects the scripts, the stylesheets and the font of the page."""

import posixpath
import re
from pathlib import Path

from app.entry.site.sources import Files
from styles import FONT

PAGE = Path(__file__).with_name("page")

_COPIED = {  # Some hosts do not know that `.mjs` is JavaScript.
    "pyodide/pyodide.js": "pyodide/pyodide.mjs",
    "pyodide/pyodide.asm.js": "pyodide/pyodide.asm.mjs",
    "xterm/xterm.css": "@xterm/xterm/css/xterm.css",
    "xterm/xterm.js": "@xterm/xterm/lib/xterm.mjs",
    **{f"xterm/addon-{name}.js": f"@xterm/addon-{name}/lib/addon-{name}.mjs" for name in ("fit", "unicode11", "webgl")},
}
_IMPORT = re.compile(r"""^((?:import|export) [^;'"]*from )['"]([^'"]+)['"]""", re.MULTILINE)


def collect_scripts(node_modules: Path) -> Files:
    """Return the files by their path in the site's folder of assets."""
    files = {file.name: file.read_bytes() for file in (FONT, *PAGE.glob("*.js"), *PAGE.glob("*.css"))}
    files.update({name: (node_modules / source).read_bytes() for name, source in _COPIED.items()})
    files["primitives.js"] = _link(files["primitives.js"], "", node_modules, files)
    return files


def _link(code: bytes, module: str, node_modules: Path, files: Files) -> bytes:
    """Return the `code` of `module` with relative imports, and add the noble modules that it imports to `files`.

    A web worker cannot import a package by name. The new names never start with `_`, which GitHub Pages would hide.
    """

    def replace_import(match: re.Match[str]) -> str:
        target = match[2]
        if target.startswith("."):
            target = posixpath.normpath(posixpath.join(posixpath.dirname(module), target))
        name = target.removeprefix("@noble/").replace("/", "-")
        if f"noble/{name}" not in files:
            files[f"noble/{name}"] = b""  # Imports may form a cycle.
            files[f"noble/{name}"] = _link((node_modules / target).read_bytes(), target, node_modules, files)
        return f'{match[1]}"./{"" if module else "noble/"}{name}"'

    return _IMPORT.sub(replace_import, code.decode()).encode()
