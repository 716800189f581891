"""Each cluster reads the user's files, and keeps its new files to itself."""

import pytest

from app.runs.real_programs.node.real_time_search.folders import WorkingFolders

pytestmark = [pytest.mark.posix, pytest.mark.integration]


def test_relative_paths_work_and_new_files_are_private(tmp_path, monkeypatch):
    current = tmp_path / "project" / "node"
    (current / "data").mkdir(parents=True)
    monkeypatch.chdir(current)
    paths = ["config", "data/config", "../config", "../../config"]
    for path in paths:
        (current / path).write_text(path, encoding="utf-8")
    before = set(tmp_path.rglob("*"))
    with WorkingFolders() as folders, folders.new_folder() as first, folders.new_folder() as second:
        assert [(first / path).read_text(encoding="utf-8") for path in paths] == paths
        (first / "n1.log").touch()
        assert not (second / "n1.log").exists()
    assert not first.parent.exists() and set(tmp_path.rglob("*")) == before
