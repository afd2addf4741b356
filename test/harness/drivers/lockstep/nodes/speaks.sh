#!/bin/sh
# Speaks the lock-step protocol itself. It answers each request at once, with the monotonic clock.
while read -r now _wall message; do
  if [ "$message" ]; then
    field() { echo "$message" | sed -E "s/.*\"$1\": ?(\"[^\"]*\"|[0-9]+).*/\1/"; }
    case $(field type) in
      '"init"') answer='"type":"init_ok"' ;;
      *) answer="\"type\":\"echo_ok\",\"echo\":{\"now_ns\":$now}" ;;
    esac
    echo "{\"src\":$(field dest),\"dest\":$(field src),\"body\":{$answer,\"in_reply_to\":$(field msg_id)}}"
  fi
  printf '\036\n'
done
