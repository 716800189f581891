"""The controllers behind the keys that change, play, filter, save or export a run, and the selection.

Each uses the screen through `ScreenHost`. Their forms are in `../dialogs/`.
"""
