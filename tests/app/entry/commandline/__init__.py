"""Tests of `app.entry.commandline`."""
