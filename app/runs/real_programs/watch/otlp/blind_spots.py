"""Says what the spans of a program lack, and how to export it."""

from msgspec.structs import replace

from app.runs.real_programs.watch.otlp.conventions import Attributes, lacks_arguments
from app.runs.real_programs.watch.otlp.frameworks import argument_remedy
from scenarios.real_programs.blind_spots import BlindSpot
from scenarios.real_programs.otlp.spans import Span

NO_TOKENS = BlindSpot(
    "no-tokens",
    "No request to a model reports its tokens, so they are not counted",
    "Make the model's client report usage, also when it streams",
)
NO_MODELS = BlindSpot(
    "no-models",
    "Agents ran, but no span shows a request to a model, so tokens are not counted and an intended repetition of a "
    "tool call is reported",
    "If the agents use a model, turn on the instrumentation of the model's client",
)
ONLY_AGENT_TOKENS = replace(
    NO_MODELS,
    text="No span shows a request to a model, so only the tokens that agents report are counted, and an intended "
    "repetition of a tool call is reported",
)
NO_CONVENTIONS = BlindSpot(
    "no-conventions",
    "No span names an agent, a tool or a model, so their calls are not counted",
    "Turn on the framework's instrumentation for OpenTelemetry or OpenInference",
)


def missing_arguments(span: Span, attributes: Attributes, library: str) -> BlindSpot | None:
    """Return the blind spot of a tool call whose arguments are not exported. A failed call may just lack its result."""
    if not span.tool or not lacks_arguments(attributes) or (span.error and "tool.name" in attributes):
        return None
    text = f"{span.service} does not export the arguments of tool calls, so repeated calls can be missed"
    return BlindSpot("no-arguments", text, argument_remedy(attributes, library))


def missing_spans(problem: str, remedy: str = "Correct the exporter's settings to see those spans") -> BlindSpot:
    """Return the blind spot of spans that the receiver did not accept."""
    return BlindSpot("refused-spans", f"Swarmscope {problem}", remedy)


class SpanCensus:
    """Finds what all spans of a session lack."""

    def __init__(self) -> None:
        self._has_spans = self._has_names = self._has_agents = self._has_models = self._has_tokens = False

    def add(self, span: Span) -> None:
        self._has_spans = True
        self._has_names |= bool(span.agent or span.tool or span.model)
        self._has_agents |= bool(span.agent)
        self._has_models |= bool(span.model)
        self._has_tokens |= bool(span.tokens)

    def blind_spots(self) -> list[BlindSpot]:
        if self._has_spans and not self._has_names:
            return [NO_CONVENTIONS]
        if not self._has_models:
            return [ONLY_AGENT_TOKENS if self._has_tokens else NO_MODELS] if self._has_agents else []
        return [] if self._has_tokens else [NO_TOKENS]
