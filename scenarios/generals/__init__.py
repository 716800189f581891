"""The Byzantine generals. Begin with `general.py`, the protocol; `referee.py` says who counts as loyal."""
