#!/bin/sh
# Echo in shell: as much JSON as it takes to answer. It reads messages as Maelstrom prints them, without spaces.
while read -r line; do
  body=${line#*\"body\":}
  id=${body##*\"msg_id\":}
  id=${id%%[!0-9]*}
  from=${line#*\"src\":\"}
  from=${from%%\"*}
  case $body in
    *\"type\":\"init\"*)
      self=${body#*\"node_id\":\"}
      self=${self%%\"*}
      reply='"type": "init_ok"' ;;
    *)
      echo=${body#*\"echo\":\"}
      reply="\"type\": \"echo_ok\", \"echo\": \"${echo%%\"*}\"" ;;
  esac
  echo "{\"src\": \"$self\", \"dest\": \"$from\", \"body\": {$reply, \"in_reply_to\": $id}}"
done
