"""A pool that grows and shrinks with its load. Begin with `dispatcher.py`: the queue and who gets the next task; then
`policies.py`: how many workers there should be; `manager.py` starts and drains them, `worker.py` is one, `client.py`
sends the tasks; `scenario.py` sets it all up."""
