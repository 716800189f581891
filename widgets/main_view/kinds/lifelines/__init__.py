"""The state of each agent over time."""
