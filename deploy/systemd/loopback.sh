# The part of deploy.sh for a single server, whose node and gateway listen on loopback until another host needs them.
#
# The file `services` says where a unit should listen. A marker on the host says that the running unit listens on loopback. The marker
# changes last, so a repeated command completes an interrupted change.

# True if the unit whose name begins with $1 should listen on loopback.
wants_loopback() {
  grep -Eq "^[^# ]+ $1.* loopback( |\$)" "$files/services"
}

# True if the unit $2 runs on the host $1, and does not listen where it should.
must_move() {
  listens=$(on "$1" sh -c '
    if ! systemctl is-active --quiet "$1"; then echo nowhere; elif [ -e "/etc/employees/$1.loopback" ]; then echo loopback; else echo network; fi
  ' sh "$2" </dev/null) || fail "$1 does not respond to ssh"
  if wants_loopback "$2"; then [ "$listens" = network ]; else [ "$listens" = loopback ]; fi
}

# Records where the unit $2 listens on the host $1.
update_marker() {
  marker=/etc/employees/$2.loopback
  if wants_loopback "$2"; then on "$1" touch "$marker"; else on "$1" rm -f "$marker"; fi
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

# Makes the node on the host $1 read config.yaml. `release` cannot: it would connect to the address at which the node does not listen yet.
reload_node() {
  on "$1" timeout 60 /usr/bin/tarantool - "$node_files/run/$(print_node_name "$1")/tarantool.control" <<'LUA'
local console = require('socket').tcp_connect('unix/', arg[1])
if console == nil then
    os.exit(1)
end
console:write('require("config"):reload() return "reloaded"\n')
local reply = console:read('\n...\n') or ''
os.exit(reply:find('\n- reloaded\n', 1, true) and 0 or 1)
LUA
}

move_node() {
  node_unit=$(list_units "$1" employee-node@)
  if must_move "$1" "$node_unit"; then
    echo "Giving $node_unit on $1 its new address"
    on "$1" sh "/opt/employees/$files/install.sh" "$node_unit"
    # config.yaml can disable the console, or put it elsewhere.
    reload_node "$1" || control "$1" restart "$node_unit"
  fi
  update_marker "$1" "$node_unit"
}

# Fails if the host $1 has a node that the project's addresses do not reach yet.
require_installed_address() {
  if must_move "$1" "$(list_units "$1" employee-node@)"; then
    fail 'setup has changed the address of the node: run deploy.sh install first'
  fi
}
