"""The reason for an exit is the error's message, however long the stack after it is."""

import pytest

from app.runs.real_programs.exit_reason import ExitReason

GO_FRAMES = ["goroutine 7 [running]:", "panic({0x4f, 0x5a})", "\t/go/panic.go:7", "main.newError()", "\t/m.go:9"] * 900
JAVA_FRAMES = ["\tat Node.handleError(Node.java:7)"] * 40


@pytest.mark.parametrize(
    ("before", "expected", "after"),
    [
        (["Error: retrying"], "panic: assignment to entry in nil map", ["", *GO_FRAMES]),
        ([], "fatal error: concurrent map writes", GO_FRAMES),
        ([], 'Exception in thread "main" java.lang.IllegalStateException', JAVA_FRAMES),
        (["node.js:3", "    ^"], "TypeError: x is undefined", [*JAVA_FRAMES, "", "Node.js v20.1.0"]),
        (["Exception in thread Thread-1:", "Traceback (most recent call last):", "  File"], "KeyError: 'x'", []),
        (["starting"], "cannot continue", [""]),
    ],
)
def test_the_message_is_quoted(before, expected, after):
    reason = ExitReason()
    reason.read([*before, expected])
    reason.read(after)
    assert reason.as_clause() == f" (standard error: {expected})"


def test_a_rust_panic_has_its_message_on_the_next_line():
    reason = ExitReason()
    reason.read(["thread 'main' panicked at src/main.rs:4:5:", "no such key", "note: run with `RUST_BACKTRACE=1`"])
    assert reason.as_clause() == " (standard error: thread 'main' panicked at src/main.rs:4:5: no such key)"


def test_a_silent_program_has_no_reason():
    assert ExitReason().as_clause() == ""
