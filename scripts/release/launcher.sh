#!/bin/sh
# Runs COMMAND with the Node.js in lib/. It needs nothing from the PATH, and exec leaves no shell between a supervisor and it.
self=$0
if [ -L "$self" ]; then self=$(command -p readlink -f -- "$self"); fi
case $self in
  */*) lib=${self%/*}/lib ;;
  *) lib=./lib ;;
esac
if [ ! -f "$lib/bin/COMMAND" ]; then
  echo "COMMAND: $lib/bin/COMMAND is missing. Keep the unpacked folder together, and link to its commands instead of copying them." >&2
  exit 127
fi
exec "$lib/node" "$lib/bin/COMMAND" "$@"
