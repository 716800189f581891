"""A file is on the disk before it takes its name, so that a power failure cannot leave it empty."""

import errno
import os

import pytest

from app.base.storage.files import FileError, OutputFile


@pytest.fixture(params=["old", None], ids=["replacing", "new"])
def target(request, tmp_path):
    path = tmp_path / "result.txt"
    if request.param:
        path.write_text(request.param, encoding="utf-8")
    return path


def content_of(path):
    return path.read_bytes() if path.exists() else None


def write_and_commit(path):
    file = OutputFile(str(path), force=True)
    file.append(b"the new content")
    file.commit()


def test_commit_syncs_the_whole_content_before_the_name_changes(target, monkeypatch):
    before, synced = content_of(target), []
    monkeypatch.setattr(os, "fsync", lambda file: synced.append((os.fstat(file).st_size, content_of(target))))
    write_and_commit(target)
    assert (len(b"the new content"), before) in synced
    assert content_of(target) == b"the new content"


def test_a_failed_sync_leaves_the_name_as_it_was(target, monkeypatch):
    def refuse(file):
        raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))

    before = content_of(target)
    monkeypatch.setattr(os, "fsync", refuse)
    with pytest.raises(FileError):
        write_and_commit(target)
    assert content_of(target) == before
