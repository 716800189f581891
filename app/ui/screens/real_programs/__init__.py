"""The live screens and the dialogs of runs with real programs."""
