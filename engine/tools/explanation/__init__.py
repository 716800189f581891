"""Explains a violation from the facts of a replay.

| Step | Modules |
|---|---|
| Record the replay | `run_log`, with `faults`, `states`, `timers`, `reads`, `progress` and `clock_values` |
| Find the evidence | client `requests` and `operations`, a `conflict` and its `causes`, or the `awaited` entries |
| Follow one item | `subjects` and `subject_events` |
| Select the events | `builder`, `stall` and `fault_summary`, which fill a `draft` |
| List the other events of their agents | `listing` and `folding` |
| Describe them | `sentences`, `effects`, `actions` and `values`; `plain_text` writes the lines |

The selection is a heuristic, so a sentence states only what happened. Only a replay without a fault can show that the
fault was needed.
"""
