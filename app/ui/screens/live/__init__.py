"""The live screen, and the dialogs and screens that it opens.

Start with `screen.py`: it receives keys and messages and passes each to a controller, such as those in `controls/`.
`drawing/` draws the frames. Each folder is one feature, and pyproject.toml has their layers.
"""
