"""SQLite sleeps in native code while it waits for a lock, so the holder would never get its turn. It waits here instead."""

from __future__ import annotations

import time
from collections.abc import Callable
from types import ModuleType

from .channel import Channel
from .imports import on_import

RETRY_INTERVAL_S = 0.005


def _patch(module: ModuleType, channel: Channel) -> None:
    real_connect = module.connect

    def is_locked(error: Exception) -> bool:
        return isinstance(error, module.OperationalError) and str(error) == "database is locked"

    def retry(timeout_s: float, call: Callable[..., object], *args: object) -> object:
        for _ in range(int(timeout_s / RETRY_INTERVAL_S)):
            try:
                return call(*args)
            except module.Error as error:
                if not is_locked(error):
                    raise
            time.sleep(RETRY_INTERVAL_S)
        return call(*args)

    def connect(database: object, timeout: float = 5.0, *args: object, **kwargs: object) -> object:
        class Cursor(module.Cursor):
            def execute(self, *args: object) -> object:
                return retry(timeout, super().execute, *args)

            def executemany(self, sql: str, rows: object) -> object:
                return retry(timeout, super().executemany, sql, list(rows))

            def executescript(self, script: str) -> object:
                try:
                    return super().executescript(script)
                except module.Error as error:
                    # It cannot be retried, because a part of it may have run.
                    if timeout > 0 and is_locked(error):
                        channel.refuse("waits for a lock of SQLite in executescript")
                    raise

        class Connection(kwargs.pop("factory", module.Connection)):
            def cursor(self, factory: object = Cursor) -> object:
                return super().cursor(factory)

            def execute(self, *args: object) -> object:
                return self.cursor().execute(*args)

            def executemany(self, *args: object) -> object:
                return self.cursor().executemany(*args)

            def executescript(self, script: str) -> object:
                return self.cursor().executescript(script)

            def commit(self) -> None:
                retry(timeout, super().commit)

            def __exit__(self, kind: object, *rest: object) -> object:
                if kind is None:
                    self.commit()
                return super().__exit__(kind, *rest)

        return real_connect(database, 0, *args, factory=Connection, **kwargs)

    module.connect = connect


def install(channel: Channel) -> None:
    on_import("_sqlite3", lambda module: _patch(module, channel))
