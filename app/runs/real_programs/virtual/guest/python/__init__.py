"""Runs a Python program in virtual time, by replacing the lowest layer of the standard library.

`threading`, `queue`, `concurrent.futures`, `selectors` and `asyncio` are built on that layer, and stay as they are.
Most replacements are bound methods, because like built-in functions, these do not bind again when a class stores them.
"""
