#!/bin/sh
# Fails unless this host has the versions of Node.js and Tarantool that the given units need. It changes nothing, and needs no other file.
set -eu
min_node_js=26.15
min_tarantool=3.8.3

fail() {
  echo "$*" >&2
  exit 1
}

# True if the version $1 is $2 or later.
is_at_least() {
  printf '%s\n' "$2" "$1" | sort --version-sort --check=quiet
}

node_js=$(/usr/bin/node --version 2>/dev/null | tr -d v)
is_at_least "$node_js" "$min_node_js" ||
  fail "Install Node.js $min_node_js or later as /usr/bin/node${node_js:+, which is $node_js}"

case $* in
  *employee-node@* | *employee-archive*)
    tarantool=$(/usr/bin/tarantool --version 2>/dev/null | sed -En '1s/^Tarantool (Enterprise )?([0-9.]+).*/\2/p')
    [ -n "$tarantool" ] || fail "Install Tarantool $min_tarantool or later as /usr/bin/tarantool"
    is_at_least "$tarantool" "$min_tarantool" ||
      fail "/usr/bin/tarantool is $tarantool. Upgrade Tarantool to $min_tarantool or later first, and then the package: docs/upgrading.md"
    ;;
esac
