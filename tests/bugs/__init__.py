"""The protocols and planted bugs that the search benchmarks measure, and the tests that show each bug to be real."""
