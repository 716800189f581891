"""Replaces the sources of random numbers, and other values that differ between processes or machines."""

from __future__ import annotations

import os
import random
import socket
import sys
import uuid
from _weakref import ref
from collections.abc import Callable
from typing import Any

from app.runs.real_programs.virtual.guest.channel import MILLISECOND, SimulationChannel
from app.runs.real_programs.virtual.guest.python.builtin_types import set_type_attribute

PROCESSORS = 4  # Executors choose their number of threads from it.
HOST_NAME = "localhost"
FIRST_PID = 1 << 22  # above all real process ids
HASH_BITS = 60

_real_seed, _real_kill, _real_getpid, _real_listdir = random.Random.seed, os.kill, os.getpid, os.listdir
_address_hash: Callable[[object], int] = object.__hash__


class SeededEntropy:
    """Stands in for the operating system's random bytes, and for memory addresses as hashes."""

    def __init__(self) -> None:
        self._bytes = random.Random(0)
        self._hash_source = random.Random(0)
        self._hashes: dict[int, tuple[int, object]] = {}  # by address, with the reference that removes the entry

    def seed(self, seed: int) -> None:
        self._bytes.seed(f"bytes {seed}")
        self._hash_source.seed(f"hashes {seed}")
        random.seed()

    def urandom(self, size: int, flags: int = 0) -> bytes:
        return self._bytes.randbytes(size)

    def hash_of(self, instance: object) -> int:
        """Return a hash by identity that is the same in every run, so that a set of objects has a repeatable order."""
        address = _address_hash(instance)
        if entry := self._hashes.get(address):
            return entry[0]
        try:
            reference = ref(instance, lambda _: self._hashes.pop(address))
        except TypeError:  # Its class has `__slots__`.
            return address
        self._hashes[address] = entry = (self._hash_source.getrandbits(HASH_BITS), reference)
        return entry[0]


def install_entropy(entropy: SeededEntropy) -> None:
    """Make `random`, `secrets`, `uuid` and the hashes of objects follow from `entropy`."""

    def seed(self: random.Random, a: Any = None, version: int = 2) -> None:
        _real_seed(self, entropy.urandom(16) if a is None else a, version)

    def identity_hash(self: object) -> int:
        return entropy.hash_of(self)

    vars(os).update({name: entropy.urandom for name in ("urandom", "getrandom") if hasattr(os, name)})
    random.Random.seed = seed  # type: ignore[method-assign]
    vars(random).update(_urandom=entropy.urandom, seed=vars(random)["_inst"].seed)
    vars(uuid).update(_generate_time_safe=None, _GETTERS=[])  # Without a network address, it draws a random one.
    set_type_attribute(object, "__hash__", identity_hash)
    sys.modules["_asyncio"] = None  # type: ignore[assignment] # Tasks in C would be hashed by address.


def hide_machine(channel: SimulationChannel) -> None:
    """Make the process id, the number of processors, the host name and the order of files the same everywhere."""
    pid = FIRST_PID + channel.started_at // MILLISECOND
    vars(os).update(
        getpid=lambda: pid,
        getppid=lambda: FIRST_PID,
        kill=lambda process, number: _real_kill(_real_getpid() if process == pid else process, number),
        cpu_count=lambda: PROCESSORS,
        process_cpu_count=lambda: PROCESSORS,
        listdir=lambda path=".": sorted(_real_listdir(path)),
    )
    vars(socket).update(gethostname=lambda: HOST_NAME)
