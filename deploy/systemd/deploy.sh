#!/bin/sh
# Deploys the project to the hosts that `employee-gateway setup` has listed in the file `services`, over SSH.
set -euf
cd "$(dirname "$0")/../.."

usage='Usage: deploy/systemd/deploy.sh <command>

  install [host...]  Copy the project to the hosts, and start the services that do not run
  plan [option...]   Show what a release would change
  release            Plan, copy the project to the hosts, and release it without a restart
  restart            Restart the nodes, the archive and the gateways, one at a time
  check              Check the nodes, and the settings of each gateway
  run <command...>   Run a command of employee-gateway on the host of a node

It logs in as root, or as SSH_USER, who needs sudo without a password.'

files=deploy/systemd
user=${SSH_USER:-root}
sudo='sudo -n'
if [ "$user" = root ]; then sudo=''; fi
# A host that stops responding ends the command after 30 s.
ssh_options='-o ConnectTimeout=10 -o ServerAliveInterval=10 -o ServerAliveCountMax=3'

fail() {
  echo "$*" >&2
  exit 1
}

# Prints each host that has a unit whose name begins with $1.
list_hosts() {
  awk -v unit="$1" '/^[^#]/ && index($2, unit) == 1 && !seen[$1]++ { print $1 }' "$files/services"
}

# Prints each unit of the host $1 whose name begins with $2.
list_units() {
  awk -v host="$1" -v unit="$2" '$1 == host && index($2, unit) == 1 { print $2 }' "$files/services"
}

has_unit() {
  [ -n "$(list_units "$1" "$2")" ]
}

# Runs a program as root on the host $1. ssh passes the words to a shell, so each word is quoted.
on() (
  host=$1
  shift
  line=$sudo
  for word in "$@"; do
    line="$line '$(printf '%s\n' "$word" | sed "s/'/'\\\\''/g")'"
  done
  ssh $ssh_options -l "$user" -- "$host" "$line"
)

# Writes the standard input to the file $2 on the host $1. Only root can read the file.
put_secret() {
  on "$1" sh -ec 'mkdir -p -m 755 "${1%/*}"; umask 077; cat >"$1.part"; mv "$1.part" "$1"' sh "$2"
}

# Makes the folder $2 on the host $1 a copy of the project.
copy_project() {
  rsync --recursive --links --copy-unsafe-links --perms --chmod=a+rX,go-w --checksum --compress \
    --delete-after --delay-updates --timeout=120 --filter="merge $files/rsync-filter" \
    --rsh="ssh $ssh_options" --rsync-path="$sudo rsync" ./ "$user@$1:$2/"
}

print_password() {
  sed -n "s/^$1=//p" "$files/passwords.env" | tail -n 1
}

print_node_settings() {
  cat "$files/passwords.env"
  # The Lua modules and the rocks of the project, as under `employee-gateway start`.
  printf '\nLUA_PATH='
  for folder in /opt/employees /opt/employees/.rocks/share/tarantool; do
    printf '%s/?.lua;%s/?/init.lua;' "$folder" "$folder"
  done
  echo ';'
}

# Prints the settings of commands for the project in the folder $1. Custom operations can need the variables of the gateways.
print_operator_settings() {
  cat "$files/gateway.env"
  echo
  cat "$files/passwords.env"
  echo
  # While the password of the gateways changes, `wait` and `transfer` need both passwords, too.
  echo TARANTOOL_PASSWORD_FILE=/etc/employees/gateway.password
  echo TARANTOOL_NEXT_PASSWORD_FILE=/etc/employees/gateway.next-password
  echo "CLUSTER_CONFIG=$1/config.yaml"
}

put_gateway_passwords() {
  print_password GATEWAY_PASSWORD | put_secret "$1" /etc/employees/gateway.password
  print_password GATEWAY_NEXT_PASSWORD | put_secret "$1" /etc/employees/gateway.next-password
}

