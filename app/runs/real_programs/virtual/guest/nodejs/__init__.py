"""Runs a Node.js program in virtual time. Node.js loads preload.cjs before the program, and that loads the rest."""
