"""Becomes a fork server: `python start.py KIND SETTINGS`, where SETTINGS is JSON.

The user's interpreter runs this file, so Python 3.0 must be able to parse it and say that it is too old.
"""

import json
import os
import sys

MIN_VERSION = (3, 11)


def main():  # type: () -> None
    if sys.version_info < MIN_VERSION:
        sys.exit("virtual time needs Python 3.11 or later, but this is Python " + sys.version.split()[0])
    kind, settings = sys.argv[1], json.loads(sys.argv[2])
    search_path = list(sys.path)
    sys.path[:] = settings.pop("search_path", search_path)
    sys.path.insert(0, settings.pop("root"))
    from app.runs.real_programs.virtual import guest  # Only our own package may come from Swarmscope's installation.

    del sys.path[0]
    from app.runs.real_programs.virtual.guest.server import serve

    serve(__import__(guest.__name__ + "." + kind + ".main", fromlist=["prepare"]).prepare, settings)
    os._exit(0)


if __name__ == "__main__":
    main()
