"""Mutation tests of the protocols' rules, which `make mutants` runs."""
