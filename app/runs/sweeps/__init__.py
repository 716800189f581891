"""Sweeps: many runs on all cores or on a cluster, stored in a folder and shown as one chart.

`spec.py` defines a sweep, `execution.py` plans and executes it, and `trial.py` is a single run. `folder.py` stores the
rows, `results.py` reads them without running anything, and `resume.py` decides whether a folder can take more rows.
`report.py` formats the results, and `api.py` is the Python API. `cluster.py` and `remote.py` are the two sides of a
Dask sweep, and `fingerprint.py` compares their code.
"""
