#!/bin/sh
# The shell echo node, with its standard streams opened by name. On Linux that fails if they are sockets.
set -e
echo starting >/dev/stderr
exec "$(dirname "$0")/shell.sh" </dev/stdin >/dev/stdout 2>/dev/stderr
