"""The guide to `swarmscope watch mcp` and `swarmscope watch http`."""

from engine.base.viewdata.chart_guides import CALL_LIST
from engine.base.viewdata.guide import FaultToTry, Guide

GUIDE = Guide(
    main_view="Each row is a proxied call. Select one and press {own} to break the next call of its tool.",
    faults=(
        FaultToTry(
            title="Drop a request",
            command="fault drop requests count=1",
            effect="The server never sees the next request, and the client gets no reply.",
        ),
        FaultToTry(
            title="Delay a reply",
            command="fault delay 5s replies count=1",
            effect="The proxy holds the next reply for five seconds.",
        ),
        FaultToTry(
            title="Duplicate a request",
            command="fault duplicate requests count=1",
            effect="The server receives the next request twice.",
        ),
    ),
    charts=(CALL_LIST,),
)
