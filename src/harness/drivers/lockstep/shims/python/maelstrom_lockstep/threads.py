"""Threads and locks on the scheduler. Conditions, events, semaphores, queues and timers are all built on these."""

from __future__ import annotations

import _thread
import functools
import sys
import threading
from collections import deque
from collections.abc import Callable
from types import ModuleType

from .imports import on_import
from .scheduler import Scheduler, Task, Waiter


class Lock:
    """Replaces threading.Lock. Waiting threads get the lock in FIFO order."""

    scheduler: Scheduler

    def __init__(self) -> None:
        self._is_locked = False
        self._waiters: deque[Waiter] = deque()

    def acquire(self, blocking: bool = True, timeout: float = -1) -> bool:
        if not self._is_locked:
            self._is_locked = True
            return True
        if not blocking or timeout == 0:
            # The caller may be spinning until the holder has run.
            self.scheduler.yield_turn()
            return False
        waiter = Waiter(self.scheduler.current)
        self._waiters.append(waiter)
        return self.scheduler.wait(waiter, None if timeout < 0 else timeout)

    def release(self) -> None:
        if not self._is_locked:
            raise RuntimeError("release unlocked lock")
        while self._waiters:
            if self.scheduler.wake(self._waiters.popleft()):
                return
        self._is_locked = False

    def locked(self) -> bool:
        return self._is_locked

    __enter__ = acquire

    def __exit__(self, *_: object) -> None:
        self.release()

    def _at_fork_reinit(self) -> None:
        """Libraries register this to be called after a fork."""
        self.__init__()


class Starter:
    """Wraps one of the built-in functions that start a thread, so that the thread waits for its turn."""

    def __init__(self, scheduler: Scheduler, start: Callable[..., object]) -> None:
        self._scheduler = scheduler
        self._start = start

    def start(self, function: Callable[..., object], *args: object, **kwargs: object) -> object:
        task, running = Task(), Lock()
        running.acquire()

        def run(*args: object, **kwargs: object) -> None:
            task.turn.acquire()
            try:
                function(*args, **kwargs)
            finally:
                running.release()
                self._scheduler.exit()

        thread = getattr(function, "__self__", None)
        if isinstance(thread, threading.Thread):
            thread._lockstep_running = running
        result = self._start(run, *args, **kwargs)
        self._scheduler.add(task)
        return result


_real_join = threading.Thread.join
_real_is_alive = threading.Thread.is_alive


def _join(thread: threading.Thread, timeout: float | None = None) -> None:
    running = getattr(thread, "_lockstep_running", None)
    if running is None or thread is threading.current_thread():
        _real_join(thread, timeout)
    elif running.acquire(timeout=-1 if timeout is None else max(timeout, 0)):
        running.release()
        # The thread's function has returned, so this real join waits only for the thread's teardown.
        _real_join(thread)


def _is_alive(thread: threading.Thread) -> bool:
    running = getattr(thread, "_lockstep_running", None)
    return _real_is_alive(thread) if running is None else running.locked()


def _join_all() -> None:
    """Joins all non-daemon threads at exit. Python's own join would block without letting those threads run."""
    while True:
        threads = [t for t in threading.enumerate() if not t.daemon and t is not threading.current_thread()]
        if not threads:
            return
        for thread in threads:
            thread.join()


class Semaphore:
    """Wraps a semaphore of the system.

    The locks, queues and pools of multiprocessing use them, also between threads.
    """

    def __init__(self, real: object) -> None:
        self._real = real

    def acquire(self, block: bool = True, timeout: float | None = None) -> bool:
        while not self._real.acquire(False):
            if not block:
                Lock.scheduler.yield_turn()
                return False
            if not Lock.scheduler.wait_until(lambda: not self._real._is_zero(), timeout):
                return False
        return True

    __enter__ = acquire

    def __getattr__(self, name: str) -> object:
        return getattr(self._real, name)


def _patch_semaphores(module: ModuleType) -> None:
    real = module.SemLock._make_methods

    def make_methods(lock: object) -> None:
        lock._semlock = Semaphore(lock._semlock)
        real(lock)

    module.SemLock._make_methods = make_methods


def install(scheduler: Scheduler) -> None:
    Lock.scheduler = scheduler
    threading.Lock = threading._allocate_lock = _thread.allocate_lock = Lock
    # Without their implementations in C, RLock and SimpleQueue are built on Lock.
    threading._CRLock = None
    functools.RLock = threading.RLock
    sys.modules["_queue"] = None

    _thread.start_new_thread = Starter(scheduler, _thread.start_new_thread).start
    name = "_start_joinable_thread" if sys.version_info >= (3, 13) else "_start_new_thread"
    setattr(threading, name, Starter(scheduler, getattr(threading, name)).start)
    threading.Thread.join = _join
    threading.Thread.is_alive = _is_alive
    # Exit hooks run in reverse order, so this one runs last, after executors have told their workers to end.
    threading._register_atexit(_join_all)
    on_import("multiprocessing.synchronize", _patch_semaphores)
