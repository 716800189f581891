"""The auction's task board."""
