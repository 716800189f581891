"""Exports a recording to other formats, for `swarmscope export` and the live screen's export dialog.

`request` validates the options, and `time_span` advances the run. `jsonl`, `perfetto` and `sequence_diagram` read the
events from `event_stream`; `shiviz` and `metrics_csv` follow the run themselves. Pictures need a screen, so they are in
`app/entry/pictures`.
"""
