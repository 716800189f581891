"""Practical Byzantine Fault Tolerance (Castro & Liskov 1999).

Start with `protocol/`, which maps the papers to the files. `scenario.py` names every other part.
"""
