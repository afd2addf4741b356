"""Child processes run in real time, so virtual time stands still until they have ended."""

from __future__ import annotations

import os
from collections.abc import Callable
from functools import partial

from .imports import on_import
from .scheduler import Scheduler


def _is_running(pid: int) -> bool:
    """Whether a child still runs. It does not reap the child, so the program can still collect the exit status."""
    try:
        return os.waitid(os.P_PID, pid, os.WEXITED | os.WNOHANG | os.WNOWAIT) is None
    except ChildProcessError:
        return False


def install(scheduler: Scheduler) -> None:
    def awaiting(spawn: Callable[..., int]) -> Callable[..., int]:
        def start(*args: object, **kwargs: object) -> int:
            # On macOS, os.waitid exists only since Python 3.13.
            if not hasattr(os, "waitid"):
                scheduler.channel.refuse("starts a child process")
            pid = spawn(*args, **kwargs)
            scheduler.await_real_work(partial(_is_running, pid), "a child process")
            return pid

        return start

    os.posix_spawn = awaiting(os.posix_spawn)
    os.posix_spawnp = awaiting(os.posix_spawnp)
    on_import("_posixsubprocess", lambda module: setattr(module, "fork_exec", awaiting(module.fork_exec)))
