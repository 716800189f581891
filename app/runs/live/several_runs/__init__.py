"""Plays several runs in step, and builds their frames: side-by-side runs, comparisons and variations."""
