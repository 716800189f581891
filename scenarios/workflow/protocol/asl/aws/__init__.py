"""The results of tasks that call AWS, and the ARNs of executions.

`integrations.py` finds the result of a Resource, and `shapes.py` reads its fields and types from `results.zip`.
`docs/tools/make_aws_results.py` extracts that file from botocore's service models. botocore is never imported, because
generated data would then depend on the installed version.
"""
