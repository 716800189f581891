"""Runs the programs that use MCP's TypeScript clients.

The clients must be in NODE_PATH or in .venv/node, where `.ci/run external` installs them.
"""

import asyncio
import os
from pathlib import Path

from tests.support.paths import ROOT


async def run_node(program, *arguments):
    """Run a `program` in this folder, and return the lines of its output."""
    packages = os.environ.get("NODE_PATH", str(ROOT / ".venv" / "node" / "node_modules"))
    process = await asyncio.create_subprocess_exec(
        *("node", Path(__file__).with_name(program), *arguments),
        env={"PATH": os.environ["PATH"], "NODE_PATH": packages},
        stdout=asyncio.subprocess.PIPE,
        stderr=asyncio.subprocess.STDOUT,
    )
    return (await process.communicate())[0].decode().splitlines()
