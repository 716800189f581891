"""The Byzantine generals problem. Start with `protocol/`; `queries/campaigns.py` decides who counts as loyal."""
