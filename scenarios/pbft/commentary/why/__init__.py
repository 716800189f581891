"""The reasons with which PBFT answers `w` and `W`. Nothing here is public."""
