"""The assignment problem: assign tasks to workers at the least total cost.

This is the Hungarian method (Kuhn 1955, Munkres 1957) with the shortest augmenting paths of Edmonds and Karp 1972,
extended to workers with several slots.
"""

from collections.abc import Sequence


def least_cost_workers(costs: Sequence[Sequence[float]], capacities: Sequence[int]) -> list[int]:
    """Return the worker for each task that minimizes the sum of `costs[task][worker]`.

    No worker gets more tasks than its `capacities` entry. The total capacity must be at least the number of tasks.
    """
    workers = range(len(capacities))
    worker_of: list[int] = []
    tasks_of: list[list[int]] = [[] for _ in workers]
    # Dual prices: no cost is below the sum of its task's and worker's prices, and each assigned cost equals it.
    task_prices: list[float] = []
    worker_prices = [0.0] * len(capacities)
    for new, costs_of_new in enumerate(costs):
        # The cheapest chain of moves that begins with the new task and ends at each worker (Dijkstra 1959).
        distances = [cost - price for cost, price in zip(costs_of_new, worker_prices, strict=True)]
        mover = [new] * len(capacities)  # which task would move to a worker, last in the chain
        reached: dict[int, float] = {}
        open_workers = list(workers)
        while True:
            worker = min(open_workers, key=distances.__getitem__)
            distance = reached[worker] = distances[worker]
            if len(tasks_of[worker]) < capacities[worker]:
                break
            open_workers.remove(worker)
            for task in tasks_of[worker]:
                costs_of_task, so_far = costs[task], distance - task_prices[task]
                for other in open_workers:
                    through = so_far + costs_of_task[other] - worker_prices[other]
                    if through < distances[other]:
                        distances[other], mover[other] = through, task
        for passed, nearer in reached.items():
            worker_prices[passed] -= distance - nearer
            for task in tasks_of[passed]:
                task_prices[task] += distance - nearer
        while (task := mover[worker]) != new:
            left = worker_of[task]
            tasks_of[left].remove(task)
            tasks_of[worker].append(task)
            worker_of[task], worker = worker, left
        worker_of.append(worker)
        tasks_of[worker].append(new)
        task_prices.append(distance)
    return worker_of
