"""The plan of a sweep (its points and seeds) and the statistics of its results. This package runs no simulation."""
