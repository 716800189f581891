"""Runs the programs that a build needs."""

import re
import shutil
import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path

from engine.base.errors import SwarmscopeError
from engine.base.install import is_installed

MIN_NODE_VERSION = 26
INSTALL_NODE = f"install Node.js {MIN_NODE_VERSION} or later, with npm"
REPORTED_LINES = 6


class SiteError(SwarmscopeError):
    """The site cannot be built."""


def check_tools() -> None:
    """Raise SiteError unless Node.js, npm and pip are installed."""
    version = run_tool([find_node_tool("node"), "--version"], "Node.js does not start").strip()
    major = re.match(r"v(\d+)", version)
    if major is None or int(major[1]) < MIN_NODE_VERSION:
        raise SiteError(f"Node.js {version} is too old to build a site; {INSTALL_NODE}")
    find_node_tool("npm")
    pip_command()


def find_node_tool(name: str) -> str:
    """Return the path of `node` or `npm`. Raises SiteError."""
    path = shutil.which(name)
    if path is None:
        raise SiteError(f"building a site needs {name}, which is not on PATH; {INSTALL_NODE}")
    return path


def pip_command() -> list[str]:
    """Return the command that runs pip. Any pip will do, because it only downloads. Raises SiteError."""
    if is_installed("pip"):
        return [sys.executable, "-m", "pip"]
    path = shutil.which("pip3") or shutil.which("pip")
    if path is None:
        raise SiteError(f"building a site needs pip; install it with: {sys.executable} -m ensurepip")
    return [path]


def run_tool(command: Sequence[str | Path], failure: str, folder: Path | None = None) -> str:
    """Run `command` in `folder` and return its output. Raises SiteError, which starts with `failure`."""
    try:
        result = subprocess.run(
            command, cwd=folder, stdin=subprocess.DEVNULL, capture_output=True, encoding="utf-8", errors="replace"
        )
    except OSError as error:
        raise SiteError(f"{failure}: {error.strerror}") from None
    if result.returncode:
        lines = [line.strip()[:300] for line in result.stderr.splitlines() if line.strip()]
        raise SiteError(f"{failure}: {'; '.join(lines[-REPORTED_LINES:]) or f'exit status {result.returncode}'}")
    return result.stdout
