"""Reading a descriptor in the event loop."""

import asyncio
import os
from collections.abc import Iterator
from pathlib import Path
from typing import BinaryIO

import pytest

from app.runs.real_programs.watch.proxy.pipes import MAX_UNWRITTEN_BYTES, READ_BYTES, PipeReader, PipeWriter

pytestmark = pytest.mark.posix

Pipe = tuple[BinaryIO, BinaryIO]


def open_pipe() -> Iterator[Pipe]:
    read_end, write_end = os.pipe()
    os.set_blocking(write_end, False)
    with os.fdopen(read_end, "rb", buffering=0) as reader, os.fdopen(write_end, "wb", buffering=0) as writer:
        yield reader, writer


incoming = pytest.fixture(open_pipe, name="incoming")
outgoing = pytest.fixture(open_pipe, name="outgoing")


async def run_loop_turns() -> None:
    for _ in range(10):
        await asyncio.sleep(0)


def test_a_regular_file_is_read_to_its_end(tmp_path: Path) -> None:
    path = tmp_path / "input"
    path.write_bytes(b"line\n" * READ_BYTES)
    chunks: list[bytes] = []
    with path.open("rb") as file:
        asyncio.run(PipeReader(file.fileno(), chunks.append).read_to_end())
    assert b"".join(chunks) == path.read_bytes()


def test_an_exception_of_the_consumer_reaches_the_caller(incoming: Pipe) -> None:
    def refuse(chunk: bytes) -> None:
        raise ValueError(chunk.decode())

    incoming[1].write(b"unexpected")
    with pytest.raises(ValueError, match="unexpected"):
        asyncio.run(PipeReader(incoming[0].fileno(), refuse).read_to_end())


def test_reading_pauses_while_the_output_is_full(incoming: Pipe, outgoing: Pipe) -> None:
    chunks: list[bytes] = []

    async def relay() -> None:
        output = PipeWriter(outgoing[1].fileno())

        def fill_output(chunk: bytes) -> None:
            chunks.append(chunk)
            output.write(bytes(3 * MAX_UNWRITTEN_BYTES))

        reading = asyncio.create_task(PipeReader(incoming[0].fileno(), fill_output, output).read_to_end())
        for chunk in (b"first", b"second"):
            incoming[1].write(chunk)
            await run_loop_turns()
        assert chunks == [b"first"]
        output.stop()
        incoming[1].close()
        await reading

    asyncio.run(relay())
    assert chunks == [b"first", b"second"]
