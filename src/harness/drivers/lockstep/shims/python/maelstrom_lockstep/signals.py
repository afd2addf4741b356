"""The signals that a program sends to itself, at once or by a timer.

The main thread raises them when it is its turn.
"""

from __future__ import annotations

import _signal
import _thread
import os
import threading
from functools import partial
from types import ModuleType

from .imports import on_import
from .scheduler import Scheduler, Waiter


class Signals:
    """The functions that send a signal or wait for one."""

    def __init__(self, scheduler: Scheduler) -> None:
        self._scheduler = scheduler
        self._real_kill = os.kill
        self._count = 0
        # The pending alarm, with its deadline in ns and its interval in s.
        self._alarm: tuple[Waiter, int, float] | None = None

    def _raise(self, number: int) -> None:
        self._count += 1
        _signal.raise_signal(number)

    def _send(self, number: int) -> None:
        if threading.current_thread() is threading.main_thread():
            self._raise(number)
        else:
            self._scheduler.interrupt(partial(self._raise, number))

    def kill(self, pid: int, number: int) -> None:
        if pid == os.getpid() and number != 0:
            self._send(number)
        else:
            self._real_kill(pid, number)

    def pthread_kill(self, _thread_id: int, number: int) -> None:
        """Python runs handlers in the main thread, whichever thread gets the signal."""
        if number != 0:
            self._send(number)

    def interrupt_main(self, number: int = _signal.SIGINT) -> None:
        if callable(_signal.getsignal(number)):
            self._send(number)

    def pause(self) -> None:
        count = self._count
        self._scheduler.wait_until(lambda: self._count > count, None)

    def getitimer(self, which: int) -> tuple[float, float]:
        if which != _signal.ITIMER_REAL or self._alarm is None:
            return 0.0, 0.0
        _, deadline_ns, interval_s = self._alarm
        return max(0, deadline_ns - self._scheduler.channel.now_ns) / 1e9, interval_s

    def setitimer(self, which: int, seconds: float, interval: float = 0.0) -> tuple[float, float]:
        """The timers of CPU time never fire, because computing takes no virtual time."""
        previous = self.getitimer(which)
        if which != _signal.ITIMER_REAL:
            return previous
        if self._alarm is not None:
            self._alarm[0].is_waiting = False
        deadline_ns = self._scheduler.channel.now_ns + int(seconds * 1e9)

        def ring() -> None:
            self.setitimer(which, interval, interval)
            self._raise(_signal.SIGALRM)

        self._alarm = (self._scheduler.interrupt_at(deadline_ns, ring), deadline_ns, interval) if seconds else None
        return previous

    def alarm(self, seconds: int) -> int:
        left_s, _ = self.setitimer(_signal.ITIMER_REAL, seconds)
        return max(1, round(left_s)) if left_s else 0


def install(scheduler: Scheduler) -> None:
    signals = Signals(scheduler)

    def patch(module: ModuleType) -> None:
        for name in ("alarm", "getitimer", "pause", "pthread_kill", "setitimer"):
            setattr(module, name, getattr(signals, name))

    os.kill = signals.kill
    _thread.interrupt_main = signals.interrupt_main
    on_import("signal", patch)
