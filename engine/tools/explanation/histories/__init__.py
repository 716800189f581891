"""Tells the history of one item, such as a request or a task, or of one agent, from the trace. Nothing is replayed.

| Step | Modules |
|---|---|
| Find an item | `traced_items` by its name, and `created_items` by the command that created it |
| Collect its notes and messages | `item_entries` |
| Fold them into steps, and explain the waits | `item_phases` and `item_waits` |
| Assemble a history | `item_history` and `agent_history`, from `history_steps` |

These histories are unrelated to the class `History` in `app/runs/rewinding/`, which rewinds and branches a run.
"""
