"""The process's side of the lock-step protocol, which docs/reference/LOCKSTEP.md specifies."""

from __future__ import annotations

import os
from os import write
from select import select


def _write_marker(text: bytes) -> None:
    while True:
        try:
            write(1, b"\x1e%b\n" % text)
            return
        except BlockingIOError:
            select([], [1], [])


class Channel:
    """This process's end of the lock-step protocol: its virtual time, and its pending input.

    The harness writes one line per step to standard input. The channel moves that stream to another descriptor, and
    puts a new pipe on descriptor 0, which carries only the messages. So the program can read its standard input in any
    way that works on a pipe.
    """

    def __init__(self) -> None:
        self.now_ns = 0
        self.wall_offset_ns = 0
        self._steps = open(os.dup(0), "rb")  # noqa: SIM115
        self._backlog = bytearray()
        stdin, self._feed = os.pipe()
        os.dup2(stdin, 0)
        os.close(stdin)
        os.set_blocking(self._feed, False)
        # The first marker shows the harness that the shim is loaded.
        self.wait(None)

    def wait(self, until_ns: int | None) -> None:
        """Ends the step, and blocks until there is input or the time has come."""
        _write_marker(b"" if until_ns is None else b"%d" % until_ns)
        self._begin_step()

    def refuse(self, reason: str) -> None:
        """Says that the program cannot go on in virtual time, and waits to be killed."""
        _write_marker(b"!" + reason.encode())
        while True:
            self._begin_step()

    def feed(self) -> None:
        """Writes as much pending input to the program's stdin pipe as fits without blocking."""
        if not self._backlog:
            return
        try:
            del self._backlog[: write(self._feed, self._backlog)]
        except BlockingIOError:
            pass
        except BrokenPipeError:
            self._backlog.clear()

    def _begin_step(self) -> None:
        line = self._steps.readline()
        if not line.endswith(b"\n"):
            # The harness is gone.
            os._exit(0)
        now, wall, *message = line.split(b" ", 2)
        self.now_ns = max(self.now_ns, int(now))
        self.wall_offset_ns = int(wall) - int(now)
        if message:
            self._backlog += message[0]
        self.feed()
