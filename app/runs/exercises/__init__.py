"""Reads and checks exercises, which are tutorials in text files."""
