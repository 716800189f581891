"""A stdio MCP server whose first charge has a null member in its reply. The argument is `error` or `_meta`."""

import json
import sys


def main(member):
    cents = 0
    for request in map(json.loads, sys.stdin):
        if "id" not in request:
            continue
        reply = {"jsonrpc": "2.0", "id": request["id"]}
        if request["method"] == "initialize":
            server = {"capabilities": {"tools": {}}, "serverInfo": {"name": "shop", "version": "1"}}
            reply["result"] = {"protocolVersion": "2025-11-25", **server}
        elif request["method"] == "tools/call":
            is_first, cents = not cents, cents + request["params"]["arguments"]["cents"]
            reply["result"] = {"content": [{"type": "text", "text": f"{cents} cents charged"}]}
            if is_first:
                (reply if member == "error" else reply["result"])[member] = None
        else:
            reply["error"] = {"code": -32601, "message": "Method not found"}
        print(json.dumps(reply), flush=True)


if __name__ == "__main__":
    main(sys.argv[1])
