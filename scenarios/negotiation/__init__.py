"""Resource negotiation: leases, deadlock and bargaining. Start with `protocol/`."""