install_host() {
  echo "Installing $1"
  copy_project "$1" /opt/employees
  if has_unit "$1" employee-node@; then
    print_node_settings | put_secret "$1" /etc/employees/node.env
  fi
  if has_unit "$1" employee-node@ || has_unit "$1" employee-archive; then
    print_operator_settings /opt/employees | put_secret "$1" /etc/employees/operator.env
    put_gateway_passwords "$1"
  fi
  # The host of a gateway gets no other password than that of the gateway.
  if has_unit "$1" employee-gateway; then
    put_secret "$1" /etc/employees/gateway.env <"$files/gateway.env"
    put_gateway_passwords "$1"
  fi
  on "$1" sh "/opt/employees/$files/install.sh" $(list_units "$1" employee-)
}

# Prints the first host of a node that responds.
find_operator_host() {
  for candidate in $(list_hosts employee-node@); do
    if on "$candidate" true </dev/null; then
      echo "$candidate"
      return
    fi
  done
  fail 'No host of a node responds to ssh'
}

run_command() (
  host=$(find_operator_host)
  name=$1
  shift
  on "$host" /usr/local/bin/employee-gateway "$name" --environment-file /etc/employees/operator.env "$@"
)

# Plans with a copy of the project in a separate folder: a node that restarts meanwhile must not read the new config.yaml.
plan() (
  host=$(find_operator_host)
  copy=/opt/employees-plan
  copy_project "$host" "$copy"
  on "$host" cp "$copy/deploy/config.yaml" "$copy/config.yaml"
  print_operator_settings "$copy" | put_secret "$host" /etc/employees/plan.env
  on "$host" "$copy/node_modules/.bin/employee-gateway" plan --environment-file /etc/employees/plan.env "$@"
)

wait_for_gateway() {
  port=$(awk -v host="$1" '$1 == host && $2 == "employee-gateway" { print $3 }' "$files/services")
  on "$1" timeout 60 /usr/bin/node --input-type=module -e '
    const url = `http://${process.argv[1]}/readyz`;
    const isReady = () => fetch(url).then(({ ok }) => ok, () => false);
    while (!(await isReady())) await new Promise((resolve) => setTimeout(resolve, 250));
  ' "$1:$port" || fail "The gateway on $1 is not ready after 60 s: see journalctl -u employee-gateway there"
}

check_gateway() {
  echo "Checking $1"
  on "$1" /usr/local/bin/employee-gateway check --environment-file /etc/employees/gateway.env
}

install() {
  for host in "$@"; do
    has_unit "$host" employee- || fail "$host is not in $files/services: name it in employee-gateway setup"
  done
  for host in ${*:-$(list_hosts employee-)}; do install_host "$host"; done
  # With only some hosts, the cluster can still be incomplete.
  if [ $# -gt 0 ]; then return; fi

  run_command wait
  for host in $(list_hosts employee-gateway); do
    check_gateway "$host"
    wait_for_gateway "$host"
  done
}

release() {
  plan
  for host in $(list_hosts employee-); do install_host "$host"; done
  run_command release "$@"
}

restart() {
  run_command wait
  for host in $(list_hosts employee-node@); do
    unit=$(list_units "$host" employee-node@)
    echo "Restarting $unit on $host"
    run_command transfer --from "${unit#*@}"
    on "$host" systemctl restart "$unit"
    run_command wait
  done
  for host in $(list_hosts employee-archive); do
    echo "Restarting employee-archive on $host"
    on "$host" systemctl restart employee-archive
  done
  for host in $(list_hosts employee-gateway); do
    echo "Restarting employee-gateway on $host"
    on "$host" systemctl restart employee-gateway
    wait_for_gateway "$host"
    # The proxies check the gateway every 500 ms, and must use it again before the next gateway stops.
    sleep 1
  done
}

check() {
  for host in $(list_hosts employee-gateway); do check_gateway "$host"; done
}

command=${1:-}
if [ $# -gt 0 ]; then shift; fi
case $command in
  install | plan | release)
    # Takes over the spaces of the project's config.yaml.
    node_modules/.bin/employee-gateway setup --platform systemd --quiet
    "$command" "$@"
    ;;
  restart | check)
    [ $# -eq 0 ] || fail "$command takes no arguments"
    "$command"
    ;;
  run)
    [ $# -gt 0 ] || fail 'Name a command, such as: run topology'
    run_command "$@"
    ;;
  *)
    echo "$usage" >&2
    exit 2
    ;;
esac
