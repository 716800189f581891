"""The errors with which a node misses something in the user's folder."""

import pytest

from app.runs.real_programs.virtual.missing_files import find_missing_path

pytestmark = pytest.mark.posix  # `node` does not run on Windows

FILES = ("app/config.json", "app/parts/helper.py", "app/parts/helper.js", "app/src/lib/raft/log.py", "shared/rpc.py")


@pytest.mark.parametrize(
    ("log", "path"),
    [
        ("FileNotFoundError: [Errno 2] No such file or directory: 'config.json'", "config.json"),
        ("FileNotFoundError: [Errno 2] No such file or directory: 'parts/new.log'", "parts"),
        ("FileNotFoundError: [Errno 2] No such file or directory: '{nodes}/shared/rpc.py'", "../shared/rpc.py"),
        ("config.json not found", "config.json"),
        ("ModuleNotFoundError: No module named 'helper'", "parts/helper.py"),
        ("ModuleNotFoundError: No module named 'raft.log'", "src/lib/raft/"),
        ("ModuleNotFoundError: No module named 'rpc'", "../shared/rpc.py"),
        ("Error: Cannot find module '{nodes}/n1/parts/helper'", "parts/helper.js"),
        ("    sqlite3.connect('parts/a.db')\n    ^^^\nsqlite3.OperationalError: unable to open database file", "parts"),
        ("ModuleNotFoundError: No module named 'numpy'", ""),
        ("FileNotFoundError: [Errno 2] No such file or directory: './other.json'", ""),
        ("ValueError: bad line in 'config.json'", ""),
    ],
)
def test_a_missing_path_is_found_in_the_users_folder(tmp_path, log, path):
    own_folder = tmp_path.resolve() / "nodes/n1"
    own_folder.mkdir(parents=True)
    for name in FILES:
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).touch()
    lines = log.format(nodes=own_folder.parent).splitlines()
    assert find_missing_path(lines, own_folder, tmp_path / "app", is_confined=False) == path
