"""Finds fields that generated data has only because a path asks for them, and that are probably mistakes."""

import re
from collections.abc import Collection, Iterator
from itertools import islice

from scenarios.workflow.protocol.asl.analysis.advice import follow
from scenarios.workflow.protocol.asl.analysis.flow import Analysis
from scenarios.workflow.protocol.asl.analysis.scope import Read, Write
from scenarios.workflow.protocol.asl.analysis.slots import INPUT, Slot
from scenarios.workflow.protocol.asl.analysis.symbols import Known, Record, Symbol, leaves, why_absent
from scenarios.workflow.protocol.asl.aws.integrations import integration_of, shape_of
from scenarios.workflow.protocol.asl.spelling import differs_in_style, is_typo

MAX_COMPARED_NAMES = 200  # for one field, so that the time does not grow with the square of a large definition

_CONTEXT_PATH = re.compile(
    r"""(\$|\$states\.input)\.((?:
        Execution\.(?:Id|Input|Name|RoleArn|StartTime|RedriveCount|RedriveTime) | StateMachine\.(?:Id|Name)
        | State\.(?:EnteredTime|Name|RetryCount) | Task\.Token | Map\.Item\.(?:Index|Value)
    )\b.*)""",
    re.VERBOSE,
)


def context_advice(path: str) -> str:
    """Return how to correct a path that looks for a field of the Context Object in the data, or an empty string."""
    if match := _CONTEXT_PATH.fullmatch(path):
        return f"to read the Context Object, write {'$$' if match[1] == '$' else '$states.context'}.{match[2]}"
    return ""


class InventedFields:
    """The fields that a definition reads in data of an unknown shape, except in the sources that are `supplied`."""

    def __init__(self, analysis: Analysis, supplied: Collection[str]) -> None:
        self._states = analysis.definition.states
        self._findings = analysis.findings
        self._supplied = supplied
        self._reads: dict[Slot, list[Read]] = {}  # of the slot, or of a part of it
        for read in self._findings.reads.values():
            for leaf in leaves(read.value):
                while isinstance(leaf, Slot):
                    self._reads.setdefault(leaf, []).append(read)
                    if leaf.parent is None:
                        break
                    leaf = leaf.parent
        # If another path lacks a field of the same name, the state that should write it has the misspelling.
        failing = [read.path for read in self._findings.reads.values() if why_absent(read.value)]
        self._trusted_names = {*self._findings.written_names, *re.findall(r"\w+", " ".join(failing))}
        self._writes: dict[Symbol, dict[str, Write]] = {}  # by the object that gets a field, and by its name
        for write in self._findings.writes.values():
            for depth, key in enumerate(write.keys):
                for layer in _layers(follow(write.data, write.keys[:depth])):
                    self._writes.setdefault(layer, {}).setdefault(str(key), write)

    def suspects(self) -> Iterator[tuple[Read, str]]:
        """Yield the first read of each suspect field, with the rest of a sentence about it."""
        for parent in self._reads:
            if parent.shape.fields or parent.source.state in self._supplied:
                continue
            for name, slot in parent.members.items():
                if slot in self._reads and (advice := self._advice(parent, name)):
                    yield self._reads[slot][0], f"needs the field {name!r} in {slot.source}; {advice}"

    def _advice(self, parent: Slot, name: str) -> str:
        checks = (self._context_field, self._misspelling, self._early_read, self._lost_input)
        return next(filter(None, (check(parent, name) for check in checks)), "")

    def _context_field(self, parent: Slot, name: str) -> str:
        path = self._reads[parent.members[name]][0].path
        if name == "State" and (parent.parent or parent.source.state != INPUT) and path.endswith(".Name"):
            return ""  # the description of an EC2 instance has State.Name too
        return context_advice(path) if path.startswith((f"$.{name}.", f"$states.input.{name}.")) else ""

    def _misspelling(self, parent: Slot, name: str) -> str:
        reads, writes = self._reads[parent.members[name]], self._writes.get(parent, {})
        if name in writes:
            return ""
        readers = {read.state for read in reads}
        for other, write in islice(writes.items(), MAX_COMPARED_NAMES):
            if is_typo(name, other) or (differs_in_style(name, other) and write.state not in readers):
                return f"did you mean {other!r}, which {write.state} writes?"
        is_earlier = True
        for other, sibling in islice(parent.members.items(), MAX_COMPARED_NAMES):
            is_earlier &= other != name
            others = self._reads.get(sibling, [])
            # Only the rarer or later spelling is suspect. A definition that tests for a field may accept two styles.
            is_preferred = (len(others), is_earlier) > (len(reads), False)
            is_restyled = differs_in_style(name, other) and not any(read.is_optional for read in (*reads, *others))
            if is_preferred and (is_restyled or is_typo(name, other)):
                return f"did you mean {other!r}, which {others[0].state} reads?"
        if name not in self._trusted_names:
            for other, state in islice(self._findings.written_names.items(), MAX_COMPARED_NAMES):
                if is_typo(name, other):
                    return f"{state} writes {other!r}, so one of the two may be misspelt"
        return ""

    def _early_read(self, parent: Slot, name: str) -> str:
        """Recognize a result that is read before its state has written it. A state may also update its own input."""
        slot, write = parent.members[name], self._writes.get(parent, {}).get(name)
        if write is None or write.keys[-1] != name:
            return ""
        flow = self._states[write.state].flow
        if not (flow.arguments or flow.input_path) and not write.value.fixed_type:
            return ""  # the state gets its whole input, and may return a new version of the field
        if any(read.is_optional or read.state == write.state for read in self._reads[slot]):
            return ""
        return f"{write.state} writes that field, but has not done so yet"

    def _lost_input(self, parent: Slot, name: str) -> str:
        task = parent.source.state
        if parent.parent or task not in self._findings.task_inputs:
            return ""
        resource, flow = self._states[task].task_resource, self._states[task].flow
        if shape_of(resource) or (flow.result_path and flow.result_path.keys):
            return ""
        if self._reads[parent.members[name]][0].state == task or name not in _field_names(
            self._findings.task_inputs[task]
        ):
            return ""
        return (
            f"the fields of {integration_of(resource)} are unknown, but its result replaces an input that has this "
            "field. To keep the input, set ResultPath or Output"
        )


def _layers(symbol: Symbol) -> list[Symbol]:
    """Return what `symbol` may be, and the objects that those have added fields to."""
    layers = dict.fromkeys(leaves(symbol))
    unvisited = list(layers)
    while unvisited:
        if isinstance(layer := unvisited.pop(), Record) and layer.base:
            new = [base for base in leaves(layer.base) if base not in layers]
            layers |= dict.fromkeys(new)
            unvisited += new
    return list(layers)


def _field_names(symbol: Symbol) -> Iterator[str]:
    """Yield the fields that `symbol` is known to have."""
    for layer in _layers(symbol):
        match layer:
            case Slot():
                yield from (*layer.members, *layer.shape.fields)
            case Record():
                yield from layer.fields
            case Known(value=dict(fields)):
                yield from fields
