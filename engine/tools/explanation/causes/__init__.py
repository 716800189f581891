"""Compares a run with its replays, to name the fault that caused a warning or a harm.

| Module | Says |
|---|---|
| `suspects` | Which faults a search can test |
| `recorded_messages` | Which messages each fault withheld in the user's run |
| `likeness` | Whether a replay still has the warning |
| `missing_messages` | Which of the withheld messages a replay without the fault delivers |
| `sentences` | The result, in words |
| `departures` | Which decision made an agent leave. This needs no replay |

The searches that run the replays are in `app/runs/cause_search/`.
"""
