"""Installs Swarmscope as users do, from a wheel, into an environment of its own."""

import subprocess
import sys
import sysconfig
import venv
from pathlib import Path


def install_swarmscope(environment, source):
    """Create the environment, and let pip build and install `source`, which is a folder or a URL.

    The other packages come from the running environment. Its editable Swarmscope does not, because Python reads the
    .pth files only of the new one.
    """
    venv.create(environment, symlinks=True)
    pip = [sys.executable, "-m", "pip", "--python", environment / "bin" / "python"]
    subprocess.run([*pip, "install", "-q", "--no-deps", "--no-compile", source], check=True)
    (site_packages(environment) / "other-packages.pth").write_text(sysconfig.get_path("purelib"), encoding="utf-8")


def site_packages(environment):
    return Path(sysconfig.get_path("purelib", "venv", {"base": environment}))
