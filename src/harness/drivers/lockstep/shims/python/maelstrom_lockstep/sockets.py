"""Blocking sockets on the scheduler: a pair between two threads, or a server that nobody connects to."""

from __future__ import annotations

from collections.abc import Callable
from select import select as real_select
from types import ModuleType

from .imports import on_import
from .stdio import Io

READS = ("_accept", "recv", "recv_into", "recvfrom", "recvfrom_into", "recvmsg", "recvmsg_into")


def _patch(module: ModuleType, waits: Io) -> None:
    real = module.SocketType

    def wait(socket: object, flags: int, reads: list, writes: list) -> None:
        timeout_s = socket.gettimeout()
        if timeout_s == 0 or flags & module.MSG_DONTWAIT or socket.fileno() == -1:
            return
        if not waits.wait(lambda: any(real_select(reads, writes, [], 0)), timeout_s):
            raise module.timeout("timed out")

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

    for name in READS:
        setattr(module.socket, name, reading(name))
    module.socket.send = send
    module.socket.sendall = sendall


def install(waits: Io) -> None:
    on_import("socket", lambda module: _patch(module, waits))
