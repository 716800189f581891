"""A module or a folder for each kind of part. In a folder, `view.py` draws the part and has its `RENDERER`."""
