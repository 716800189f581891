"""Compiles the fields of a Map state."""

from scenarios.workflow.protocol.asl import model
from scenarios.workflow.protocol.asl.dataflow import read_flow
from scenarios.workflow.protocol.asl.errors import QUERY_EVALUATION_ERROR, RUNTIME
from scenarios.workflow.protocol.asl.fields import Fields
from scenarios.workflow.protocol.asl.scope import RESULT, Data, Expression
from scenarios.workflow.protocol.asl.settings import ARRAY, Checked, integer, number, read_setting
from scenarios.workflow.protocol.asl.state_readers import (
    RESULT_FLOW,
    Linker,
    Members,
    read_error_handling,
    read_next,
    read_resource,
)
from scenarios.workflow.protocol.asl.templates import is_jsonata_text, read_path, read_template
from scenarios.workflow.protocol.asl.values import MAX_PAYLOAD_BYTES, describe

_MAX_ITEMS = 100_000_000
# These describe a file in S3. They are accepted and not used, because a mock supplies the items.
_READER_FORMAT_FIELDS = (
    "InputType",
    "CSVHeaderLocation",
    "CSVHeaders",
    "CSVDelimiter",
    "ManifestType",
    "Transformation",
    "ItemsPointer",
)


def read_map(fields: Fields, linker: Linker) -> Members:
    """Return the members of a `model.Map`. `Iterator` and `Parameters` are the former names of two fields."""
    processor = fields.child(fields.one_of("ItemProcessor", "Iterator", required=True) or "ItemProcessor")
    is_distributed = processor is not None and _is_distributed(processor)
    selector_names = ("ItemSelector",) if fields.is_jsonata else ("ItemSelector", "Parameters")
    fields.get("Label", str)
    return {
        "start": linker.branch(processor, 0) if processor else "",
        "is_distributed": is_distributed,
        "items": _read_items(fields),
        "selector": read_template(fields, fields.one_of(*selector_names) or "ItemSelector"),
        "reader": _read_reader(fields),
        "batcher": _read_batcher(fields),
        "writer": _read_writer(fields),
        "max_concurrency": read_setting(fields, "MaxConcurrency", integer(0)),
        "tolerated_count": read_setting(fields, "ToleratedFailureCount", integer(0)),
        "tolerated_percentage": read_setting(fields, "ToleratedFailurePercentage", number(0, 100)),
        "flow": read_flow(fields, RESULT_FLOW, RESULT),
        "next": read_next(fields, linker),
        **read_error_handling(fields, linker),
    }


def _is_distributed(processor: Fields) -> bool:
    config = processor.child("ProcessorConfig")
    if config is None:
        return False
    mode = config.word("Mode", "INLINE", "DISTRIBUTED")
    config.word("ExecutionType", "STANDARD", "EXPRESS")
    config.finish()
    return mode == "DISTRIBUTED"


def _read_items(fields: Fields) -> Expression:
    if fields.is_jsonata:
        name, error, source = "Items", QUERY_EVALUATION_ERROR, read_template(fields, "Items")
        if isinstance(text := fields.values.get("Items"), str) and not is_jsonata_text(text):
            fields.report.warn(fields.at("Items"), f"Items is the text {describe(text)}, but a Map needs an array")
    else:
        name, error, source = "ItemsPath", RUNTIME, read_path(fields, "ItemsPath")
    return Checked(source or Data(), name if source else f"{name} (by default, the input)", ARRAY, error)


def _read_arguments(fields: Fields) -> Expression | None:
    return read_template(fields, "Arguments" if fields.is_jsonata else "Parameters")


def _read_reader(state: Fields) -> model.ItemReader | None:
    fields = state.child("ItemReader")
    if fields is None:
        return None
    max_items = None
    if config := fields.child("ReaderConfig"):
        max_items = read_setting(config, "MaxItems", integer(0, _MAX_ITEMS))
        for name in _READER_FORMAT_FIELDS:
            config.has(name)
        config.finish()
    reader = model.ItemReader(read_resource(fields), _read_arguments(fields), max_items)
    fields.finish()
    return reader


def _read_batcher(state: Fields) -> model.ItemBatcher | None:
    fields = state.child("ItemBatcher")
    if fields is None:
        return None
    if not any(name.startswith("Max") for name in fields.values):
        state.error("ItemBatcher", "ItemBatcher needs MaxItemsPerBatch or MaxInputBytesPerBatch")
    batcher = model.ItemBatcher(
        max_items=read_setting(fields, "MaxItemsPerBatch", integer(1, _MAX_ITEMS)),
        max_bytes=read_setting(fields, "MaxInputBytesPerBatch", integer(1, MAX_PAYLOAD_BYTES, example=100_000)),
        batch_input=read_template(fields, "BatchInput"),
    )
    fields.finish()
    return batcher


def _read_writer(state: Fields) -> model.ResultWriter | None:
    fields = state.child("ResultWriter")
    if fields is None:
        return None
    resource = read_resource(fields, required=not fields.has("WriterConfig"))
    transformation = None
    if config := fields.child("WriterConfig"):
        transformation = config.word("Transformation", "NONE", "COMPACT", "FLATTEN")
        if transformation == "NONE" and not resource:
            message = "the Transformation NONE is supported only with a Resource; use COMPACT or FLATTEN"
            config.report.warn_unsupported(config.at("Transformation"), message)
        config.word("OutputType", "JSON", "JSONL")
        config.finish()
    writer = model.ResultWriter(_read_arguments(fields), flattens=transformation == "FLATTEN")
    fields.finish()
    return writer
