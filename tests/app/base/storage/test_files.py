"""`OutputFile`: how a new file takes the place of an old one."""

import errno
import os
import signal
import subprocess
import sys

import pytest

from app.base.storage.files import FileError, NameTakenError, OutputFile, open_output, remove_unfinished, replace_file
from app.base.system.platforms import IS_WINDOWS
from tests.support.disk import contents, failing_disks, file_size_limit
from tests.support.paths import ROOT


@pytest.fixture(params=["hard links", "no hard links"])
def folder(request, tmp_path, monkeypatch):
    """An empty folder on each kind of file system."""

    def refuse(*args, **options):
        raise OSError(errno.EPERM, os.strerror(errno.EPERM))

    if request.param == "no hard links":
        monkeypatch.setattr(os, "link", refuse)
    return tmp_path


@pytest.fixture
def old(folder):
    (folder / "out.txt").write_bytes(b"old\n")
    return folder / "out.txt"


def write(path, text="new\n", **options):
    with open_output(str(path), **options) as file:
        file.write(text)


def test_the_old_file_stays_until_the_block_ends(old):
    with open_output(str(old), force=True) as file:
        file.write("new\n")
        file.flush()
        assert old.read_bytes() == b"old\n"
    assert contents(old.parent) == {"out.txt": b"new\n"}


@pytest.mark.parametrize("error", [FileError("failed"), KeyboardInterrupt(), ZeroDivisionError()])
@pytest.mark.parametrize("name", ["out.txt", "other.txt"])
def test_an_exception_changes_nothing(old, name, error):
    with pytest.raises(type(error)), open_output(str(old.with_name(name)), force=True) as file:
        file.write("new\n" * 10_000)
        raise error
    assert contents(old.parent) == {"out.txt": b"old\n"}


def test_a_name_that_is_taken_during_the_write_is_not_overwritten(folder):
    with pytest.raises(NameTakenError, match="already exists"), open_output(str(folder / "out.txt")) as file:
        file.write("mine\n")
        (folder / "out.txt").write_bytes(b"theirs\n")
    assert contents(folder) == {"out.txt": b"theirs\n"}


@pytest.mark.posix
def test_a_symbolic_link_and_the_permissions_of_its_target_stay(old):
    old.chmod(0o640)
    link = old.with_name("link")
    link.symlink_to(old.name)
    write(link, force=True)
    assert (link.is_symlink(), old.read_bytes(), old.stat().st_mode & 0o777) == (True, b"new\n", 0o640)


@pytest.mark.skipif(not IS_WINDOWS and os.geteuid() != 0, reason="only root can give a file away")
@pytest.mark.posix
def test_the_owner_stays(old):
    os.chown(old, 1234, 5678)
    write(old, force=True)
    assert (old.stat().st_uid, old.stat().st_gid) == (1234, 5678)


def test_a_new_file_has_the_usual_permissions(old):
    write(old.with_name("new.txt"))
    assert old.with_name("new.txt").stat().st_mode == old.stat().st_mode


@pytest.mark.posix
def test_a_dangling_link_needs_force(folder):
    (folder / "link").symlink_to("missing")
    with pytest.raises(NameTakenError):
        write(folder / "link")
    write(folder / "link", force=True)
    assert (folder / "missing").read_bytes() == b"new\n"


def test_the_longest_file_name_can_be_replaced(folder):
    path = folder / ("𝄞" * 63)
    write(path, "old\n")
    write(path, force=True)
    assert contents(folder) == {path.name: b"new\n"}


@pytest.mark.parametrize(
    ("name", "cause"),
    [
        (".", "it is a folder"),
        ("missing/out", "No such file"),
        pytest.param("x" * 300, "name too long", marks=pytest.mark.posix),
        pytest.param("loop", "symbolic links", marks=pytest.mark.posix),
    ],
    ids=["folder", "missing folder", "long name", "loop"],
)
def test_an_unusable_name_is_refused_before_the_work_starts(tmp_path, name, cause):
    if name == "loop":
        (tmp_path / "loop").symlink_to("loop")
    with pytest.raises(FileError, match=cause):
        OutputFile(tmp_path / name, force=True)


@pytest.mark.parametrize(("name", "cause"), [("out.txt", "it is read-only"), (".", "its folder is read-only")])
def test_a_read_only_file_is_not_replaced(tmp_path, monkeypatch, name, cause):
    write(tmp_path / "out.txt", "old\n")
    monkeypatch.setattr(os, "access", lambda path, mode: path != tmp_path / name)  # Root ignores permissions.
    with pytest.raises(FileError, match=cause):
        write(tmp_path / "out.txt", force=True)
    assert contents(tmp_path) == {"out.txt": b"old\n"}


