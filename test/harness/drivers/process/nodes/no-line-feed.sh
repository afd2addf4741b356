#!/bin/sh
# Answers init, but without a line feed.
read -r line
printf '{"src":"n0","dest":"c3","body":{"type":"init_ok","in_reply_to":1}}'
cat > /dev/null
