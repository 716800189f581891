"""Only `app/base/storage/files.py` and its helper write, replace or remove files, so no write destroys a good one."""

import ast
import re

import pytest

from tests.support.paths import ROOT

WRITERS = {"app/base/storage/files.py", "app/base/storage/draft.py"}

EXCEPTIONS = {
    ("app/entry/site/downloads.py", "rename"): "a complete download, within the cache folder",
    ("app/entry/site/folder.py", "rmtree"): "a site's assets that its index.html does not use",
    ("app/entry/site/packs.py", "ZipFile"): "in memory",
    ("app/entry/site/importer.py", "open"): "the browser's file system, which is in memory",
    ("app/entry/commandline/cli.py", "open"): "the null device",
    ("app/entry/commandline/watch/mcp.py", "unlink"): "its own socket",
    ("app/runs/hunts/process.py", "open"): "the null device",
    ("app/runs/real_programs/realtime/guardian.py", "unlink"): "the shared memory of libfaketime",
    ("app/runs/real_programs/realtime/guardian.py", "rmtree"): "the temporary folder of the nodes in virtual time",
    ("app/runs/real_programs/virtual/runner.py", "rmtree"): "a node's temporary folder",
    ("app/runs/real_programs/virtual/guest/wasi/files.py", "ftruncate"): "for a module, in its node's folder",
    ("app/runs/real_programs/virtual/guest/wasi/files.py", "replace"): "for a module, in its node's folder",
    ("app/runs/real_programs/virtual/guest/wasi/files.py", "unlink"): "for a module, in its node's folder",
    ("app/entry/serve/visitor.py", "rmtree"): "the visitor's temporary folder",
    ("app/base/storage/state.py", "rename"): "sets a damaged file aside, under an unused name",
    ("app/runs/sweeps/folder.py", "open"): "only appends rows",
    ("app/runs/sweeps/remote.py", "fdopen"): "standard output",
    ("app/runs/real_programs/watch/attach/sockets.py", "unlink"): "a dead relay's socket",
    ("app/runs/real_programs/watch/attach/sockets.py", "open"): "a new file with a relay's address, on Windows",
    ("app/base/reports/chart_output.py", "save"): "into an open file",
}
"""The other calls that change files, by module and function, and why each is safe."""

OPENERS = {"open", "fdopen", "FileIO", "ZipFile", "GzipFile"}
FUNCTIONS = {
    *("write_text", "write_bytes", "unlink", "rmtree", "copyfile", "copy2", "copytree", "ftruncate"),
    *("NamedTemporaryFile", "mkstemp", "FileHandler", "save_screenshot", "savefig", "to_csv", "to_parquet"),
}
MODULE_FUNCTIONS = {"os": {"replace", "rename", "renames", "remove", "truncate"}, "shutil": {"copy", "move"}}


def changes_a_file(call):
    """Return the name of the function if `call` may write, replace or remove a file, or else None."""
    function = call.func
    name = getattr(function, "attr", None) or getattr(function, "id", None)
    owner = ast.unparse(function.value) if isinstance(function, ast.Attribute) else ""
    arguments = [*call.args, *(keyword.value for keyword in call.keywords)]
    texts = [one.value for one in arguments if isinstance(one, ast.Constant) and isinstance(one.value, str)]
    if (owner, name) == ("os", "open"):
        found = re.search("O_WRONLY|O_RDWR|O_TRUNC|O_CREAT", ast.unparse(call))
    elif name in OPENERS:
        has_mode = any(re.fullmatch(r"[rbt]*[wxa+][bt+]*", text) for text in texts)
        found = has_mode or any(isinstance(one, ast.Name) and one.id == "mode" for one in arguments)
    elif name in ("replace", "rename") and owner and owner not in MODULE_FUNCTIONS:
        found = len(call.args) == 1 and not call.keywords and owner not in ("dataclasses", "msgspec.structs")
    elif name == "save":
        found = "image" in owner.lower()
    else:
        found = name in FUNCTIONS or name in MODULE_FUNCTIONS.get(owner, ())
    return name if found else None


def calls_that_change_files(source):
    return {
        name for node in ast.walk(ast.parse(source)) if isinstance(node, ast.Call) if (name := changes_a_file(node))
    }


@pytest.mark.integration
def test_files_are_written_through_app_files():
    paths = [path for package in ("app", "engine", "scenarios", "widgets") for path in (ROOT / package).rglob("*.py")]
    modules = {path.relative_to(ROOT).as_posix(): path for path in [*paths, ROOT / "swarmscope.py"]}
    found = {
        (module, name)
        for module, path in modules.items()
        if module not in WRITERS
        for name in calls_that_change_files(path.read_text(encoding="utf-8"))
    }
    assert found == EXCEPTIONS.keys(), (
        "use OutputFile or replace_file, and add the writer to tests/app/base/storage/test_writers.py"
    )


@pytest.mark.parametrize(
    "source",
    [
        "open(name, 'w')",
        "path.open(mode='ab')",
        "gzip.open(name, 'wt')",
        "open(name, 'r+b')",
        "os.open(name, os.O_WRONLY | os.O_TRUNC)",
        "Path(name).write_text(text)",
        "temporary.replace(target)",
        "os.replace(a, b)",
        "os.remove(name)",
        "shutil.copy(a, b)",
        "image.save(name)",
    ],
)
def test_a_direct_write_is_found(source):
    assert calls_that_change_files(source)


@pytest.mark.parametrize("source", ["open(name)", "path.open('rb')", "text.replace(a, b)", "items.remove(one)"])
def test_other_calls_are_allowed(source):
    assert not calls_that_change_files(source)
