"""The agents of the blackboard, and everything that they know, send and report.

    Erman et al. 1980 (Hearsay-II)    board.py, controller.py and source.py
    Doyle 1979                        the support of entries.py, and its retraction in board.py
    Stallman & Sussman 1977           sudoku/backtracking.py

`sudoku/` and `identification.py` have the sources for the two problems. `spec.py` lists who may send each of the
`messages.py`.
"""
