"""Keeps the application running when a scenario raises an exception or does not return."""
