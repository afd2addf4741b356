"""The shim that runs an unmodified Python program in lock-step.

Threads are real, but only one runs at a time, until it waits for a lock, a timeout or input. When all wait, the step
ends. asyncio needs no scheduler of its own: it waits in a selector, and reads time.monotonic.

Built-in functions are replaced by bound methods, because a plain function would get an extra argument wherever it is
stored in a class, as time.localtime is in logging.Formatter.
"""

from . import children, clocks, random_devices, randomness, refusals, signals, sockets, sqlite, stdio, threads
from .channel import Channel
from .scheduler import Scheduler


def install(seed: int, max_wait_s: float) -> None:
    """Waits for the first step, and replaces threads, clocks, randomness and standard input."""
    scheduler = Scheduler(Channel(), max_wait_s)
    threads.install(scheduler)
    clocks.install(scheduler)
    waits = stdio.Io(scheduler)
    stdio.install(waits)
    sockets.install(waits, scheduler)
    children.install(scheduler)
    sqlite.install(scheduler.channel)
    refusals.install(scheduler.channel)
    randomness.install(seed)
    random_devices.install()
    signals.install(scheduler)
