"""Extract the field names and types of all AWS results from botocore's service models.

    pip install --no-deps --target FOLDER botocore
    python docs/tools/make_aws_results.py FOLDER

`scenarios/workflow/protocol/asl/aws/shapes.py` describes the output. Newer models can change generated data, so list
an update in the changelog under Corrected digests.
"""

import argparse
import gzip
import json
import re
from pathlib import Path
from typing import Any
from zipfile import ZIP_DEFLATED, ZipFile, ZipInfo

ARCHIVE = Path(__file__).parents[2] / "scenarios/workflow/protocol/asl/aws/results.zip"
MAX_ENUM_VALUES = 20  # longer lists, such as instance types, grow too often to check against

SCALARS = {
    **dict.fromkeys(("integer", "long", "float", "double"), "number"),
    **dict.fromkeys(("string", "blob"), "string"),
    "boolean": "boolean",
    "timestamp": "timestamp",
}


def extract(model: dict[str, Any]) -> dict[str, Any]:
    """Return the `actions` and the `shapes` of one service model."""
    shapes: list[Any] = []
    indexes: dict[str, int] = {}

    def reference(member: dict[str, Any]) -> str | int:
        name = member["shape"]
        shape = model["shapes"][name]
        if member.get("jsonvalue") or shape.get("document") or shape.get("eventstream"):
            return "any"
        if name == "NumberAttributeValue":  # the model of DynamoDB says only that it is a string
            return "digits"
        if shape["type"] not in ("structure", "list", "map") and not 0 < len(shape.get("enum", ())) <= MAX_ENUM_VALUES:
            return SCALARS.get(shape["type"], "any")
        if name not in indexes:
            indexes[name] = len(shapes)
            shapes.append(None)  # reserve the index, because a shape can contain itself
            shapes[indexes[name]] = compound(shape)
        return indexes[name]

    def compound(shape: dict[str, Any]) -> dict[str, Any]:
        match shape["type"]:
            case "structure":
                return {"fields": {name: reference(member) for name, member in shape["members"].items()}}
            case "list":
                return {"items": reference(shape["member"])}
            case "map":
                return {"values": reference(shape["value"])}
        return {"enum": shape["enum"]}

    actions = {
        name.lower(): compound(model["shapes"][action["output"]["shape"]]) if "output" in action else {"fields": {}}
        for name, action in model["operations"].items()
    }
    return {"actions": actions, "shapes": shapes}


def service_name(model: dict[str, Any]) -> str:
    """Return the name of a service in an `aws-sdk` Resource, which is that of its package in the SDK for Java."""
    name = re.sub(r"[^a-z0-9]", "", model["metadata"]["serviceId"].lower())
    return name.removeprefix("amazon").removeprefix("aws").removesuffix("service")


def main() -> None:
    """Write the archive. The same botocore gives the same contents."""
    parser = argparse.ArgumentParser(description="Extract the shapes of AWS results from botocore.")
    parser.add_argument("folder", type=Path, help="the folder in which botocore is installed")
    folder = parser.parse_args().folder
    metadata = next(folder.glob("botocore-*.dist-info"), None)
    if metadata is None:
        parser.error(f"botocore is not installed in {folder}")
    files = {name: next(metadata.rglob(name)).read_text(encoding="utf-8") for name in ("LICENSE.txt", "NOTICE")}
    files["SOURCE"] = f"Field names and types, extracted from the service models of {metadata.stem}.\n"
    for path in sorted(folder.glob("botocore/data/*/*/service-2.json.gz")):  # the latest API version comes last
        model = json.loads(gzip.decompress(path.read_bytes()))
        if "serviceId" in model["metadata"]:
            files[f"{service_name(model)}.json"] = json.dumps(extract(model), separators=(",", ":"))
    with ZipFile(ARCHIVE, "w") as archive:
        for name, text in sorted(files.items()):
            archive.writestr(ZipInfo(name), text, ZIP_DEFLATED, compresslevel=9)


if __name__ == "__main__":
    main()
