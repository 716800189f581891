"""Print the digest and the metrics of each run on standard input.

A line holds the arguments of `swarmscope run`, and then each command of its script after a tab.
"""

import json
import sys
from contextlib import redirect_stdout
from io import BytesIO, StringIO, TextIOWrapper

from swarmscope import main

for line in sys.stdin.read().splitlines():
    arguments, *script = line.split("\t")
    sys.stdin = TextIOWrapper(BytesIO("\n".join(script).encode()), encoding="utf-8")
    sys.argv[1:] = ["run", *arguments.split(), *(["--script", "-"] if script else []), "--json"]
    with redirect_stdout(StringIO()) as output:
        status = main()
    if status not in (0, 1):  # random parameters and faults may violate an invariant
        sys.exit(f"swarmscope run {line} exited with status {status}")
    result = json.loads(output.getvalue())
    sides = [result] if "digest" in result else result.values()
    print(line, status, json.dumps([(side["digest"], side["metrics"]) for side in sides]))
