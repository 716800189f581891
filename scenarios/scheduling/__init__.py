"""A central scheduler that assigns tasks to workers and rebalances them. Start with `protocol/`."""
