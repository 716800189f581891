"""The wheel, the static site that it builds, and a browser."""

import subprocess

import pytest
from filelock import FileLock

from tests.support.browser import SITE_PATH, chromium, new_window, serve_folder
from tests.support.paths import ROOT
from tests.support.wheel import install_swarmscope


@pytest.fixture(scope="session")
def shared_folder(tmp_path_factory, worker_id):
    """A temporary folder for what is built once for all of pytest's workers."""
    base = tmp_path_factory.getbasetemp()
    return base if worker_id == "master" else base.parent


@pytest.fixture(scope="session")
def wheel_programs(shared_folder):
    """The folder with `python` and `swarmscope` of an environment that has the wheel."""
    environment = shared_folder / "wheel"
    with FileLock(f"{environment}.lock"):
        if not environment.exists():
            install_swarmscope(environment, ROOT)
    return environment / "bin"


@pytest.fixture(scope="module")
def web_root(shared_folder, wheel_programs):
    root = shared_folder / "web"
    with FileLock(f"{root}.lock"):
        if not (root / SITE_PATH).exists():
            arguments = ["site", root / SITE_PATH, "--scenario", ROOT / "docs" / "examples" / "election.py"]
            subprocess.run([wheel_programs / "swarmscope", *arguments], cwd=shared_folder, check=True)
    return root


@pytest.fixture(scope="module")
def site(web_root):
    with serve_folder(web_root) as address:
        yield address + SITE_PATH


@pytest.fixture(scope="module")
def browser():
    with chromium() as browser:
        yield browser


@pytest.fixture
def window(browser):
    with new_window(browser) as window:
        yield window
