"""Stops a program that does what virtual time does not support: fork, exec, or sigwait and its variants.

The shim tells the harness instead of raising an exception. The program could catch an exception, and whatever went
wrong afterwards would look like its own bug.
"""

from __future__ import annotations

import sys
from types import ModuleType

from .channel import Channel
from .imports import on_import

# Python's audit events, each with the reason for its refusal.
EVENTS = {
    "os.fork": "forks a child process",
    "os.forkpty": "forks a child process",
    "os.exec": "replaces itself with another program",
}


def install(channel: Channel) -> None:
    def audit(event: str, _: tuple) -> None:
        if event in EVENTS:
            channel.refuse(EVENTS[event])

    def patch_signal(module: ModuleType) -> None:
        module.sigwait = module.sigwaitinfo = module.sigtimedwait = lambda *_: channel.refuse("waits for a signal")

    sys.addaudithook(audit)
    on_import("signal", patch_signal)
