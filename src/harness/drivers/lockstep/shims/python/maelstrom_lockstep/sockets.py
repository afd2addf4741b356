"""Blocking sockets on the scheduler.

A socket that has connected or sent to an address is remote: its peer may answer in real time, so virtual time stands
still while the program waits for it. The shim cannot do that for a wait in a selector, so only blocking reads of a
remote socket are supported.
"""

from __future__ import annotations

import sys
from collections.abc import Callable
from functools import partial
from select import select as real_select
from types import ModuleType
from weakref import WeakSet

from .imports import on_import
from .scheduler import Scheduler
from .stdio import Io

READS = ("_accept", "recv", "recv_into", "recvfrom", "recvfrom_into", "recvmsg", "recvmsg_into")


def _patch(module: ModuleType, waits: Io, scheduler: Scheduler) -> None:
    real = module.SocketType
    remote: WeakSet[object] = WeakSet()
    refuse_selector = partial(scheduler.channel.refuse, "waits for a socket's peer without blocking, as asyncio does")

    def audit(event: str, args: tuple) -> None:
        if event in ("socket.connect", "socket.sendto", "socket.sendmsg") and args[1] is not None:
            socket = args[0]
            if socket.type == module.SOCK_STREAM and socket.gettimeout() == 0:
                refuse_selector()
            if isinstance(socket, module.socket):
                remote.add(socket)

    def wait(socket: object, flags: int, reads: list, writes: list) -> None:
        timeout_s = socket.gettimeout()
        if timeout_s == 0 or flags & module.MSG_DONTWAIT or socket.fileno() == -1:
            if reads and socket in remote and socket.fileno() != -1:
                refuse_selector()
            return
        is_waiting = True
        if socket in remote:
            scheduler.await_real_work(lambda: is_waiting, "an exchange on a socket")
        try:
            if not waits.wait(lambda: any(real_select(reads, writes, [], 0)), timeout_s):
                raise module.timeout("timed out")
        finally:
            is_waiting = False

    def reading(name: str) -> Callable[..., object]:
        # The position of the flags among the arguments.
        index = 1 if name in ("recv", "recvfrom") else 2

        def read(self: object, *args: object, **kwargs: object) -> object:
            wait(self, args[index] if len(args) > index else kwargs.get("flags", 0), [self], [])
            return getattr(real, name)(self, *args, **kwargs)

        return read

    def send(self: object, data: bytes, flags: int = 0) -> int:
        """Without a timeout, the system's send returns only when it has sent everything."""
        sends_all = self.gettimeout() is None and not flags & module.MSG_DONTWAIT
        view, sent = memoryview(data).cast("B"), 0
        while True:
            wait(self, flags, [], [self])
            sent += real.send(self, view[sent:], flags | module.MSG_DONTWAIT)
            if sent == len(view) or not sends_all:
                return sent

    def sendall(self: object, data: bytes, flags: int = 0) -> None:
        rest = memoryview(data).cast("B")
        while rest:
            rest = rest[send(self, rest, flags) :]

    sys.addaudithook(audit)
    for name in READS:
        setattr(module.socket, name, reading(name))
    module.socket.send = send
    module.socket.sendall = sendall


def install(waits: Io, scheduler: Scheduler) -> None:
    on_import("socket", lambda module: _patch(module, waits, scheduler))
