"""A node for the `g-counter` workload that keeps the counter in `lin-kv`, and never talks to another node.

The stored value maps each request to its delta, so repeating an update whose reply was lost changes nothing.
"""

import itertools
import json
import queue
import sys
import threading

TIMEOUT_S = 0.5
message_ids, waiting, output_lock = itertools.count(1), {}, threading.Lock()


def send(node, dest, **body):
    with output_lock:
        print(json.dumps({"src": node, "dest": dest, "body": body}), flush=True)


def call(node, **body):
    """Return the reply of `lin-kv`, or None after a timeout."""
    message_id = next(message_ids)
    waiting[message_id] = replies = queue.Queue()
    send(node, "lin-kv", msg_id=message_id, key="deltas", **body)
    try:
        return replies.get(timeout=TIMEOUT_S)
    except queue.Empty:
        return None


def read_deltas(node):
    while (reply := call(node, type="read")) is None:
        pass
    return reply.get("value", {})


def add(node, request, delta):
    while True:
        old = read_deltas(node)
        new = {**old, request: delta}
        reply = call(node, type="cas", to=new, create_if_not_exists=True, **{"from": old})
        if reply and reply["type"] == "cas_ok":
            return


def handle(node, client, body):
    if body["type"] == "add":
        add(node, f"{client}/{body['msg_id']}", body["delta"])
    result = {"value": sum(read_deltas(node).values())} if body["type"] == "read" else {}
    send(node, client, type=f"{body['type']}_ok", in_reply_to=body["msg_id"], **result)


for line in sys.stdin:
    message = json.loads(line)
    if "in_reply_to" in message["body"]:
        waiting[message["body"]["in_reply_to"]].put(message["body"])
    else:
        threading.Thread(target=handle, args=(message["dest"], message["src"], message["body"])).start()
