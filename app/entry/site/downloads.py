"""Downloads the pinned packages into the cache folder. npm and pip check the hash of each one."""

from collections.abc import Callable, Sequence
from hashlib import sha256
from pathlib import Path
from tempfile import TemporaryDirectory

from platformdirs import user_cache_path

from app.base.storage.files import replace_file
from app.entry.site.browser_python import BROWSER_PYTHON
from app.entry.site.tools import find_node_tool, pip_command, run_tool
from app.program import PROGRAM

HERE = Path(__file__).parent
NPM_FILES = (HERE / "package.json", HERE / "package-lock.json")
REQUIREMENTS = HERE / "requirements.txt"
WHEEL_TAGS = ("--platform", "pyemscripten_2026_0_wasm32", "--python-version", BROWSER_PYTHON)
"""The platform and the Python version of the pinned Pyodide."""


def cache_folder() -> Path:
    return user_cache_path(PROGRAM) / "site"


def download_node_modules() -> Path:
    """Return the `node_modules` folder with the JavaScript packages. Raises SiteError or OSError."""

    def download(folder: Path) -> None:
        for file in NPM_FILES:
            replace_file(folder / file.name, file.read_bytes())
        command = [find_node_tool("npm"), "ci", "--ignore-scripts", "--no-audit", "--no-fund", "--loglevel=error"]
        run_tool(command, "npm cannot download the JavaScript packages", folder)

    return _cached("npm", NPM_FILES, download) / "node_modules"


def download_wheels() -> dict[str, Path]:
    """Return the wheels of the Python packages, by the first part of their file name. Raises SiteError or OSError."""

    def download(folder: Path) -> None:
        options = ["--require-hashes", "--no-deps", "--only-binary=:all:", *WHEEL_TAGS, "--disable-pip-version-check"]
        command: list[str | Path] = [*pip_command(), "download", *options, "-r", REQUIREMENTS, "--dest", folder]
        run_tool(command, "pip cannot download the Python packages", folder)

    wheels = sorted(_cached("pip", [REQUIREMENTS], download).glob("*.whl"))
    return {wheel.name.partition("-")[0]: wheel for wheel in wheels}


def _cached(tool: str, pins: Sequence[Path], download: Callable[[Path], None]) -> Path:
    """Return the folder that `download` has filled for the files `pins`. It exists only once it is complete."""
    digest = sha256(b"".join([file.read_bytes() for file in pins])).hexdigest()[:16]
    folder = cache_folder() / f"{tool}-{digest}"
    if not folder.is_dir():
        folder.parent.mkdir(parents=True, exist_ok=True)
        with TemporaryDirectory(dir=folder.parent) as temporary:
            draft = Path(temporary, tool)
            draft.mkdir()
            download(draft)
            if not folder.is_dir():  # Another build may have been faster.
                draft.rename(folder)
    return folder
