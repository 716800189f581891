"""Tells apart the versions of a sequence number, and true messages from false ones.

An equivocating primary proposes two batches for one sequence number. Each is a version, and has a letter. A vote for
either is honest. A false vote has a digest that belongs to no batch.
"""

from collections.abc import Iterator, Sequence
from operator import itemgetter
from string import ascii_uppercase
from typing import Any

from engine.base.viewdata.main_view import FALSE_MESSAGE
from engine.base.viewdata.passages import Passage
from engine.protocols.replicated import Request, digest_of
from engine.views.messages.traffic import message_of
from engine.views.parts.replicated import execution_at
from scenarios.pbft.checks.faults import FORGED_RESULT, wrong_digest
from scenarios.pbft.protocol.messages import Commit, Prepare, PrePrepare, Reply, ViewChange
from scenarios.pbft.queries import cluster
from scenarios.pbft.queries.run import PbftRun

SEQ_MESSAGES = (PrePrepare, Prepare, Commit)


class Versions:
    """The versions in one state of a run. The recent `passages` add proposals that no replica has logged yet."""

    def __init__(self, sim: PbftRun, passages: Sequence[Passage]) -> None:
        self._replicas = cluster.replicas(sim)
        self._messages = sorted([(one.number, message_of(sim, one)) for one in passages], key=itemgetter(0))
        self._by_seq: dict[int, list[PrePrepare | Prepare | Commit]] = {}
        for _, message in self._messages:
            if isinstance(message, SEQ_MESSAGES):
                self._by_seq.setdefault(message.seq, []).append(message)
        self._letters: dict[int, dict[bytes, str]] = {}

    def letters(self, seq: int) -> dict[bytes, str]:
        """Return the letter of each digest that was proposed for `seq`. A lone version has an empty letter."""
        if seq not in self._letters:
            digests = dict.fromkeys([*self._accepted_digests(seq), *self._other_digests(seq)])
            false = {wrong_digest(digest) for digest in digests} if len(digests) > 1 else set()
            true = [digest for digest in digests if digest not in false]
            self._letters[seq] = dict(zip(true, _letters(len(true)), strict=True))
        return self._letters[seq]

    def message_tags(self) -> Iterator[tuple[int, str]]:
        """Yield the number and the tag of each message that is false or belongs to one of several versions."""
        requests: dict[tuple[int, int], dict[Any, int]] = {}  # the transfers of each client and timestamp
        for _, message in self._messages:
            if isinstance(message, Request):
                transfers = requests.setdefault((message.client, message.timestamp), {})
                transfers.setdefault(message.transfer, len(transfers))
        for number, message in self._messages:
            if isinstance(message, SEQ_MESSAGES):
                tag = self.letters(message.seq).get(message.digest, FALSE_MESSAGE)
            elif isinstance(message, Request):
                transfers = requests[message.client, message.timestamp]
                tag = _letters(len(transfers))[transfers[message.transfer]]
            else:
                tag = FALSE_MESSAGE if self._is_false(message) else ""
            if tag:
                yield number, tag

    def _accepted_digests(self, seq: int) -> list[bytes]:
        """Return the digests that replicas have accepted for `seq`, in an order that later events do not change.

        The first is the one that the first primary has logged itself.
        """
        ranked = []
        for replica in self._replicas:
            slot, execution = replica.log.get(seq), execution_at(replica, seq)
            views = dict(slot.pre_prepared) if slot else {}
            if execution is not None:
                views.setdefault(execution.block.digest, execution.view)
            for position, (digest, view) in enumerate(views.items()):
                ranked.append((position, replica.primary_of(view) != replica.id, replica.id, digest))
        return [digest for *_, digest in sorted(ranked)]

    def _other_digests(self, seq: int) -> Iterator[bytes]:
        """Yield the digests for `seq` in recent messages and in logged votes."""
        for message in self._by_seq.get(seq, ()):
            yield digest_of(message.batch) if isinstance(message, PrePrepare) else message.digest
        for replica in self._replicas:
            if slot := replica.log.get(seq):
                yield from [digest for _, digest in (*slot.prepares, *slot.commits)]

    def _is_false(self, message: Any) -> bool:
        """Return whether `message` is a reply with a forged result, or a view-change that its author altered."""
        if isinstance(message, ViewChange) and 0 <= message.replica < len(self._replicas):
            own = self._replicas[message.replica].own_view_change
            return own is not None and own.view == message.view and own.prepared != message.prepared
        return isinstance(message, Reply) and message.result == FORGED_RESULT


def _letters(count: int) -> Sequence[str]:
    """Return the letters of `count` versions. Any after the 26th share Z."""
    return [""] if count == 1 else ascii_uppercase[:count].ljust(count, "Z")
