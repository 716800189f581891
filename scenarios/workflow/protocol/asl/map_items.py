"""Prepares the items of a Map state for its iterations, and processes their results."""

from typing import Any

from scenarios.workflow.protocol.asl import model
from scenarios.workflow.protocol.asl.errors import ITEM_READER_FAILED, StatesError
from scenarios.workflow.protocol.asl.scope import Scope
from scenarios.workflow.protocol.asl.values import MAX_PAYLOAD_BYTES, check_payload, describe, to_text


def items_read(state: model.Map, scope: Scope, result: Any) -> list[Any]:
    """Return the items in the `result` of an ItemReader: an array, or an S3 listing with `Contents`."""
    items = result.get("Contents", []) if isinstance(result, dict) else result
    if not isinstance(items, list):
        raise StatesError(ITEM_READER_FAILED, f"the ItemReader must return an array, not {describe(items)}")
    limit = state.reader.max_items(scope) if state.reader and state.reader.max_items else 0
    return items[: limit or None]


def iteration_inputs(state: model.Map, scope: Scope, items: list[Any]) -> list[Any]:
    """Apply the ItemSelector and the ItemBatcher."""
    if state.selector:
        selected = []
        for scope.item in enumerate(items):
            selected.append(state.selector(scope))
            check_payload(selected[-1])
        scope.item = None
        items = selected
    return _batches(state.batcher, scope, items) if state.batcher else items


def _batches(batcher: model.ItemBatcher, scope: Scope, items: list[Any]) -> list[Any]:
    max_items = batcher.max_items(scope) if batcher.max_items else len(items)
    max_bytes = batcher.max_bytes(scope) if batcher.max_bytes else MAX_PAYLOAD_BYTES
    shared = {"BatchInput": batcher.batch_input(scope)} if batcher.batch_input else {}
    empty_size = len(to_text({**shared, "Items": []}).encode())
    batches: list[list[Any]] = []
    size = 0
    for item in items:
        item_size = len(to_text(item).encode())
        if batches and len(batches[-1]) < max_items and size + len(",") + item_size <= max_bytes:
            batches[-1].append(item)
            size += len(",") + item_size
        else:
            batches.append([item])
            size = empty_size + item_size
    return [{**shared, "Items": batch} for batch in batches]


def tolerated_failures(state: model.Map, scope: Scope, iterations: int) -> float | None:
    """Return how many iterations may fail, or None if the first error becomes the error of the Map."""
    limits = []
    if state.tolerated_count:
        limits.append(state.tolerated_count(scope))
    if state.tolerated_percentage:
        limits.append(state.tolerated_percentage(scope) * iterations / 100)
    return min(limits, default=0 if state.is_distributed else None)


def map_result(state: model.Map, scope: Scope, results: list[Any]) -> Any:
    """Apply the ResultWriter. If it exports the results, return the address that AWS would report instead."""
    writer = state.writer
    if writer and writer.arguments:
        arguments = writer.arguments(scope)
        place = arguments if isinstance(arguments, dict) else {}
        context = scope.context()
        run = context["Execution"]["Name"]
        key = "/".join([str(part) for part in (place.get("Prefix"), run, "manifest.json") if part])
        arn = context["StateMachine"]["Id"].replace(":stateMachine:", ":mapRun:")
        return {
            "MapRunArn": f"{arn}/{state.name}:{run}",
            "ResultWriterDetails": {"Bucket": place.get("Bucket"), "Key": key},
        }
    if writer and writer.flattens:
        return [item for result in results for item in (result if isinstance(result, list) else [result])]
    return results
