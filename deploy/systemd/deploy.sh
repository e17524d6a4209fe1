#!/bin/sh
# Deploys the project to the hosts that `employee-gateway setup` has listed in the file `services`, over SSH.
set -euf
caller_folder=$PWD
cd "$(dirname "$0")/../.."

usage='Usage: deploy/systemd/deploy.sh <command>

  install [host...]  Copy the project to the hosts, and start the services that do not run
    --new-cluster    Let nodes that have lost all data begin again, empty
  plan [option...]   Show what a release would change
  release            Plan, copy the project to the hosts, and release it without a restart
  restart            Restart the nodes, the archive and the gateways, one at a time
  restore [[host:]folder] [option...]
                     Restore all nodes from the archive, or from that folder. Takes the options of employee-gateway restore
    --replace-data   Also if nodes have data. It is moved aside
  check              Check the nodes, and the settings of each gateway
  run <command...>   Run a command of employee-gateway on the host of a node
  run import [space] <path> [option...]
                     Import a file or folder of that host, or else of this machine

It logs in as root, or as SSH_USER, who needs sudo without a password.'

files=deploy/systemd
node_files=/opt/tarantool/employees/var
archives=/var/lib/employee-archive
staged_project=/opt/employees-plan
uploads=/var/lib/employee-imports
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

has_several_nodes() {
  [ "$(list_hosts employee-node@ | wc -l)" -gt 1 ]
}

print_node_name() {
  list_units "$1" employee-node@ | cut -d @ -f 2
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

# Runs systemctl on the host $1. The slowest unit needs 60 s to stop.
control() (
  host=$1
  shift
  on "$host" timeout 120 systemctl "$@" || fail "systemctl $* has failed on $host, or has taken 120 s: see journalctl there"
)

# Writes the standard input to the file $2 on the host $1. Only root can read the file. Git has no copy of a secret, so a different
# former content is kept.
put_secret() {
  on "$1" sh -ec '
    mkdir -p -m 755 "${1%/*}"
    umask 077
    cat >"$1.part"
    if [ -s "$1" ] && ! cmp -s "$1" "$1.part"; then cp "$1" "$1.previous"; fi
    mv "$1.part" "$1"
  ' sh "$2"
}

checksum_scripts() {
  cksum "$files/deploy.sh" "$files/node-data.sh" "$files/single-server.sh"
}

# Takes over the spaces of the project's config.yaml, and finds the files that no host may get.
prepare_project() {
  # setup would write a file without settings, which would replace the settings on the hosts.
  [ -s "$files/gateway.env" ] || fail "$files/gateway.env is missing or empty: copy it from /etc/employees on the host of a gateway"
  scripts=$(checksum_scripts)
  node_modules/.bin/employee-gateway setup --platform systemd --quiet
  # After an upgrade of the package, setup has replaced the running script.
  [ "$scripts" = "$(checksum_scripts)" ] || exec sh "$files/deploy.sh" "$command" "$@"
  if wants_loopback employee-gateway; then require_authentication; fi
  secret_rules=$(sh "$files/find-secrets.sh")
}

# Makes the folder $2 on the host $1 a copy of the project.
copy_project() {
  printf '%s\n' "$secret_rules" |
    rsync --recursive --links --copy-unsafe-links --perms --chmod=a+rX,go-w --checksum --compress \
      --delete-after --delay-updates --timeout=120 --filter='merge -' --filter="merge $files/rsync-filter" \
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
  echo "RECORDS_FOUNDING_PERMIT=$founding_permit"
  if [ -n "$(list_hosts employee-archive)" ]; then echo RECORDS_EXPECTS_ARCHIVE=true; fi
}

# Prints the addresses from which the proxies connect to the gateway on the host $1.
list_proxy_addresses() {
  if wants_loopback employee-gateway; then
    echo 127.0.0.1
    return
  fi
  for proxy in $(list_hosts employee-proxy); do
    on "$1" timeout 30 getent ahosts "$proxy" </dev/null ||
      echo "$1 cannot resolve $proxy: add the address of that proxy to TRUSTED_PROXIES in $files/gateway.env" >&2
  done | awk '$1 ~ /^127\./ { $1 = "127.0.0.1" } $1 !~ /%/ { print $1 }' | sort -u
}

# Prints the value of the variable $1 in gateway.env, without quotes and outer spaces.
print_gateway_setting() {
  echo $(sed -n "s/^ *$1 *=//p" "$files/gateway.env" | tail -n 1 | tr -d "\"'\r")
}

# Prints gateway.env for the host $1. The proxies are added to TRUSTED_PROXIES: the last line with a name counts.
print_gateway_settings() {
  cat "$files/gateway.env"
  given=$(print_gateway_setting TRUSTED_PROXIES | tr , ' ')
  printf '\nTRUSTED_PROXIES=%s\n' "$(echo $given $(list_proxy_addresses "$1") | tr ' ' ,)"
  if wants_loopback employee-gateway; then print_loopback_settings; fi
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

# True if the host $1 responds, and has no file $2 with content. If ssh itself fails, its status is 255.
lacks_file() {
  status=0
  on "$1" test -s "$2" </dev/null || status=$?
  [ "$status" -eq 1 ]
}

# Fails if a proxy on the given hosts could not start. install.sh would notice that only after other hosts have changed.
require_proxy_files() (
  # A file of the project reaches the host later.
  certificate=$(sed -n '\| crt /opt/employees/|d; s|^ *bind .* crt \(/[^ ]*\).*|\1|p' "$files/haproxy.cfg" | head -n 1)
  for host in "$@"; do
    has_unit "$host" employee-proxy || continue
    if [ -n "$certificate" ] && lacks_file "$host" "$certificate"; then
      fail "Nothing was changed: on $host, $certificate must have the certificate chain and the private key"
    fi
    if lacks_file "$host" /usr/sbin/haproxy; then fail "Nothing was changed: install HAProxy as /usr/sbin/haproxy on $host"; fi
  done
)

# Fails if one of the given hosts could not run this package. A host that has got the package would restart its services with it.
require_versions() (
  for host in "$@"; do
    status=0
    problem=$(on "$host" sh -s $(list_units "$host" employee-) <"$files/require-versions.sh" 2>&1) || status=$?
    # If ssh itself fails, its status is 255, and the next step reports that.
    [ "$status" -ne 1 ] || fail "Nothing was changed on any host. $host: $problem"
  done
)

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
    print_gateway_settings "$1" | put_secret "$1" /etc/employees/gateway.env
    put_gateway_passwords "$1"
    move_gateway "$1"
  fi
  if has_unit "$1" employee-node@; then move_node "$1"; fi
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

# Runs the command $2 of the package that is installed on the host $1.
run_installed() (
  host=$1
  name=$2
  shift 2
  on "$host" /usr/local/bin/employee-gateway "$name" --environment-file /etc/employees/operator.env "$@"
)

run_command() (
  host=$(find_operator_host)
  run_installed "$host" "$@"
)

# Runs the command import. A path that only this machine has is copied to the host for that time.
run_import() {
  space=''
  case ${2:--} in
    -*) ;;
    *) space=$1 && shift ;;
  esac
  path=${1:-}
  local_path=$(cd "$caller_folder" && realpath -- "$path" 2>/dev/null) || local_path=''
  host=$(find_operator_host)
  if [ ! -e "$local_path" ] || on "$host" test -e "$path" </dev/null; then
    if [ -e "$local_path" ]; then echo "Reading $path of $host, not that of this machine" >&2; fi
    run_command import ${space:+"$space"} "$@"
    return
  fi

  shift
  # Each path has a folder of its own, in which the files *.import keep the progress for a repeated command.
  upload=$uploads/$(printf %s "$local_path" | cksum | cut -d ' ' -f 1)
  on "$host" mkdir -p -m 700 "$uploads" "$upload" </dev/null
  rsync --recursive --copy-links --compress --delete --exclude='*.import' --timeout=120 \
    --rsh="ssh $ssh_options" --rsync-path="$sudo rsync" "$local_path" "$user@$host:$upload/"
  status=0
  run_command import ${space:+"$space"} "$upload/${local_path##*/}" "$@" || status=$?
  on "$host" find "$upload" -type f ! -name '*.import' -delete </dev/null
  return "$status"
}

