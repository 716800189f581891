"""The facts that several kinds of answer need.

| Module | Holds |
|---|---|
| `faults` | `RecordedFault`: all that one command has broken |
| `fault_names` | The words for such a fault and its period |
| `disturbances` | Which fault dropped, delayed or duplicated a message |
| `message_fates` | What became of each message in the trace |
| `trace_queries` | The notes of an event, and how far back the trace reaches |
"""
