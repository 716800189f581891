"""The guide to `swarmscope watch otlp`."""

from engine.base.viewdata.chart_guides import CALL_LIST
from engine.base.viewdata.guide import Guide

GUIDE = Guide(
    main_view=(
        "Each row is a span: a call between agents, tools and models. A span's children are indented below it. "
        "Swarmscope only receives the traces, so it cannot inject faults."
    ),
    charts=(CALL_LIST,),
)