# Copies the project into a separate folder on the host $1: a service that restarts meanwhile must not get the new files.
stage_project() {
  copy_project "$1" "$staged_project"
  on "$1" cp "$staged_project/deploy/config.yaml" "$staged_project/config.yaml"
  print_operator_settings "$staged_project" | put_secret "$1" /etc/employees/plan.env
}

# Runs the command $2 of the copy that stage_project has put on the host $1.
run_staged() (
  host=$1
  name=$2
  shift 2
  on "$host" "$staged_project/node_modules/.bin/employee-gateway" "$name" --environment-file /etc/employees/plan.env "$@"
)

plan() (
  host=$(find_operator_host)
  require_installed_address "$host"
  stage_project "$host"
  run_staged "$host" plan "$@"
)

# Prints the hosts of nodes that have another version of the package than the project.
list_hosts_to_upgrade() {
  for candidate in $(list_hosts employee-node@); do
    manifest=$(on "$candidate" cat /opt/employee-gateway/package.json </dev/null 2>/dev/null) || continue
    [ "$manifest" = "$(cat node_modules/employee-gateway/package.json)" ] || echo "$candidate"
  done
}

# Runs `upgrade` if one of the given hosts runs its node. Call this before any host gets the package, with which a crashed node restarts.
upgrade_running_nodes() (
  for host in "$@"; do
    on "$host" systemctl is-active --quiet "$(list_units "$host" employee-node@)" </dev/null || continue
    stage_project "$host"
    run_staged "$host" upgrade ||
      fail 'Nothing was installed. Correct that, or else stop all nodes: then install upgrades them when they have started'
    return
  done
)

# Without --timeout, the command waits for as long as a node loads or copies its data.
wait_for_nodes() {
  run_command wait
}

# HAProxy resolves the names of the gateways only when it starts or reloads. A reload keeps the open connections.
reload_proxies() {
  if wants_loopback employee-gateway; then return; fi
  for proxy in $(list_hosts employee-proxy); do control "$proxy" try-reload-or-restart employee-proxy; done
}

