#!/usr/bin/env python3
"""Answers each echo after waiting in every way that its arguments name, with the virtual ms that each has taken."""
import asyncio, concurrent.futures, ctypes, functools, json, multiprocessing.pool, os, pathlib, platform, queue, sched
import _thread, select, selectors, signal, socket, subprocess, sys, threading, time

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
    assert subprocess.run(["cat"], input=b"hello", capture_output=True).stdout == b"hello"
    with subprocess.Popen(["sh", "-c", "sleep 0.05; echo"], stdout=subprocess.PIPE) as slow:
        assert select.select([slow.stdout], [], [], 1)[0]


def system():
    os.system("true")


def watchdog():
    signal.alarm(3600)
    assert signal.alarm(0) == 3600


def alarm100():
    def expire(*_):
        raise TimeoutError

    signal.signal(signal.SIGALRM, expire)
    signal.setitimer(signal.ITIMER_REAL, 0.1)
    fails(TimeoutError, queue.Queue().get)


def interval100():
    rings = []
    signal.signal(signal.SIGALRM, lambda *_: rings.append(1))
    signal.setitimer(signal.ITIMER_REAL, 0.03, 0.03)
    time.sleep(0.1)
    signal.alarm(0)
    assert len(rings) == 3


def thread_kill100():
    done = threading.Event()
    signal.signal(signal.SIGUSR1, lambda *_: done.set())
    later(signal.pthread_kill, threading.get_ident(), signal.SIGUSR1)
    done.wait()


def interrupt100():
    signal.signal(signal.SIGINT, signal.default_int_handler)
    later(_thread.interrupt_main)
    fails(KeyboardInterrupt, lambda: time.sleep(1))


def pause100():
    signal.signal(signal.SIGUSR1, lambda *_: None)
    later(os.kill, os.getpid(), signal.SIGUSR1)
    signal.pause()


def connection():
    with socket.create_server(("127.0.0.1", 0)) as server, socket.create_connection(server.getsockname(), 1) as client:
        threading.Thread(target=lambda: server.accept()[0].sendall(b"hello")).start()
        assert client.recv(5) == b"hello"


def datagram():
    with socket.socket(type=socket.SOCK_DGRAM) as own:
        own.bind(("127.0.0.1", 0))
        own.sendto(b"", own.getsockname())


def native_sleep():
    ctypes.CDLL(None).usleep(1000)


def database100():
    import sqlite3

    holder = sqlite3.connect("node.db", check_same_thread=False)
    holder.executescript("create table if not exists t(x)")
    holder.execute("insert into t values (1)")
    later(holder.commit)
    with sqlite3.connect("node.db") as waiter:
        waiter.executemany("insert into t values (?)", iter([(2,)]))
    assert holder.execute("select x from t order by rowid desc").fetchone() == (2,)


def two_connections(journal_mode):
    """The first is in a read transaction."""
    import sqlite3

    reader, writer = (sqlite3.connect(f"{journal_mode}.db", isolation_level=None, check_same_thread=False) for _ in "rw")
    writer.executescript(f"pragma synchronous = off; pragma journal_mode = {journal_mode}; create table if not exists t(x)")
    reader.execute("begin")
    reader.execute("select count(*) from t").fetchall()
    return reader, writer


def database_upgrade():
    import sqlite3

    for journal_mode, statement in ("wal", "insert into t values (1)"), ("wal", "begin immediate"), ("delete", "begin immediate"):
        reader, writer = two_connections(journal_mode)
        writer.execute(statement)
        try:
            reader.execute("insert into t values (2)")
            raise AssertionError("the upgrade succeeded")
        except sqlite3.OperationalError:
            reader.close()
            writer.close()


def database_commit100():
    reader, writer = two_connections("delete")
    writer.execute("begin")
    writer.execute("insert into t values (1)")
    later(reader.commit)
    writer.execute("COMMIT")


def database_wal100():
    holder, waiter = two_connections("wal")
    holder.execute("insert into t values (1)")
    later(holder.commit)
    waiter.execute("begin")
    waiter.execute("insert into t values (2)")
    waiter.commit()


def endless_child():
    subprocess.Popen(["cat"], stdin=subprocess.PIPE, stdout=subprocess.PIPE).stdout.read()


def fork():
    multiprocessing.get_context("fork").Process().start()


def replace():
    os.execv(sys.executable, [sys.executable, "-c", ""])


def signal_wait():
    signal.sigtimedwait([signal.SIGUSR1], 0.1)


def silent_peer():
    with socket.create_server(("127.0.0.1", 0)) as server:
        socket.create_connection(server.getsockname()).recv(1)


def async_connection():
    with socket.create_server(("127.0.0.1", 0)) as server:
        asyncio.run(asyncio.open_connection(*server.getsockname()))


def database_script():
    import sqlite3

    holder = sqlite3.connect("node.db")
    holder.execute("begin exclusive")
    sqlite3.connect("node.db").executescript("create table t(x)")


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
