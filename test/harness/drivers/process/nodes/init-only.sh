#!/bin/sh
# Answers init, and nothing else.
read -r line
src=$(echo "$line" | sed 's/.*"src":"\([^"]*\)".*/\1/')
dest=$(echo "$line" | sed 's/.*"dest":"\([^"]*\)".*/\1/')
echo '{"src":"'"$dest"'","dest":"'"$src"'","body":{"type":"init_ok","in_reply_to":1}}'
exec cat > /dev/null
