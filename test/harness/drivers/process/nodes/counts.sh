#!/bin/sh
# unique-ids in shell, with a bug: every node counts from 1. Given an argument, it puts its name before the count, and is right.
count=0
while read -r line; do
  id=${line##*\"msg_id\":}
  from=${line#*\"src\":\"}
  self=${line#*\"dest\":\"}
  self=${self%%\"*}
  case $line in
    *\"type\":\"init\"*) reply='"type": "init_ok"' ;;
    *) reply="\"type\": \"generate_ok\", \"id\": \"${1:+$self}$((count += 1))\"" ;;
  esac
  echo "{\"src\": \"$self\", \"dest\": \"${from%%\"*}\", \"body\": {$reply, \"in_reply_to\": ${id%%[!0-9]*}}}"
done
