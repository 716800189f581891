"""With libfaketime, real programs do not notice a pause. These tests need libfaketime and Node.js."""

import asyncio
import time
from pathlib import Path

import pytest

from app.runs.real_programs.realtime.fake_clock import FakeClock, find_libfaketime
from app.runs.real_programs.realtime.processes import Supervisor
from tests.support.processes import Transcript, status_of, until

PAUSE_S = 1.0
PROGRAMS = {
    "python3": """
import os, sys, threading, time
for line in sys.stdin:
    time.sleep(0.01)
    threading.Event().wait(0.01)
    print(os.getpid(), time.time(), time.monotonic(), flush=True)
""",
    "node": """
const report = () => console.log(`${process.pid} ${Date.now() / 1000} ${performance.now() / 1000}`);
require("readline").createInterface({input: process.stdin}).on("line", () => setTimeout(report, 10));
""",
}


@pytest.mark.parametrize("interpreter", PROGRAMS)
async def test_both_clocks_stand_still_during_a_pause_and_timers_work(interpreter, tmp_path):
    library = find_libfaketime()
    assert library, "install libfaketime"
    file = tmp_path / "program"
    file.write_text(f"#!/usr/bin/env {interpreter}\n{PROGRAMS[interpreter]}", encoding="utf-8")
    file.chmod(0o755)
    heard = Transcript()
    supervisor = Supervisor(heard, FakeClock(library))

    async def read_clocks():
        heard.lines.clear()
        supervisor.write("a", b"\n")
        await until(lambda: heard.lines or heard.exits)
        assert not heard.exits, supervisor.standard_error
        pid, *clocks = heard.lines[0].split()
        return int(pid), list(map(float, clocks))

    try:
        supervisor.start("a", [str(file)])
        await read_clocks()
        began = time.monotonic()
        pid, before = await read_clocks()
        supervisor.set_paused(True)
        await until(lambda: status_of(pid) == "stopped")
        await asyncio.sleep(PAUSE_S)
        supervisor.set_paused(False)
        _, after = await read_clocks()
        unpaused = time.monotonic() - began - PAUSE_S
    finally:
        await supervisor.close()
    for earlier, later in zip(before, after, strict=True):
        assert 0 <= later - earlier <= unpaused
    assert not Path(f"/dev/shm/faketime_shm_{pid}").exists()
