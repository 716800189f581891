"""Finds the faults that caused a violation, an event or a harm, by replaying the run without them.

| The user asks about | Search | A fault is named if |
|---|---|---|
| A violated invariant | `violation_search`, started by `explainer` | A replay without it has no such violation |
| A line of Events | `event_search`, with `repair_search` | Replays without it lack that line |
| A harm, such as an outage | `harm_search`, with `harm_gauges` | The harm is clearly smaller without it |

The last two run their `replays` with several seeds, and `seed_comparison` rules out chance. `failures` keeps an
exception in the scenario's code apart from a bug in a search.

A *note* is a fact that an agent records during an event, such as an expired lease. Most *lines* of Events describe one.
An *item* is the task, request or block that a note is about. Recent means within `sim.meters.window`, the period over
which Metrics computes rates. That period suits each scenario's time scale, and `sim.meters.step` is a part of it.

Each search is a generator that yields after a few events, so that a dialog can run it between key presses.
"""
