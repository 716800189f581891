"""Explains a violation, or the cause of a warning, from the facts of a replay.

| Step | Modules |
|---|---|
| Record the replay | `run_log`, with `faults`, `states`, `timers`, `reads`, `progress` and `clock_values` |
| Find the evidence | client `requests` and `operations`, a `conflict` and its `causes`, or the `awaited` entries |
| Follow one item | `subjects` and `subject_events` |
| Add it with the faults | `builder`, `stall` and `fault_summary`, which fill a `draft` |
| List the other events | `listing`: all of its agents' events, with `folding`, or those of all agents by `rarity` |
| Describe them | `sentences`, `effects`, `actions` and `values`; `plain_text` writes the lines |
| Tell the cause of a warning | `missing` finds the messages that a fault withheld, and `cause` has the sentences |
| Give a scenario's rule, with this run's numbers | `reasons/` |

The selection is a heuristic, so a sentence states only what happened. Only a replay without a fault can show that the
fault was needed.
"""
