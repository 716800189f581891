"""Planted bugs in Maelstrom nodes: one typical mistake each, for `node --hunt` to find.

The folder `nodes` has the correct programs, and each bug is one edit of one of them. No bug shows in a run without
faults. Its script has network faults under which the bug violates an invariant, and the correct program does not.

The bugs were written before the search for nodes existed. Do not adjust them to what the search finds.
"""

import os
import subprocess
import sys
from pathlib import Path

from msgspec import Struct

from tests.support.virtual_time import build_go_module

SOURCES = Path(__file__).parent / "nodes"
NATIVE_COMPILERS = {".go": ("go", "build"), ".rs": ("rustc", "--edition", "2021")}
COMPILER_ENVIRONMENT = dict(os.environ)  # Tests replace HOME, where rustup keeps its toolchains.


class Node(Struct, frozen=True):
    """A correct program for `workload`."""

    file: str
    workload: str

    @property
    def source(self) -> str:
        return (SOURCES / self.file).read_text(encoding="utf-8")


class Bug(Struct, frozen=True):
    """A copy of `node` with `wrong` in place of `right`.

    It violates `invariant` under `script`, in a test with `SCRIPT_OPTIONS` whose clients wait for `timeout` seconds.
    """

    name: str
    description: str
    node: Node
    right: str
    wrong: str
    invariant: str
    script: str
    timeout: str = "2"

    @property
    def source(self) -> str:
        before, after = self.node.source.split(self.right)
        return before + self.wrong + after


def build(source: str, path: Path, *, is_native: bool = False) -> list[str]:
    """Write `source` to `path`, compile it if necessary, and return the command that runs it.

    Go is compiled to WebAssembly unless `is_native` is set. Rust needs that option.
    """
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(source, encoding="utf-8")
    if is_native and path.suffix in NATIVE_COMPILERS:
        executable = str(path.with_suffix(""))
        subprocess.run([*NATIVE_COMPILERS[path.suffix], "-o", executable, path], env=COMPILER_ENVIRONMENT, check=True)
        return [executable]
    if path.suffix == ".go":
        return [str(build_go_module(path, path.parent))]
    return [sys.executable if path.suffix == ".py" else "node", str(path)]


RAFT = Node("raft.py", "lin-kv")
BROADCAST = Node("broadcast.go", "broadcast")
COUNTER = Node("counter.js", "g-counter")
KAFKA = Node("kafka.js", "kafka")
NODES = (RAFT, BROADCAST, COUNTER, KAFKA)

SCRIPT_OPTIONS = ("--node-count", "3", "--time-limit", "5", "--rate", "20", "--recovery", "2", "--seed", "1")
"""The options of the test for which the scripts are written. With this seed, n1 is Raft's first leader."""

