"""A tree of leads and workers that divides jobs and combines their results. Start with `protocol/`."""
