"""The market maker, the traders and the solvers, and everything that they know, send and report.

    Gode & Sunder 1993     maker.py and book.py (the double auction); trader.py and strategies.py
    Cliff 1997             the adaptive traders in strategies.py
    Condorcet 1785         solvers.py

`spec.py` lists who may send each of the `messages.py`.
"""
