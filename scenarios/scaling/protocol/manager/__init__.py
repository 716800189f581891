"""The manager of a pool, which is the coordinator or a team lead."""
