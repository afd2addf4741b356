#!/usr/bin/env python3
"""The probe of Conformance.ts, with a thread for each request."""
import json, os, pathlib, random, sys, threading, time, uuid

mode = "".join(sys.argv[1:])
lock = threading.Lock()


def reply(request, **body):
    body["in_reply_to"] = request["body"]["msg_id"]
    with lock:
        print(json.dumps({"src": request["dest"], "dest": request["src"], "body": body}), flush=True)


def read_devices():
    with open("/dev/urandom", "rb", buffering=0) as raw, pathlib.Path("/dev/random").open("rb") as buffered:
        filled = [bytearray(8), bytearray(8)]
        raw.readinto(filled[0])
        os.readv(raw.fileno(), filled[1:])
        drawn = [raw.read(8), buffered.read(8), os.read(raw.fileno(), 8), os.pread(raw.fileno(), 8, 0), *filled]
    drawn.append(open("/dev/urandom", "rb", buffering=0).read(8))
    with open(os.open("/dev/urandom", os.O_RDONLY), encoding="latin-1") as text, open("/dev/zero", "rb") as zeros:
        assert zeros.read(8) == bytes(8)
        return [text.read(8), *(data.hex() for data in drawn)]


def echo(request):
    while mode == "spins":
        pass
    while mode == "polls":
        time.time()
    before = time.monotonic()
    time.sleep(1)
    threading.Event().wait(2)
    seen = {"slept_ms": (time.monotonic() - before) * 1000, "wall_ms": time.time() * 1000}
    drawn = [random.random(), str(uuid.uuid4()), os.urandom(8).hex(), *read_devices()]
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
