"""The Sudoku problem: puzzles, the reasoning about a partly filled grid, and the agents that use it."""
