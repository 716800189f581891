"""The replicas, and everything that they know, send and report.

    Shapiro et al. 2011    datatypes/, and `Replica` in replica.py (state-based)
    Almeida et al. 2018    `DeltaReplica` in replica.py, and datatypes/tagged.py (causal contexts)
    Birman et al. 1991     `OperationReplica` in replica.py, and clocks.py (causal delivery)

`workload.py` draws the random updates. `spec.py` lists who may send each of the `messages.py`.
"""
