"""Reads the files that users supply. `setup.py` loads all that the parameters of a run name.

- `loading.py` reads the input and the definition, which `asl/` validates. `definitions/` has the built-in ones.
- `stacks.py` finds a definition in a template, whose functions `cloudformation.py` evaluates.
- `mocks.py` reads task results.
- `excerpts.py` selects what a recording stores, and `older_recordings.py` opens definitions that are now refused.
"""
