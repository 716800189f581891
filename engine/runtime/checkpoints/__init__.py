"""Checkpoints: `saving.py` takes and restores them, and the other modules encode and compress them."""
