"""The agents, and everything that they know, send and report."""
