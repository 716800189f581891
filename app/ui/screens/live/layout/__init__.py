"""The panes of the screen: which are shown, where, how large, and which has the focus. Start with `layout.py`."""
