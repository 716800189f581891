"""The Amazon States Language (https://states-language.net/). This package knows nothing of agents or networks.

- Reading: `documents.py` loads JSON or YAML with line numbers, and `compiler.py` validates it and builds `model.py`.
- Data flow: `dataflow.py` applies `paths.py`, `intrinsics.py`, `templates.py` and `jsonata_expressions.py`.
- Running: `interpreter.py` applies the events of `history.py` to the state in `execution.py`.
  `dry_run.py` does that without agents.
- `analysis/` works out what a definition needs from its input and its tasks.

Where the specification and AWS Step Functions differ, a comment says which one applies.
"""
