"""The names and the location of Swarmscope's own modules.

A checkout has the top-level packages in `PACKAGES`. The wheel has them inside the package `swarmscope`, so that they
cannot clash with a user's. hatch_build.py makes that change to each statement that begins with `from`. Our packages
must therefore be imported with such a statement, and the name of one of our modules in a string must follow `PREFIX`.
"""

import re
from pathlib import Path

PACKAGES = ("app", "engine", "scenarios", "styles", "widgets")

PREFIX = __name__.rpartition("engine.base.module_names")[0]
"""What precedes the name of each of `PACKAGES`: "swarmscope." in the wheel, and nothing in a checkout."""

ROOT = Path(__file__).resolve().parents[2]
"""The folder that contains `PACKAGES`."""

IMPORT_ROOT = ROOT.parent if PREFIX else ROOT
"""The entry of `sys.path` from which another process can import this installation."""

API_FILE = ROOT / ("__init__.py" if PREFIX else "swarmscope.py")

_PACKAGE_NAME = rb"(?=(?:%b)[. ])" % "|".join(PACKAGES).encode()


def as_in_wheel(source: bytes) -> bytes:
    """Add the wheel's prefix to the imports in the Python code `source`. Line numbers stay the same."""
    return re.sub(rb"(?m)^( *from )%b(?=[\w.]+ import )" % _PACKAGE_NAME, rb"\1swarmscope.", source)


def as_in_checkout(source: bytes) -> bytes:
    """Undo `as_in_wheel`, so that hashes and the static site do not depend on the kind of installation."""
    return re.sub(rb"from swarmscope\.%b" % _PACKAGE_NAME, b"from ", source)
