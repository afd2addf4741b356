#!/bin/sh
# Ends before anybody has asked it anything.
echo "no such setting: $1" >&2
exit 4
