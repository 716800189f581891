"""Exports pictures of the live screen, which `headless_app` runs without a terminal: PNG, SVG, asciicast and GIF."""