@pytest.mark.posix
def test_a_named_pipe_is_written_and_not_replaced(tmp_path):
    pipe = tmp_path / "pipe"
    os.mkfifo(pipe)
    with os.fdopen(os.open(pipe, os.O_RDONLY | os.O_NONBLOCK), "rb") as reader:
        write(pipe)
        assert reader.read() == b"new\n"
    with pytest.raises(FileError, match="not a regular file"):
        replace_file(pipe, b"new\n")
    assert pipe.is_fifo()


@pytest.mark.parametrize("force", [False, True])
@pytest.mark.posix
def test_a_file_that_the_shell_has_opened_is_appended_to(tmp_path, force):
    log = tmp_path / "log"
    log.write_bytes(b"old\n")
    with log.open("ab") as shell:
        (tmp_path / "stdout").symlink_to(f"/dev/fd/{shell.fileno()}")
        write(tmp_path / "stdout", force=force)
        shell.write(b"later\n")
    assert log.read_bytes() == b"old\nnew\nlater\n"


def published(path):
    file = OutputFile(path, force=True)
    file.append(b"new\n", b"tail\n")
    file.publish()
    assert path.read_bytes() == b"new\ntail\n"
    file.append(b"more\n")
    return file


def test_a_published_file_replaces_the_old_one_when_it_is_committed(old):
    published(old).commit()
    assert contents(old.parent) == {"out.txt": b"new\nmore\n"}


def test_a_published_file_gives_the_name_back_if_it_is_not_committed(old):
    file = published(old)
    file.close()
    assert contents(old.parent) == {"out.txt": b"old\n", "out-failed.txt": b"new\nmore\n"}
    assert file.saved_as == str(old.with_name("out-failed.txt"))


@pytest.mark.parametrize("name", ["out.txt", "other.txt"])
def test_a_discarded_file_leaves_nothing(old, name):
    published(old.with_name(name)).discard()
    assert contents(old.parent) == {"out.txt": b"old\n"}


@pytest.mark.parametrize("name", ["out.txt", "other.txt"])
@pytest.mark.posix
def test_a_file_that_another_process_has_put_in_place_is_not_discarded(old, name):
    file = published(old.with_name(name))
    replace_file(old.with_name(name), b"theirs\n")
    file.discard()
    assert contents(old.parent) == {"out.txt": b"old\n", name: b"theirs\n"}


@pytest.mark.parametrize("interruption", [None, KeyboardInterrupt])
def test_no_failure_while_publishing_loses_the_old_file(old, interruption):
    for disk in failing_disks(interruption):
        old.write_bytes(b"old\n")
        try:
            with disk.installed(), OutputFile(old, force=True) as file:
                file.append(b"new\n")
                file.publish()
                file.append(b"more\n")
        except FileError, KeyboardInterrupt:
            assert old.read_bytes() == b"old\n"
        else:
            assert old.read_bytes() == b"new\nmore\n"
        assert not list(old.parent.glob(".*"))


@pytest.mark.parametrize("tail", [b"", b"short\n", b"same length\n", b"a much longer tail than before\n"])
@pytest.mark.posix
def test_a_failed_update_leaves_the_previous_content_whatever_the_size_limit(tmp_path, tail):
    before, after = b"first\nthe old tail, cut\n", b"first\nnext\n" + tail
    needed = max(len(before), len(after))
    for limit in range(needed + 1):
        path = tmp_path / str(limit)
        file = OutputFile(path)
        file.append(b"first\n", b"the old tail, cut\n")
        file.publish()
        try:
            with file_size_limit(limit):
                file.append(b"next\n", tail)
        except FileError as error:
            assert (str(error), path.read_bytes()) == (f"{path} cannot be written any more: File too large", before)
            assert limit < needed
        else:
            assert path.read_bytes() == after
        file.close()


KILLED_WRITER = """
import os, signal, sys
from app.base.storage import files
file = files.OutputFile(sys.argv[1], force=True)
file.append(b"new")
os.kill(os.getpid(), signal.SIGKILL)
"""


@pytest.mark.integration
@pytest.mark.posix
def test_a_killed_process_leaves_the_old_file(tmp_path):
    path = tmp_path / "out[1].txt"
    path.write_bytes(b"old\n")
    done = subprocess.run([sys.executable, "-c", KILLED_WRITER, path], cwd=ROOT, check=False)
    assert done.returncode == -signal.SIGKILL
    assert len(contents(tmp_path)) == 2
    remove_unfinished(str(path))
    assert contents(tmp_path) == {path.name: b"old\n"}


@pytest.mark.posix
@pytest.mark.parametrize("name", ["out.txt", "other.txt"])
def test_only_the_owner_can_open_a_private_file_or_its_draft(old, name):
    old.chmod(0o666)
    with open_output(str(old.with_name(name)), force=True, private=True):
        [unfinished] = old.parent.glob(".*.tmp")
        assert unfinished.stat().st_mode & 0o777 == 0o600
    assert old.with_name(name).stat().st_mode & 0o777 == 0o600
