"""Each planted bug of a node is real, needs a fault, and is explained. The tests need Node.js and Go 1.21 or later."""

import json

import pytest

from app.entry.commandline.cli import main
from tests.bugs.planted_nodes import BUGS, SCRIPT_OPTIONS, SERVICE_BUG, build
from tests.support.explanations import assert_tells, checked_summary, replayed

MISSED_WRITE = (
    r"not linearizable: no order of the operations on key (\d+)",
    "Fault: partition",
    r"(n\d)'s append_entries .* to (n\d) is dropped by the partition",
    r"\2 acknowledges c\d's write key=\1",
)
LOST_VALUE = (
    r"lost value: (n\d) acknowledged (\d+), but the final read on (n\d)",
    "Fault: partition",
    r"\1 acknowledges c\d's broadcast message=\2",
)
DROPPED_VALUE = r"\1's broadcast message=\2 to \3 is dropped by the partition\. "
MISSED_OFFSET = (
    "Fault: loss",
    r"n1 answers .* send_ok offset=\1",
    r"n1's replicate .* offset=\1 .* to (n\d) is dropped by the loss fault",
    r"\2 answers c\d's poll .* from local state",
)

# The first pattern matches the checker's own description, and the others refer to what it names.
EXPLANATIONS = {
    "local-reads": (*MISSED_WRITE, r"\3 answers c\d's read key=\1 from local state"),
    "stale-candidate": (*MISSED_WRITE, r"\3 answers c\d's read key=\1: error 20"),
    "reply-by-index": (
        r"invalid reply: (n\d) to (\w+)",
        r"c\d invokes \2 .* on \1",
        r"\1's append_entries term=1 .* is dropped by the partition",
        r"\1 receives append_entries term=2",
        r"\1 answers c\d's \2 .*: write_ok",
    ),
    "always-truncates": (
        r"not linearizable: .* (read key=\d+) → (read_ok value=\d+)",
        "Fault: latency 300ms .* until 1.510s",
        r"n1 acknowledges c\d's write",
        r"n\d receives append_entries .* after 300ms, behind \d+ newer ones, delayed by the latency fault",
        r"n\d answers c\d's \1: \2",
    ),
    "five-attempts": (*LOST_VALUE, DROPPED_VALUE + "4 retries are dropped too", r"\3 answers c\d's final read"),
    "shared-flag": (*LOST_VALUE, DROPPED_VALUE + "No retry was found", r"\3 answers c\d's final read"),
    "late-reply": (
        r"(n\d) exited",
        r"n2 receives broadcast .* from \1 after 600ms, delayed by the latency fault",
        r"\1 receives broadcast_ok from n2",
        r".*\1 exited",
    ),
    "counts-retries": (
        r"wrong total: (n\d) ends with (\d+)",
        r"(n\d) acknowledges c\d's add (delta=[1-9])",
        r"\1's replicate_ok (number=\d+) to \3 is dropped by the partition",
        r"\1 receives replicate \5 \4 from \3 again",
        r"\1 answers c\d's final read: read_ok value=\2",
    ),
    "highest-number": (
        r"wrong total: (n\d) ends with (\d+)",
        r"(n\d) acknowledges c\d's add (delta=[1-9])",
        r"\3's replicate .* \4 to \1 is dropped by the loss fault\. Retry 1 arrives .* behind 1 newer one",
        r"\1 answers c\d's final read: read_ok value=\2",
    ),
    "arrival-order": (r"inconsistent offsets: offset (\d+)", *MISSED_OFFSET),
    "polls-past-gaps": (r"lost write: .* skipped (\d+)", *MISSED_OFFSET),
    "local-fallback": (
        r"inconsistent offsets: offset (\d+) .* both (\d+) and (\d+)",
        r"(n\d)'s send .* msg=\2 to n1 is dropped by the partition",
        r"\4 answers .* msg=\2: send_ok offset=\1",
        r"n1 answers .* msg=\3: send_ok offset=\1",
    ),
    "repeats-update": (
        "wrong total",
        r"c\d invokes (add delta=[1-9]) on (n\d)",
        r"lin-kv's cas_ok to \2 is dropped by the loss fault",
        r"lin-kv receives cas .* from \2",
        r"\2 acknowledges c\d's \1",
    ),
}


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    """A folder for the programs. It also holds the compiled modules, so that each is compiled once."""
    return tmp_path_factory.mktemp("nodes")


@pytest.mark.parametrize("bug", [*BUGS, SERVICE_BUG], ids=lambda bug: bug.name)
def test_only_the_bug_fails_and_only_under_its_script(bug, folder, capsys, monkeypatch):
    monkeypatch.setenv("XDG_CACHE_HOME", str(folder))
    faulty = build(bug.source, folder / bug.name / bug.node.file)
    correct = build(bug.node.source, folder / bug.node.file)
    script = folder / "faults.txt"
    recording = folder / f"{bug.name}.swarm"
    script.write_text(bug.script, encoding="utf-8")

    def failed_invariants(program, *options):
        test = ["-w", bug.node.workload, *SCRIPT_OPTIONS, "--timeout", bug.timeout, *options]
        main(["node", "--virtual-time", "--json", *test, "--", *program])
        result = json.loads(capsys.readouterr().out)
        return [invariant["name"] for invariant in result["invariants"] if not invariant["holds"]]

    assert failed_invariants(faulty) == []
    assert bug.invariant in failed_invariants(faulty, "--script", str(script), "--record", str(recording))
    assert failed_invariants(correct, "--script", str(script)) == []

    history = replayed(recording)
    detail = history.sim.invariant_checker.broken[bug.invariant].detail
    assert_tells([detail, *checked_summary(history, bug.invariant)], *EXPLANATIONS[bug.name])
