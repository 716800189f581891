"""Print the digest of each run on standard input. A line holds the arguments of `swarmscope run`."""

import json
import sys
from contextlib import redirect_stdout
from io import StringIO

from app.entry.commandline.cli import main

for arguments in sys.stdin.read().splitlines():
    with redirect_stdout(StringIO()) as output:
        status = main(["run", *arguments.split(), "--seed", "7", "--json"])
    if status:
        sys.exit(f"swarmscope run {arguments} exited with status {status}")
    result = json.loads(output.getvalue())
    sides = [result] if "digest" in result else result.values()
    print(arguments, *[side["digest"] for side in sides])
