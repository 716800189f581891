"""Recordings: text files that replay a run with all its branches.

docs/reference/recording-format.md specifies the format.

Writing: `recorder` follows a run, `header` describes its setup and `writer` writes the lines.
Reading: `loader` is the entry point. It uses `reader` to parse the file into a `Recording`, `trust` to find the
scenario, `inputs` to restore input files and `check` to compare a replay with what was recorded.
Comparing: `diff` compares two recordings, `divergence` finds their first different event, and `contents` its field.
"""
