"""Readers for the files that users supply. docs/reference/input-files.md describes the formats and limits.

`text.py` reads every file, for scenarios and for the application. `table.py` splits a text into named columns.
"""
