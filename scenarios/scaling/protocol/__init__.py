"""The agents of the worker pool, and everything that they know, send and report.

    Kubernetes Horizontal Pod Autoscaler    autoscaler/formula.py, and its limits in autoscaler/policies.py
    Winters 1960                            autoscaler/forecast.py
    Erlang 1917                             manager/dispatching.py, with its central queue
    Mitzenmacher 2001                       manager/routing.py
    Hayashibara et al. 2004                 manager/silence.py and manager/health.py
    Gray & Cheriton 1989                    the same two, and the heartbeats of worker.py
    Bronson et al. 2021                     client.py

Start with `manager/agent.py`. `spec.py` lists who may send each of the `messages.py`.
"""
