"""Network topologies, latency distributions and reachability under partitions."""
