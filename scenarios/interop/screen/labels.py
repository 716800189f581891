"""The columns of the Agents pane, the glyphs of messages, and the names of key events."""

from engine.base.viewdata.main_view import MessageKind
from engine.base.viewdata.panes import Column

COLUMNS = (
    Column("protocols", "speaks", width=7, help="the protocols by which it is reached"),
    Column("skills", "skill", width=11, help="the tasks that it accepts"),
    Column("mcp_version", "MCP", width=10, help="its version of MCP"),
)
MESSAGE_KINDS = (
    MessageKind("send-message", "▸", "accent"),
    MessageKind("task-event", "○", "blue"),
    MessageKind("status-update", "●", "blue"),
    MessageKind("artifact-update", "■", "good"),
    MessageKind("call-tool", "▲", "violet"),
    MessageKind("tool-result", "△", "violet"),
    MessageKind("create-run", "◈", "rose"),
    MessageKind("run-result", "◇", "rose"),
    MessageKind("get-task", "▽", "warn"),
    MessageKind("rpc-error", "✗", "bad"),
)
KEY_EVENTS = {
    "executed-again": "repeated execution",
    "ran-again": "repeated ACP run",
    "bad-signature": "invalid signature",
}
