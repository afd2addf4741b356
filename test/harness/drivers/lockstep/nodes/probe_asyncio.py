#!/usr/bin/env python3
"""The probe of Conformance.ts, with a task for each request."""
import asyncio, datetime, json, os, random, secrets, sys

mode = "".join(sys.argv[1:])


def reply(request, **body):
    body["in_reply_to"] = request["body"]["msg_id"]
    print(json.dumps({"src": request["dest"], "dest": request["src"], "body": body}), flush=True)


async def echo(request):
    clock = asyncio.get_running_loop().time
    while mode == "spins":
        pass
    while mode == "polls":
        await asyncio.sleep(0)
    before = clock()
    await asyncio.sleep(3)
    seen = {"slept_ms": (clock() - before) * 1000, "wall_ms": datetime.datetime.now().timestamp() * 1000}
    drawn = [random.random(), secrets.token_hex(8)]
    reply(request, type="echo_ok", echo={**seen, "random": drawn, "starts": os.path.getsize(request["dest"])})


async def main():
    reader, tasks = asyncio.StreamReader(), []
    await asyncio.get_running_loop().connect_read_pipe(lambda: asyncio.StreamReaderProtocol(reader), sys.stdin)
    async for line in reader:
        message = json.loads(line)
        if message["body"]["type"] == "init":
            with open(message["dest"], "a") as file:
                file.write(".")
            reply(message, type="init_ok")
        elif mode == "crashes":
            raise RuntimeError("out of luck")
        else:
            tasks.append(asyncio.create_task(echo(message)))


asyncio.run(main())
