"""Facts about a whole run, which no agent can see. `evidence.py` records which requests were forged or repeated."""
