"""Double auctions, call markets, and a majority of solvers. Start with `protocol/`."""
