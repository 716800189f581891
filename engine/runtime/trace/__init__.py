"""The trace of a run: its recent events with their causes, the digest, and the text of its values and timers."""
