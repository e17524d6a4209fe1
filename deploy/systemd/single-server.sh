# The part of deploy.sh for a single server, whose node and gateway listen on loopback until another host needs them.
#
# A unit has one of three modes: `loopback`, `alone` for the only node if it listens on the network, or `cluster`. The file `services`
# says which mode a unit should have, and a marker on the host says which mode it runs in. The marker changes last, so a repeated command
# completes an interrupted change.

# True if the unit whose name begins with $1 should listen on loopback.
wants_loopback() {
  grep -Eq "^[^# ]+ $1.* loopback( |\$)" "$files/services"
}

print_wanted_mode() {
  if wants_loopback "$1"; then
    echo loopback
  elif [ "$1" = employee-gateway ] || has_several_nodes; then
    echo cluster
  else
    echo alone
  fi
}

# True if the unit $2 runs on the host $1, and needs another address or its first peers.
must_move() {
  mode=$(on "$1" sh -c '
    if systemctl is-active --quiet "$1"; then cat "/etc/employees/$1.mode" 2>/dev/null || echo cluster; else echo stopped; fi
  ' sh "$2" </dev/null) || fail "$1 does not respond to ssh"
  wanted_mode=$(print_wanted_mode "$2")
  case "$mode to $wanted_mode" in
    # A cluster shrinks with `expel`.
    stopped* | 'cluster to alone') false ;;
    *) [ "$mode" != "$wanted_mode" ] ;;
  esac
}

# Records the mode of the unit $2 on the host $1.
update_marker() {
  print_wanted_mode "$2" | on "$1" tee "/etc/employees/$2.mode" >/dev/null
}

# A gateway on loopback would start without authentication, although the proxy publishes it.
require_authentication() {
  for name in JWT_JWKS_URL JWT_KEY_FILE ANONYMOUS_PERMISSIONS; do
    if [ -n "$(print_gateway_setting "$name")" ]; then return; fi
  done
  [ "$(print_gateway_setting DANGEROUSLY_ALLOW_UNAUTHENTICATED)" = true ] ||
    fail "Nothing was installed: set JWT_JWKS_URL, JWT_KEY_FILE or ANONYMOUS_PERMISSIONS in $files/gateway.env (docs/security.md)"
}

# Prints the lines that override gateway.env. Metrics at a particular address stay there.
print_loopback_settings() {
  echo HOST=127.0.0.1
  print_gateway_setting METRICS_ADDRESS | sed -n 's/^0\.0\.0\.0:/METRICS_ADDRESS=127.0.0.1:/p'
  # For employee-gateway.service.
  echo BEHIND_LOCAL_PROXY=true
}

# Call this while the proxy on the host $1 has its former configuration, with which it holds the requests.
move_gateway() {
  if must_move "$1" employee-gateway; then
    echo "Restarting employee-gateway on $1 with its new address"
    control "$1" restart employee-gateway
    wait_for_gateway "$1" /startupz
  fi
  update_marker "$1" employee-gateway
}

# Runs the Lua statement $2 on the node of the host $1. Also fails if config.yaml disables the console, or puts it elsewhere.
run_on_console() {
  on "$1" timeout 300 /usr/bin/tarantool - "$node_files/run/$(print_node_name "$1")/tarantool.control" "$2" <<'LUA'
local console = require('socket').tcp_connect('unix/', arg[1])
if console == nil then
    os.exit(1)
end
console:write(arg[2] .. ' return "done"\n')
local reply = console:read('\n...\n') or ''
os.exit(reply:find('\n- done\n', 1, true) and 0 or 1)
LUA
}

# Requests wait while the only node starts. After a snapshot, the node on the host $1 has no long log to replay.
# On nodes before version 0.9.0, only the sleep makes the snapshot safe: replicaset/log_order.lua.
shorten_start() {
  run_on_console "$1" 'require("fiber").sleep(0) box.snapshot()' || echo "The node on $1 has taken no snapshot, so its start can take longer"
}

move_node() {
  node_unit=$(list_units "$1" employee-node@)
  if must_move "$1" "$node_unit"; then
    echo "Giving $node_unit on $1 the new addresses"
    on "$1" sh "/opt/employees/$files/install.sh" "$node_unit"
    # `release` would connect to an address at which the node does not listen yet.
    run_on_console "$1" 'require("config"):reload()' || control "$1" restart "$node_unit"
  fi
  update_marker "$1" "$node_unit"
}

# Fails if the host $1 has a node that still runs in its former mode.
require_installed_address() {
  if must_move "$1" "$(list_units "$1" employee-node@)"; then
    fail 'setup has changed the addresses of the nodes: run deploy.sh install first'
  fi
}
