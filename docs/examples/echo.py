#!/usr/bin/env python3
"""A node that answers echo. For another challenge, write a function for each type of message and add it to `handlers`."""

import json
import sys

node = {"id": None, "all": []}


def send(to, body):
    print(json.dumps({"src": node["id"], "dest": to, "body": body}), flush=True)


def init(body):
    node.update(id=body["node_id"], all=body["node_ids"])
    return {"type": "init_ok"}


def echo(body):
    print("asked for", body["echo"], file=sys.stderr)  # Log to stderr: stdout is only for messages.
    return {"type": "echo_ok", "echo": body["echo"]}


handlers = {"init": init, "echo": echo}
for line in sys.stdin:
    message = json.loads(line)
    request, kind = message["body"], message["body"]["type"]
    reply = handlers[kind](request) if kind in handlers else {"type": "error", "code": 10, "text": f"unknown type {kind}"}
    if "msg_id" in request:  # A message without msg_id gets no reply.
        send(message["src"], {**reply, "in_reply_to": request["msg_id"]})
