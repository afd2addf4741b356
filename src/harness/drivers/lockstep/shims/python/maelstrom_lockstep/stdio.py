"""Waiting for file descriptors on the scheduler: select, poll, epoll, and pipes, of which standard input is one."""

from __future__ import annotations

import builtins
import io
import os
import select
import stat
import sys
from collections.abc import Callable
from functools import partial
from io import open as real_open
from os import read as real_read
from os import set_blocking as real_set_blocking
from os import write as real_write
from select import select as real_select

from .scheduler import Scheduler
from .threads import Lock

# After this many non-blocking polls in a row have found nothing, the next poll blocks for up to POLL_SLEEP_S. So
# virtual time advances even if a program busy-polls.
MAX_EMPTY_POLLS = 20
POLL_SLEEP_S = 0.005


def _is_pipe(file: object) -> bool:
    try:
        mode = os.stat(file).st_mode
    except (OSError, TypeError, ValueError):
        return False
    return stat.S_ISFIFO(mode) or stat.S_ISSOCK(mode)


def _is_in_asyncio() -> bool:
    events = sys.modules.get("asyncio.events")
    return events is not None and events._get_running_loop() is not None


class Io:
    """The functions that wait for file descriptors."""

    def __init__(self, scheduler: Scheduler) -> None:
        self._scheduler = scheduler
        self._empty_polls = 0

    def wait(self, poll: Callable[[], object], timeout_s: float | None) -> bool:
        """Waits until poll returns something true. Returns False on a timeout, but always True if timeout_s is 0."""
        if poll():
            self._empty_polls = 0
        elif timeout_s != 0:
            self._empty_polls = 0
            return self._wait_until(poll, timeout_s)
        # asyncio polls between callbacks even when it has work to do, so its empty polls never lead to a sleep.
        elif self._empty_polls < MAX_EMPTY_POLLS or _is_in_asyncio():
            self._empty_polls += 1
            self._scheduler.yield_turn()
        else:
            self._empty_polls = 0
            self._scheduler.wait_until(poll, POLL_SLEEP_S)
        return True

    def _wait_until(self, poll: Callable[[], object], timeout_s: float | None) -> bool:
        """Several threads may wake for the same data. Those that find it gone wait again."""
        channel = self._scheduler.channel
        start_ns = channel.now_ns
        left_s = timeout_s
        while self._scheduler.wait_until(poll, left_s):
            if poll():
                return True
            if timeout_s is not None:
                left_s = max(0, timeout_s - (channel.now_ns - start_ns) / 1e9)
        return False

    def select(self, reads: object, writes: object, errors: object, timeout: float | None = None) -> tuple:
        poll = partial(real_select, list(reads), list(writes), list(errors), 0)
        self.wait(lambda: any(poll()), timeout)
        return poll()

    def read(self, fd: int, size: int) -> bytes:
        self.wait(lambda: real_select([fd], [], [], 0)[0], None if os.get_blocking(fd) else 0)
        return real_read(fd, size)

    def write(self, fd: int, data: bytes) -> int:
        """Like os.write, but yields to the scheduler while a pipe is full, because its reader may be another thread.

        stdout and stderr are written directly, because the harness reads them.
        """
        if fd in (1, 2) or not _is_pipe(fd) or not os.get_blocking(fd):
            return real_write(fd, data)
        view = memoryview(data).cast("B")
        for start in range(0, len(view), select.PIPE_BUF):
            self.wait(lambda: real_select([], [fd], [], 0)[1], None)
            real_write(fd, view[start : start + select.PIPE_BUF])
        return len(view)

    def set_blocking(self, fd: int, blocking: bool) -> None:
        """Keeps stdout and stderr blocking. Otherwise real timing would decide in which step a long write ends."""
        real_set_blocking(fd, blocking or fd in (1, 2))

    def open(
        self,
        file: object,
        mode: str = "r",
        buffering: int = -1,
        encoding: str | None = None,
        errors: str | None = None,
        newline: str | None = None,
        closefd: bool = True,
        opener: Callable[..., int] | None = None,
    ) -> object:
        if not set(mode) <= set("rbt") or not _is_pipe(file):
            return real_open(file, mode, buffering, encoding, errors, newline, closefd, opener)
        raw = RawPipe(file, "r", closefd, opener)
        if "b" in mode:
            return raw if buffering == 0 else BufferedPipe(raw)
        text = io.TextIOWrapper(BufferedPipe(raw), encoding, errors, newline)
        text.mode = mode
        return text


class RawPipe(io.FileIO):
    """The reading end of a pipe. It reads through the patched os.read, so other threads run while it waits."""

    read = io.RawIOBase.read
    readall = io.RawIOBase.readall

    def readinto(self, buffer: memoryview) -> int | None:
        try:
            data = os.read(self.fileno(), len(buffer))
        except BlockingIOError:
            return None
        buffer[: len(data)] = data
        return len(data)


class BufferedPipe(io.BufferedReader):
    """A BufferedReader that is guarded by one of the scheduler's locks.

    BufferedReader holds a native lock while it waits. A second reader that blocked on that lock would never yield.
    """

    def __init__(self, raw: RawPipe) -> None:
        super().__init__(raw)
        self._lock = Lock()

    def read(self, size: int | None = -1) -> bytes:
        with self._lock:
            return super().read(size)

    def read1(self, size: int = -1) -> bytes:
        with self._lock:
            return super().read1(size)

    def readline(self, size: int | None = -1) -> bytes:
        with self._lock:
            return super().readline(size)


class Poller:
    """Wraps an object from select.poll or select.epoll. Their timeouts have different units."""

    def __init__(self, waits: Io, make: Callable[..., object], unit_s: float, *args: object, **kwargs: object) -> None:
        self._waits = waits
        self._real = make(*args, **kwargs)
        self._unit_s = unit_s

    def poll(self, timeout: float | None = None, *args: object, **kwargs: object) -> list[tuple[int, int]]:
        poll = partial(self._real.poll, 0, *args, **kwargs)
        self._waits.wait(poll, None if timeout is None or timeout < 0 else timeout * self._unit_s)
        return poll()

    def __getattr__(self, name: str) -> object:
        return getattr(self._real, name)

    def __enter__(self) -> Poller:
        return self

    def __exit__(self, *_: object) -> None:
        self._real.close()


def _install_pollers(waits: Io) -> None:
    for name, unit_s in (("poll", 0.001), ("epoll", 1)):
        if hasattr(select, name):
            # Use the bound method __call__. The module selectors stores these as class attributes, where a function
            # would get an extra self argument.
            setattr(select, name, partial(Poller, waits, getattr(select, name), unit_s).__call__)
    # Without these, the module selectors falls back on poll.
    for name in ("kqueue", "devpoll"):
        vars(select).pop(name, None)


def install(waits: Io) -> None:
    select.select = waits.select
    _install_pollers(waits)
    os.read = waits.read
    os.write = waits.write
    os.set_blocking = waits.set_blocking
    builtins.open = io.open = waits.open
    sys.stdin = sys.__stdin__ = waits.open(0, "r", -1, sys.stdin.encoding, sys.stdin.errors, "\n", closefd=False)
    sys.stdin.buffer.raw.name = "<stdin>"
