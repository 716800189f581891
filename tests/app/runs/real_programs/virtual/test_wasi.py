"""WebAssembly modules in virtual time. tests/external has programs in Go."""

import errno
import struct

import pytest
import wasmtime

from app.runs.real_programs.virtual.guest.wasi.descriptors import OutputStream
from app.runs.real_programs.virtual.guest.wasi.file_times import MODIFICATION_NOW, SET_ACCESS, SET_MODIFICATION
from app.runs.real_programs.virtual.guest.wasi.files import CREATE, PREOPENED, RIGHT_TO_WRITE, FileFunctions
from app.runs.real_programs.virtual.guest.wasi.memory import LinearMemory
from tests.support.virtual_time import loaded

pytestmark = pytest.mark.posix

# Prints a random letter, and copies one read to its output. Then it sleeps for two seconds, and traps.
MODULE = r"""
(module
  (import "wasi_snapshot_preview1" "fd_read" (func $read (param i32 i32 i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "fd_write" (func $write (param i32 i32 i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "random_get" (func $random (param i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "poll_oneoff" (func $poll (param i32 i32 i32 i32) (result i32)))
  (memory (export "memory") 1)
  (data (i32.const 0) "\64\00\00\00\02\00\00\00\c8\00\00\00\40\00\00\00")
  (data (i32.const 101) "\n")
  (func (export "_start")
    (drop (call $random (i32.const 100) (i32.const 1)))
    (i32.store8 (i32.const 100) (i32.add (i32.const 97) (i32.rem_u (i32.load8_u (i32.const 100)) (i32.const 26))))
    (drop (call $write (i32.const 1) (i32.const 0) (i32.const 1) (i32.const 16)))
    (drop (call $read (i32.const 0) (i32.const 8) (i32.const 1) (i32.const 12)))
    (drop (call $write (i32.const 1) (i32.const 8) (i32.const 1) (i32.const 16)))
    (i32.store (i32.const 416) (i32.const 1))
    (i64.store (i32.const 424) (i64.const 2000000000))
    (drop (call $poll (i32.const 400) (i32.const 500) (i32.const 1) (i32.const 16)))
    unreachable))
"""


@pytest.fixture
def module_file(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    return tmp_path / "node.wasm"


@pytest.mark.integration
def test_a_module_reads_sleeps_and_draws_seeded_numbers(module_file):
    module_file.write_bytes(wasmtime.wat2wasm(MODULE))
    with loaded(module_file) as start:
        first, again = ([start(seed).lines[0] for seed in range(4)] for _ in range(2))
        assert first == again and len(set(first)) > 1
        node = start().send("hello").run(1.9)
        assert (node.lines[1:], node.last.exit) == (["hello"], "")
        assert node.run(0.2).last.exit == "exited with status 134"
        assert "unreachable" in node.last.last_words


@pytest.mark.integration
@pytest.mark.parametrize(
    ("code", "reason"),
    [
        (wasmtime.wat2wasm('(module (import "gojs" "debug" (func)))'), "it imports 'gojs.debug'; build a program"),
        (wasmtime.wat2wasm(MODULE)[:-9], "it is not a valid WebAssembly module"),
    ],
    ids=["for a browser", "truncated"],
)
def test_an_unusable_module_is_refused(module_file, code, reason):
    module_file.write_bytes(code)
    with loaded(module_file) as start:
        assert reason in start().last.problem


@pytest.fixture
def files_and_store(tmp_path):
    """Return the functions of a module whose folder is `node`, and one that puts a path into its memory."""
    (tmp_path / "node" / "inner").mkdir(parents=True)
    memory = bytearray(1_000)
    files = FileFunctions(LinearMemory(lambda: memoryview(memory)), [OutputStream(2)] * 3, tmp_path / "node", lambda: 0)

    def store(path, address=100):
        memory[address : address + len(path)] = path.encode()
        return address, len(path)

    return files, store


@pytest.mark.parametrize("path", ["../outside", "inner/../../outside", "{folder}/outside", "link/outside", "file-link"])
def test_a_module_cannot_leave_its_folder(tmp_path, files_and_store, path):
    files, store = files_and_store
    (tmp_path / "node" / "link").symlink_to(tmp_path)
    (tmp_path / "node" / "file-link").symlink_to(tmp_path / "outside")
    files.path_open(PREOPENED, 1, *store("inner/../inside"), CREATE, RIGHT_TO_WRITE, 0, 0, 0)
    files.fd_close(PREOPENED + 1)
    assert (tmp_path / "node" / "inside").exists()
    with pytest.raises(OSError):
        files.path_open(PREOPENED, 1, *store(path.format(folder=tmp_path)), CREATE, RIGHT_TO_WRITE, 0, 0, 0)
    assert not (tmp_path / "outside").exists()


def test_a_module_can_neither_create_a_link_nor_move_a_file_out(tmp_path, files_and_store):
    files, store = files_and_store
    with pytest.raises(PermissionError) as refusal:
        files.path_symlink(*store(".."), PREOPENED, *store("link", 200))
    assert refusal.value.errno == errno.EPERM
    with pytest.raises(OSError):
        files.path_rename(PREOPENED, *store("inner"), PREOPENED, *store("../outside", 200))
    assert [path.name for path in tmp_path.rglob("*")] == ["node", "inner"]


def test_a_module_gets_a_private_tmp_on_first_use(tmp_path, files_and_store):
    files, store = files_and_store
    assert not (tmp_path / "node" / "tmp").exists()
    files.path_open(PREOPENED, 1, *store("tmp/node.log"), CREATE, RIGHT_TO_WRITE, 0, 0, 0)
    files.fd_close(PREOPENED + 1)
    assert (tmp_path / "node" / "tmp" / "node.log").exists()


def test_files_have_the_time_of_the_virtual_clock_or_the_one_that_was_set(tmp_path):
    memory, clock, file = bytearray(1_000), [5], PREOPENED + 1
    memory[100:106], memory[200:208] = b"lease.", struct.pack("<II", 100, 5)
    lease, folder = (100, 5), (105, 1)

    def start():
        return FileFunctions(
            LinearMemory(lambda: memoryview(memory)), [OutputStream(2)] * 3, tmp_path, lambda: clock[0]
        )

    def times(path):
        files.path_filestat_get(PREOPENED, 0, *path, 300)
        return struct.unpack_from("<QQ", memory, 340)

    files, clock[0] = start(), 10
    files.path_open(PREOPENED, 1, *lease, CREATE, RIGHT_TO_WRITE, 0, 0, 0)
    clock[0] = 20
    files.fd_write(file, 200, 1, 0)
    assert (times(lease), times(folder)) == ((20, 20), (10, 10))
    files.path_filestat_set_times(PREOPENED, 0, *lease, 1, 2, SET_ACCESS | SET_MODIFICATION)
    assert times(lease) == (1, 2)
    files.fd_filestat_set_times(file, 0, 0, MODIFICATION_NOW)
    assert times(lease) == (1, 20)
    files.fd_close(file)
    clock[0] = 30
    files = start()
    assert times(lease)[1] == 20


@pytest.mark.integration
def test_a_module_that_fails_to_start_a_thread_gets_advice(module_file):
    module_file.write_bytes(
        wasmtime.wat2wasm(MODULE.replace("$write (i32.const 1)", "$write (i32.const 2)").replace("2000000000", "0"))
    )
    with loaded(module_file) as start:
        problem = start().send("failed to spawn thread: Error { kind: Unsupported }").last.problem
    assert problem.startswith("n1 started a thread") and problem.endswith("--hunt --real-time")
