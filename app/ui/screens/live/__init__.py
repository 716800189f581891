"""The live screen, and the dialogs and screens that it opens.

Start with `screen.py`: it receives keys and messages and passes each to a controller, such as those in `faults.py`
and `playback.py`. `renderer.py` draws the frames.
"""
