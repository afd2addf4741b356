#!/bin/sh
# Reads everything, and says nothing.
exec cat >/dev/null
