"""Tests of the diagram in the Messages pane."""
