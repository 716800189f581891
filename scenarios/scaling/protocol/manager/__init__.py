"""The manager of a pool, which is the coordinator or a team lead. `agent.py` passes each event to one of its three
parts: `dispatching.py` routes tasks, `health.py` watches the workers, and `sizing.py` starts and removes them.

**Tasks.** The manager knows the size of each task, so it can plan when each worker will be free. It sends the next task
early enough for the network delay to overlap with the current one. Latency therefore costs no capacity, and waiting
times match the queueing model. Results that differ from the plan correct it. The plan and the metrics use true time.

**Health.** Each worker holds a lease (Gray & Cheriton, SOSP 1989), which its heartbeats renew. A suspected worker gets
no new tasks, and one whose lease expires loses its tasks to others. Results can be lost, so a task can run more than
once, but its result is accepted only once. Heartbeats and leases use the manager's monotonic clock.

**Loss.** A heartbeat lists its sender's unfinished tasks. If it omits an overdue task, the assignment or the result was
lost, and the manager resends the assignment. The worker then runs the task, or resends its stored result.

**Ejection.** A live worker is replaced if its tasks or its link are far too slow, if it finishes no task, or if it
loses one lease after another. An ejection is final. As with Envoy's `max_ejection_percent`, a worker that is only slow
is ejected only if at most 10% of the pool is then being replaced. One is always allowed, as with Envoy's optional
`always_eject_one_host`.

**Autoscaling.** The scaling policy chooses the desired size. The manager starts and drains workers to reach it.
Like Kubernetes, it removes starting workers first, then suspected ones, and ready ones last.
"""
