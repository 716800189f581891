"""Draws the frames, and adds what is computed beside the run: the control run, odds, findings and alerts.

Start with `renderer.py`.
"""
