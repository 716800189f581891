"""A Step Functions definition in place of a scenario: it stands for `workflow` with generated data."""

SCENARIO = "workflow"
SUFFIXES = (".json", ".yaml", ".yml", ".asl", ".template")


def is_definition_file(name: str) -> bool:
    """Return whether the scenario `name` is the path of a definition or of a template."""
    return name.lower().endswith(SUFFIXES)


def definition_params(path: str) -> dict[str, str]:
    """Return the parameters with which `SCENARIO` runs the file at `path`."""
    return {"definition": path, "data": "generated"}
