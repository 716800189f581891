"""The source of `swarmscope watch otlp`.

wire.py        reads and answers OTLP/HTTP requests; repairs.py replaces their invalid values
spans.py       converts and redacts a span
conventions.py reads its GenAI or OpenInference attributes; frameworks.py has all that is specific to one framework
failures.py    finds the span in which a failure began
repeats.py     finds the tool calls that are made again
calls.py       puts spans that arrive children first back into calls and returns; hand_offs.py connects their agents
blind_spots.py says what the spans lack
source.py      connects these to the run
"""
