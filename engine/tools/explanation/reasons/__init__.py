"""Answers `w` and `W` with the protocol's rule that decided, and this run's numbers. Nothing here is public.

| Module | Holds |
|---|---|
| `hooks` | `Reasons`, the functions that a scenario names in its `Stories` |
| `note_rules` | The reasons that any scenario gets from the `rule` of a `NoteDisplay` |
| `statements` | One point of an answer, with its rule apart from its facts |
| `harms` | The harms that the status line can report, as data |
| `evidence` | What those functions can look up in the trace |
| `fates` | What became of the messages that a rule waited for, as data |
| `fate_sentences` | The words for those fates |
| `fault_effects` | What a fault has done in any scenario |
| `answers` | Turns the points of the functions into an answer |

A reason says how a harm came about. It does not show that a fault was needed, which takes a replay.
"""
