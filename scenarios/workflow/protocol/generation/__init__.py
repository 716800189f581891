"""Generates the input and the task results that the user has not supplied.

`asl/analysis/` finds what the data must contain. A `Case` (`cases.py`) varies that data for one execution, and
`samples.py` turns it into JSON. `search.py` tries cases in the real interpreter (`trials.py`), with the changes that
`solver.py` and `mutations.py` propose, and `plan.py` keeps a few that together reach all that was reached.
`mock_file.py` writes them in AWS's format, and `review.py` reports their errors.
"""
