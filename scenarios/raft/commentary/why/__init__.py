"""The reasons with which Raft answers `w` and `W`. Nothing here is public."""
