"""Refuses what virtual time cannot follow: a second copy of this process, and waits that only the system can end.

A refusal is no exception, because the program could catch that, and would then be blamed for what it does next.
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
