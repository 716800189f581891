"""Explains a violated or stuck invariant, or an exception, from the facts of a replay. Start with `builder`.

| Step | Modules |
|---|---|
| Say what to explain | `symptom` |
| Record the replay | `run_log`, with `states`, `timers`, `reads`, `progress` and `clock_values` |
| Find the evidence | client `requests` and `operations`, a `conflict` and its `conflict_chains`, or `awaited` entries |
| Follow one item | `subjects` and `subject_events` |
| Add it with the faults | `builder`, `stall` and `fault_summary`, which fill a `draft` |
| List the other events | `listing`: all of its agents' events, with `folding`, or those of all agents by `rarity` |
| Describe them | `sentences`, `effects`, `actions` and `values`; `plain_text` writes the lines |

The selection is a heuristic, so a sentence states only what happened. Only a replay without a fault can show that the
fault was needed.
"""
