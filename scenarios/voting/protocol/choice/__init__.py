"""Social choice: aggregating preferences into one decision. Start with `profiles.py` and `rules.py`."""
