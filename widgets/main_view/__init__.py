"""The main view: its pane, its layout, and a module that draws each kind of part.

Every such module ends with a `RENDERER`, which holds all rules of its kind (see `renderer.py`), and `parts.py` lists
the modules. The pane and the layout follow those rules and know no kind by name. Sizes are in terminal cells.
"""