# Waits until the gateway on the host $1 passes the health check $2, by default /readyz.
wait_for_gateway() {
  address=$1
  if wants_loopback employee-gateway; then address=127.0.0.1; fi
  port=$(awk -v host="$1" '$1 == host && $2 == "employee-gateway" { print $3 }' "$files/services")
  on "$1" timeout 60 /usr/bin/node --input-type=module -e '
    const url = `http://${process.argv[1]}`;
    const isReady = () => fetch(url).then(({ ok }) => ok, () => false);
    while (!(await isReady())) await new Promise((resolve) => setTimeout(resolve, 250));
  ' "$address:$port${2:-/readyz}" || fail "The gateway on $1 is not ready after 60 s: see journalctl -u employee-gateway there"
}

check_gateway() {
  echo "Checking $1"
  on "$1" timeout --verbose 120 /usr/local/bin/employee-gateway check --environment-file /etc/employees/gateway.env
}

install() {
  named_hosts=''
  founders=new-nodes
  for word in "$@"; do
    if [ "$word" = --new-cluster ]; then
      founders=empty-nodes
    else
      has_unit "$word" employee- || fail "$word is not in $files/services: name it in employee-gateway setup"
      named_hosts="$named_hosts $word"
    fi
  done
  hosts=${named_hosts:-$(list_hosts employee-)}
  require_proxy_files $hosts
  require_versions $hosts
  hosts_to_upgrade=$(list_hosts_to_upgrade)
  upgrade_running_nodes $hosts_to_upgrade
  admit_nodes "$founders" $hosts
  for host in $hosts; do install_host "$host"; done
  # With only some hosts, the cluster can still be incomplete.
  if [ -n "$named_hosts" ]; then return; fi

  reload_proxies
  wait_for_nodes
  # For nodes that were stopped.
  if [ -n "$hosts_to_upgrade" ]; then run_command upgrade; fi
  for host in $(list_hosts employee-gateway); do
    check_gateway "$host"
    wait_for_gateway "$host"
  done
}

# Takes the options of release, and passes only each --confirm-type on to plan.
plan_release() (
  previous=
  for option; do
    shift
    case $previous,$option in
      --confirm-type,* | *,--confirm-type*) set -- "$@" "$option" ;;
    esac
    previous=$option
  done
  plan "$@"
)

# Only the gateways need the files. The other hosts get them if they respond, for the options of the nodes and for later commands.
list_hosts_to_release() {
  for candidate in $(list_hosts employee-); do
    if has_unit "$candidate" employee-gateway || on "$candidate" true </dev/null; then
      echo "$candidate"
    else
      echo "$candidate does not respond, and keeps its files. When it is back, run deploy.sh install $candidate" >&2
    fi
  done
}

release() {
  operator_host=''
  require_proxy_files $(list_hosts employee-proxy)
  require_versions $(list_hosts employee-)
  plan_release "$@"
  hosts=$(list_hosts_to_release)
  admit_nodes new-nodes $hosts
  for host in $hosts; do
    install_host "$host"
    # Not find_operator_host: a host that is back by now would release its former file.
    if has_unit "$host" employee-node@; then operator_host=${operator_host:-$host}; fi
  done
  run_installed "${operator_host:?No host of a node responds to ssh}" release "$@"
}

restart() {
  if has_several_nodes; then
    echo 'Waiting for the nodes, at most 30 s'
    run_command wait --timeout 30 ||
      fail 'Nothing was restarted: that needs all nodes. To apply a changed config.yaml, such as more memtx.memory, run deploy.sh release'
  fi
  reload_proxies
  for host in $(list_hosts employee-node@); do
    unit=$(list_units "$host" employee-node@)
    echo "Restarting $unit on $host"
    if has_several_nodes; then run_command transfer --from "${unit#*@}"; else shorten_start "$host"; fi
    control "$host" restart "$unit"
    wait_for_nodes
  done
  for host in $(list_hosts employee-archive); do
    echo "Restarting employee-archive on $host"
    control "$host" restart employee-archive
  done
  for host in $(list_hosts employee-gateway); do
    echo "Restarting employee-gateway on $host"
    control "$host" restart employee-gateway
    wait_for_gateway "$host"
    # The proxies check the gateway every 500 ms, and must use it again before the next gateway stops.
    sleep 1
  done
}

check() {
  for host in $(list_hosts employee-gateway); do check_gateway "$host"; done
}

. "./$files/node-data.sh"
. "./$files/single-server.sh"

command=${1:-}
if [ $# -gt 0 ]; then shift; fi
case $command in
  install | plan | release | restore)
    prepare_project "$@"
    "$command" "$@"
    ;;
  restart | check)
    [ $# -eq 0 ] || fail "$command takes no arguments"
    "$command"
    ;;
  run)
    [ $# -gt 0 ] || fail 'Name a command, such as: run topology'
    if [ "$1" = import ]; then
      shift
      run_import "$@"
    else
      run_command "$@"
    fi
    ;;
  *)
    echo "$usage" >&2
    exit 2
    ;;
esac
