"""The screens that show several runs: a side-by-side scenario, a comparison of branches, and a variation."""
