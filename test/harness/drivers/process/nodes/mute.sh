#!/bin/sh
# Reads everything, and never replies.
exec cat >/dev/null
