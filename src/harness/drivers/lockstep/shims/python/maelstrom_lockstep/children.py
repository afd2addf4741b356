"""Child processes run in real time, so virtual time stands still until they have ended."""

from __future__ import annotations

import os
from collections.abc import Callable
from functools import partial

from .imports import on_import
from .scheduler import Scheduler


def _is_running(pid: int) -> bool:
    """Leaves the exit status for the program to collect."""
    try:
        return os.waitid(os.P_PID, pid, os.WEXITED | os.WNOHANG | os.WNOWAIT) is None
    except ChildProcessError:
        return False


def install(scheduler: Scheduler) -> None:
    def awaiting(spawn: Callable[..., int]) -> Callable[..., int]:
        def start(*args: object, **kwargs: object) -> int:
            # On macOS, Python has it since version 3.13.
            if not hasattr(os, "waitid"):
                scheduler.channel.refuse("starts a child process")
            pid = spawn(*args, **kwargs)
            scheduler.await_real_work(partial(_is_running, pid), "a child process")
            return pid

        return start

    os.posix_spawn = awaiting(os.posix_spawn)
    os.posix_spawnp = awaiting(os.posix_spawnp)
    on_import("_posixsubprocess", lambda module: setattr(module, "fork_exec", awaiting(module.fork_exec)))
