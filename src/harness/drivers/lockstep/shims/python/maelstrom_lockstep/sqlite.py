"""Replaces SQLite's busy timeout with retries that sleep in virtual time.

SQLite would wait for a lock in native code, without yielding to the scheduler. So the holder of the lock would never
run.
"""

from __future__ import annotations

import re
import time
from collections.abc import Callable
from functools import partial
from types import ModuleType

from .channel import Channel
from .imports import on_import

RETRY_INTERVAL_S = 0.005

COMMIT = re.compile(r"\s*(commit|end|release)\b", re.IGNORECASE)


def _patch(module: ModuleType, channel: Channel) -> None:
    real_connect = module.connect

    def is_locked(error: Exception) -> bool:
        return isinstance(error, module.OperationalError) and str(error) == "database is locked"

    def holds_lock(connection: object) -> bool:
        """Whether the connection has an open read or write transaction. False if it has several databases.

        Python has no API for this, but SQLite refuses a checkpoint in exactly that state.
        """
        cursor = module.Cursor(connection)
        try:
            if len(cursor.execute("pragma database_list").fetchall()) == 1:
                cursor.execute("pragma wal_checkpoint").fetchall()
        except module.Error as error:
            return str(error) == "database table is locked"
        return False

    def retry(connection: object, timeout_s: float, sql: str, call: Callable[[], object]) -> object:
        for _ in range(int(timeout_s / RETRY_INTERVAL_S)):
            try:
                return call()
            except module.Error as error:
                # Like SQLite, fail at once if a read transaction cannot be upgraded to a write. Waiting could deadlock,
                # and would not help if the transaction's snapshot is stale.
                if not is_locked(error) or (not COMMIT.match(sql) and holds_lock(connection)):
                    raise
            time.sleep(RETRY_INTERVAL_S)
        return call()

    def connect(database: object, timeout: float = 5.0, *args: object, **kwargs: object) -> object:
        class Cursor(module.Cursor):
            def execute(self, sql: str, *args: object) -> object:
                return retry(self.connection, timeout, sql, partial(super().execute, sql, *args))

            def executemany(self, sql: str, rows: object) -> object:
                return retry(self.connection, timeout, sql, partial(super().executemany, sql, list(rows)))

            def executescript(self, script: str) -> object:
                try:
                    return super().executescript(script)
                except module.Error as error:
                    # A script cannot be retried, because some of its statements may already have run.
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
                retry(self, timeout, "commit", super().commit)

            def __exit__(self, kind: object, *rest: object) -> object:
                if kind is None:
                    self.commit()
                return super().__exit__(kind, *rest)

        return real_connect(database, 0, *args, factory=Connection, **kwargs)

    module.connect = connect


def install(channel: Channel) -> None:
    on_import("_sqlite3", lambda module: _patch(module, channel))
