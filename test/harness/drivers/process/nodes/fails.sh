#!/bin/sh
# Exits before init.
echo "no such setting: $1" >&2
exit 4
