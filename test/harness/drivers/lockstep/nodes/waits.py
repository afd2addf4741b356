#!/usr/bin/env python3
"""Answers each echo after waiting in every way that its arguments name, with the virtual ms that each has taken."""
import asyncio, concurrent.futures, ctypes, functools, json, multiprocessing.pool, os, pathlib, platform, queue, sched
import _thread, selectors, signal, socket, subprocess, sys, threading, time

DATA = bytes(1_000_000)

# The other methods start a child process to track semaphores.
multiprocessing.set_start_method("fork")


def later(action, *args):
    threading.Timer(0.1, action, args).start()


def fails(error, action):
    try:
        action()
    except error:
        return
    raise AssertionError("no timeout")


def executor100():
    with concurrent.futures.ThreadPoolExecutor(3) as pool:
        list(pool.map(time.sleep, [0.1] * 3))


def pool100():
    with multiprocessing.pool.ThreadPool(3) as pool:
        pool.map(time.sleep, [0.1] * 3)


def queue100():
    items = queue.SimpleQueue()
    later(items.put, 1)
    items.get()


def process_queue100():
    items = multiprocessing.Queue()
    later(items.put, DATA)
    assert items.get() == DATA


def semaphore100():
    assert not multiprocessing.Event().wait(0.1)


def to_thread100():
    asyncio.run(asyncio.to_thread(time.sleep, 0.1))


def sched100():
    scheduler = sched.scheduler()
    scheduler.enter(0.1, 1, int)
    scheduler.run()


def selector100():
    with selectors.DefaultSelector() as selector:
        selector.select(0.1)


def pipe100():
    read, write = os.pipe()
    later(lambda: (os.write(write, DATA), os.close(write)))
    with open(read, "rb") as file:
        assert file.read() == DATA


def pair100():
    here, there = socket.socketpair()
    later(lambda: (there.sendall(DATA), there.close()))
    assert here.makefile("rb").read() == DATA


def accept100():
    with socket.create_server(("127.0.0.1", 0)) as server:
        server.settimeout(0.1)
        fails(socket.timeout, server.accept)


def cached100():
    class Slow:
        value = functools.cached_property(lambda _: time.sleep(0.1))

    slow = Slow()
    threading.Thread(target=lambda: slow.value).start()
    slow.value


def own_signal():
    seen = []
    signal.signal(signal.SIGUSR1, lambda *_: seen.append(1))
    signal.alarm(0)
    os.kill(os.getpid(), signal.SIGUSR1)
    assert seen


def processor():
    platform.processor()


def child():
    subprocess.run(["true"])


def fork():
    multiprocessing.get_context("fork").Process().start()


def spawn():
    multiprocessing.get_context("spawn").Process().start()


def system():
    os.system("true")


def replace():
    os.execv(sys.executable, [sys.executable, "-c", ""])


def alarm():
    signal.alarm(1)


def interval_timer():
    signal.setitimer(signal.ITIMER_REAL, 0.1)


def signal_wait():
    signal.sigtimedwait([signal.SIGUSR1], 0.1)


def thread_kill():
    signal.signal(signal.SIGUSR1, lambda *_: None)
    signal.pthread_kill(threading.get_ident(), signal.SIGUSR1)


def interrupt():
    later(_thread.interrupt_main)
    time.sleep(1)


def thread_signal():
    signal.signal(signal.SIGUSR1, lambda *_: None)
    later(os.kill, os.getpid(), signal.SIGUSR1)
    time.sleep(1)


def connection():
    with socket.create_server(("127.0.0.1", 0)) as server:
        socket.create_connection(server.getsockname())


def datagram():
    with socket.socket(type=socket.SOCK_DGRAM) as own:
        own.bind(("127.0.0.1", 0))
        own.sendto(b"", own.getsockname())


def native_sleep():
    ctypes.CDLL(None).usleep(1000)


def shared_database():
    import sqlite3

    sqlite3.connect("node.db")
    opener = threading.Thread(target=sqlite3.connect, args=("node.db",))
    opener.start()
    opener.join()


def measure(name):
    before = time.monotonic()
    try:
        globals()[name]()
    except Exception as error:
        return repr(error)
    return round((time.monotonic() - before) * 1000)


for line in pathlib.Path("/dev/stdin").open():
    request = json.loads(line)
    body = {"type": request["body"]["type"] + "_ok", "in_reply_to": request["body"]["msg_id"]}
    if body["type"] == "echo_ok":
        body["echo"] = {"tookMs": {name: measure(name) for name in sys.argv[1:]}}
    print(json.dumps({"src": request["dest"], "dest": request["src"], "body": body}), flush=True)
