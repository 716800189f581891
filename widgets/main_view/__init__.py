"""The main view: its pane and layout, and in `kinds/` the code that draws each kind of part.

Each kind has a `RENDERER`, which holds all its rules (see `shared/renderer.py`), and `registry.py` lists them. The pane
and the layout follow those rules and know no kind by name. Sizes are in terminal cells.
"""
