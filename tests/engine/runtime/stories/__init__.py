"""Tests of the choice of a story, and of the stops that the engine writes."""
