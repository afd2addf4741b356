"""The shim that runs an unmodified Python program in lock-step.

Threads are real, but only one runs at a time, until it waits for a lock, a timeout or input. When all wait, the step
ends. asyncio needs nothing of its own: it waits in a selector, and reads time.monotonic.

Built-in functions are replaced by bound methods, because a plain function would get an extra argument wherever it is
stored in a class, as time.localtime is in logging.Formatter.
"""

from . import clocks, randomness, refusals, sockets, stdio, threads
from .channel import Channel
from .scheduler import Scheduler


def install(seed: int) -> None:
    """Waits for the first step, and replaces threads, clocks, randomness and standard input."""
    scheduler = Scheduler(Channel())
    threads.install(scheduler)
    clocks.install(scheduler)
    waits = stdio.Io(scheduler)
    stdio.install(waits)
    sockets.install(waits)
    refusals.install(scheduler.channel)
    randomness.install(seed)
