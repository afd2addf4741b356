#!/usr/bin/env python3
"""The probe of Conformance.ts, with a thread for each request."""
import json, os, random, sys, threading, time, uuid

mode = "".join(sys.argv[1:])
lock = threading.Lock()


def reply(request, **body):
    body["in_reply_to"] = request["body"]["msg_id"]
    with lock:
        print(json.dumps({"src": request["dest"], "dest": request["src"], "body": body}), flush=True)


def echo(request):
    while mode == "spins":
        pass
    while mode == "polls":
        time.time()
    before = time.monotonic()
    time.sleep(1)
    threading.Event().wait(2)
    seen = {"slept_ms": (time.monotonic() - before) * 1000, "wall_ms": time.time() * 1000}
    drawn = [random.random(), str(uuid.uuid4()), os.urandom(8).hex()]
    order = list(set("abcdefgh"))
    reply(request, type="echo_ok", echo={**seen, "random": drawn, "order": order, "starts": os.path.getsize(request["dest"])})


for line in sys.stdin:
    message = json.loads(line)
    if message["body"]["type"] == "init":
        with open(message["dest"], "a") as file:
            file.write(".")
        reply(message, type="init_ok")
    elif mode == "crashes":
        raise RuntimeError("out of luck")
    else:
        threading.Thread(target=echo, args=(message,)).start()
