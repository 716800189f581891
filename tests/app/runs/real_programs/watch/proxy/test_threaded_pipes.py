"""Reading and writing blocking pipes in threads."""

import asyncio
import os

from app.runs.real_programs.watch.proxy.pipes import MAX_UNWRITTEN_BYTES
from app.runs.real_programs.watch.proxy.threaded_pipes import ThreadedPipeReader, ThreadedPipeWriter


async def test_more_than_a_pipe_holds_arrives_in_order_and_the_reader_sees_the_end():
    read_end, write_end = os.pipe()
    lines = [b"%d\n" % number * 40_000 for number in range(4)]
    chunks = []
    reading = asyncio.create_task(ThreadedPipeReader(read_end, chunks.append).read_to_end())
    writer = ThreadedPipeWriter(write_end)
    for line in lines:
        writer.write(line)
    await writer.drain(0)
    writer.stop()
    os.close(write_end)
    await reading
    os.close(read_end)
    assert b"".join(chunks) == b"".join(lines)


async def test_lines_for_a_reader_that_is_gone_are_discarded():
    read_end, write_end = os.pipe()
    os.close(read_end)
    writer = ThreadedPipeWriter(write_end)
    writer.write(bytes(2 * MAX_UNWRITTEN_BYTES))
    assert writer.is_full
    await writer.drain(0)
    writer.write(bytes(2 * MAX_UNWRITTEN_BYTES))
    os.close(write_end)
    assert not writer.is_full
