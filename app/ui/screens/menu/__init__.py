"""The menu, and the dialogs and screens that it opens. Start with `screen.py`.

Each tab supplies entries (`scenarios_tab`, `tutorials_tab`, `saved_runs_tab`), and each entry has a launcher that
builds its run. The first paint shows the tab bar, the list and the heading. It imports neither a scenario nor the
engine: `details` and the launchers load those afterwards.
"""
