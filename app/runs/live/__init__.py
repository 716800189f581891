"""Runs on the live screen: pacing, side-by-side runs, branch comparisons and autosave."""
