"""Refuses what virtual time cannot follow: other processes, other machines, and signals that come in real time.

A refusal is no exception, because the program could catch that, and would then be blamed for what it does next.
"""

from __future__ import annotations

import os
import sys
import threading
from _signal import getsignal
from collections.abc import Callable
from types import ModuleType

from .channel import Channel
from .imports import on_import

STARTS_CHILD = "starts a child process"

# Python's audit events, each with the reason for its refusal.
EVENTS = {
    **dict.fromkeys(("subprocess.Popen", "os.system", "os.fork", "os.forkpty", "os.posix_spawn"), STARTS_CHILD),
    "os.exec": "replaces itself with another program",
    "socket.connect": "connects a socket",
    "socket.sendto": "sends a datagram",
    "signal.pthread_kill": "sends a signal to a thread",
}

# The functions that raise no audit event, by module.
FUNCTIONS = {
    "_posixsubprocess": {"fork_exec": STARTS_CHILD},
    "signal": dict.fromkeys(("sigwait", "sigwaitinfo", "sigtimedwait"), "waits for a signal"),
    "_thread": {"interrupt_main": "sends a signal to a thread"},
}

# These modules run helper programs only to look something up, and do without if that fails.
HAVE_FALLBACKS = ("platform", "uuid", "ctypes.util")


def _has_fallback() -> bool:
    frame = sys._getframe()
    while frame is not None and frame.f_globals.get("__name__") not in HAVE_FALLBACKS:
        frame = frame.f_back
    return frame is not None


def _interrupts_main_thread(signal: int) -> bool:
    """Whether a handler would run in the main thread although it is another thread's turn."""
    return signal != 0 and callable(getsignal(signal)) and threading.current_thread() is not threading.main_thread()


def install(channel: Channel) -> None:
    real_pid = os.getpid()
    database_threads: dict[str, int] = {}

    def audit(event: str, args: tuple) -> None:
        if event in EVENTS:
            if _has_fallback():
                raise OSError(f"{event} is not available in virtual time")
            channel.refuse(EVENTS[event])
        elif event == "os.kill" and args[0] == real_pid and _interrupts_main_thread(args[1]):
            channel.refuse("sends a signal to a thread")
        elif event == "ctypes.dlsym" and str(args[1]).endswith("sleep"):
            channel.refuse(f"calls {args[1]} through ctypes")
        elif event == "sqlite3.connect" and str(args[0]) not in ("", ":memory:"):
            # SQLite sleeps in native code while it waits for a lock, so the thread that has the lock would never get its turn.
            if database_threads.setdefault(str(args[0]), threading.get_ident()) != threading.get_ident():
                channel.refuse("opens one SQLite database in several threads")

    def refusing(reason: str) -> Callable[..., None]:
        return lambda *_, **__: channel.refuse(reason)

    def patch(module: ModuleType) -> None:
        for name, reason in FUNCTIONS[module.__name__].items():
            setattr(module, name, refusing(reason))
        if module.__name__ == "signal":
            # With 0 seconds, these only cancel a timer.
            refuse_timer = refusing("sets a timer that sends a signal")
            module.alarm = lambda seconds: refuse_timer() if seconds else 0
            module.setitimer = lambda _, seconds, interval=0: refuse_timer() if seconds else (0.0, 0.0)

    sys.addaudithook(audit)
    for name in FUNCTIONS:
        on_import(name, patch)
