"""Runs on the live screen, without Textual.

A `Session` says which run to play, `launch.py` starts it, and `pacing/` plays it. Each folder is one feature, and
pyproject.toml has their layers.
"""
