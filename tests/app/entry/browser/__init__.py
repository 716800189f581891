"""Tests of the static site that need neither Node.js nor a browser."""
