"""The Paxos consensus algorithm. Each slot of the log is one instance of it. Start with `protocol/`.

"§" refers to L. Lamport, Paxos Made Simple, 2001.
"""