BUGS = (
    Bug(
        "local-reads",
        "The leader answers reads without a quorum",
        RAFT,
        right='        if self.role == "leader":\n            self.waiting',
        wrong=(
            '        if self.role == "leader" and message["body"]["type"] == "read":\n'
            '            self.reply(message, self.execute(message["body"]))\n'
            '        elif self.role == "leader":\n            self.waiting'
        ),
        invariant="linearizable",
        script="at 1s partition n1 | n2,n3",
        timeout="0.2",
    ),
    Bug(
        "stale-candidate",
        "A voter does not check that the candidate's log is up to date",
        RAFT,
        right=" and is_up_to_date",
        wrong="",
        invariant="linearizable",
        script="at 1s partition n2 | n1,n3\nat 2s heal",
    ),
    Bug(
        "reply-by-index",
        "A deposed leader answers a client with the result of the entry that replaced its request",
        RAFT,
        right='if term == entry["term"]:',
        wrong="if message:",
        invariant="valid-replies",
        script="at 1s partition n1 | n2,n3\nat 2s heal",
    ),
    Bug(
        "always-truncates",
        "A delayed AppendEntries deletes later entries",
        RAFT,
        right=(
            "        for index, entry in enumerate(entries, first):\n"
            '            if index == len(self.log) or self.log[index]["term"] != entry["term"]:\n'
            "                self.log[index:] = [entry]\n"
        ),
        wrong="        self.log[first:] = entries\n",
        invariant="linearizable",
        script=(
            "at 1.41s latency 300ms n1 > n2,n3\nat 1.51s latency default n1 > n2,n3\nat 1.71s loss 100% n1 > n2,n3"
        ),
        timeout="0.2",
    ),
    Bug(
        "five-attempts",
        "A sender gives up after five attempts",
        BROADCAST,
        right="\tfor {\n\t\tn.call(",
        wrong="\tfor attempt := 0; attempt < 5; attempt++ {\n\t\tn.call(",
        invariant="no-lost-values",
        script="at 1s partition n1 | n2,n3",
    ),
    Bug(
        "shared-flag",
        "One neighbour's acknowledgement ends the retries to all",
        BROADCAST,
        right="\tfor _, neighbour := range n.neighbours {\n\t\tacknowledged := new(atomic.Bool)\n",
        wrong="\tacknowledged := new(atomic.Bool)\n\tfor _, neighbour := range n.neighbours {\n",
        invariant="no-lost-values",
        script="at 1s partition n2 | n1,n3",
    ),
    Bug(
        "late-reply",
        "A reply after its timeout calls a nil callback",
        BROADCAST,
        right="if onReply, ok := n.callbacks[body.InReplyTo]; ok {\n\t\t\tonReply()\n\t\t}",
        wrong="n.callbacks[body.InReplyTo]()",
        invariant="nodes-stay-up",
        script="at 1s latency 600ms n1 > n2",
    ),
    Bug(
        "counts-retries",
        "An addition that is resent counts twice",
        COUNTER,
        right="if (!numbers.has(number)) total += delta;",
        wrong="total += delta;",
        invariant="counter-total",
        script="at 1s partition n1 > n2",
    ),
    Bug(
        "highest-number",
        "An addition that a later one has overtaken is taken for a duplicate",
        COUNTER,
        right="!numbers.has(number)",
        wrong="number > Math.max(0, ...numbers)",
        invariant="counter-total",
        script="at 1s loss 30% n1 > n2",
    ),
    Bug(
        "arrival-order",
        "A follower stores messages in the order of their arrival",
        KAFKA,
        right="logOf(key)[offset] = msg;",
        wrong="if (!logOf(key).includes(msg)) logOf(key).push(msg);",
        invariant="logs-consistent",
        script="at 1s loss 50% n1 > n2,n3",
    ),
    Bug(
        "polls-past-gaps",
        "A poll skips messages that have not arrived yet",
        KAFKA,
        right="=== undefined) break;",
        wrong="=== undefined) continue;",
        invariant="logs-consistent",
        script="at 1s loss 50% n1 > n2,n3",
    ),
    Bug(
        "local-fallback",
        "A follower assigns an offset itself when the leader does not answer",
        KAFKA,
        right='?? { type: "error", code: TIMEOUT };',
        wrong="?? execute(body);",
        invariant="logs-consistent",
        script="at 1s partition n1 | n2,n3",
    ),
)

SERVICE_COUNTER = Node("service_counter.py", "g-counter")
SERVICE_BUG = Bug(
    "repeats-update",
    "An update whose reply from lin-kv was lost counts twice",
    SERVICE_COUNTER,
    right="new = {**old, request: delta}",
    wrong="new = {**old, request: old.get(request, 0) + delta}",
    invariant="counter-total",
    script="at 1s loss 30% lin-kv > node",
)
"""A search finds this bug only with `--service-faults`. Unlike `BUGS`, it was written for that option."""


def with_election_timeout(source: str, timeout_s: float, *, elects_at_once: bool = False) -> str:
    """Return the `source` of a Raft node with another election timeout, which the first election may skip."""
    before, after = source.split("ELECTION_TIMEOUT_S = 0.5")
    if elects_at_once:
        start, rest = after.split("self.reset_election_timer()", 1)
        after = f"{start}self.election_deadline = time.monotonic() + random.random() / 5{rest}"
    return f"{before}ELECTION_TIMEOUT_S = {timeout_s}{after}"
