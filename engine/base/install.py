"""Tells the user how to install what the running environment lacks, such as an optional package."""

import re
import sys
from importlib.util import find_spec
from pathlib import PurePath

from engine.base.errors import SwarmscopeError
from engine.base.quoting import join_words

NOT_IN_BROWSER = "is not available in the browser"


def require_extra(feature: str, extra: str, *modules: str) -> None:
    """Raise SwarmscopeError unless all `modules` of `extra` are installed. `feature` names what needs them."""
    for module in modules:
        if not is_installed(module):
            raise SwarmscopeError(missing_package(feature, module, extra))


def require_zstd() -> None:
    """Raise SwarmscopeError if Python lacks the module that compresses checkpoints, as a self-compiled one may."""
    try:
        import compression.zstd  # noqa: F401
    except ImportError:
        raise SwarmscopeError(
            f"{sys.executable} lacks the module compression.zstd, which Swarmscope needs; use another Python, or "
            "install the headers of libzstd (libzstd-dev on Debian) and build this one again"
        ) from None


def is_installed(module: str) -> bool:
    """Return whether `module` can be imported, without importing it."""
    try:
        return find_spec(module) is not None
    except ImportError:  # its parent package is missing
        return False


def missing_package(feature: str, package: str, extra: str = "") -> str:
    """Return the message that `feature` needs `package`, with the command that installs it and the rest of `extra`.

    The command names the packages and never Swarmscope, which an installer would look up in a public index.
    """
    if sys.platform == "emscripten":
        return f"{feature} {NOT_IN_BROWSER}"
    requirements = _requirements(package, extra) or [package]
    python = PurePath(sys.executable).as_posix()  # Backslashes need quotes, and PowerShell does not run a quoted word.
    if is_installed("pip"):
        words = [python, "-m", "pip", "install", *requirements]
    else:  # uv makes environments without pip
        words = ["uv", "pip", "install", "--python", python, *requirements]
    return f"{feature} needs the package {package}; install it with: {join_words(words)}"


def _requirements(package: str, extra: str) -> list[str]:
    """Return the requirements that Swarmscope declares for `extra`, or without an extra for `package`."""
    from importlib import metadata

    try:
        lines = metadata.requires("swarmscope") or []
    except metadata.PackageNotFoundError:
        return []
    wanted = re.compile(rf".*extra == ['\"]{extra}['\"]" if extra else rf"{re.escape(package)}[<>=]")
    return [line.partition(";")[0].strip() for line in lines if wanted.match(line)]
