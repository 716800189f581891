"""The Textual application: its screens, keys, settings and terminal drivers."""
