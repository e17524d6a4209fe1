# The part of deploy.sh that decides with which data the nodes start. It deletes no data, and only moves folders aside.
#
# Empty nodes found a replica set only if each has a permit, a file that the node then removes. A node gets its permit at its first
# installation. The list of installed nodes is in the project, and so on every host: any one copy is enough to remember a cluster.

founding_permit=$node_files/new-cluster
installed_nodes=$files/installed-nodes

has_own_directories() {
  grep -q ' own-directories$' "$files/services"
}

# Prints what the node on the host $1 has: data, permit, nothing, or unknown.
inspect_node() {
  if has_own_directories; then
    echo unknown
    return
  fi
  on "$1" sh -c '
    if ls "$1"/lib/*/*.snap >/dev/null 2>&1; then echo data; elif [ -e "$2" ]; then echo permit; else echo nothing; fi
  ' sh "$node_files" "$founding_permit" </dev/null || echo unknown
}

# Prints the nodes that the project or a reachable host remembers. A host of version 0.6 has only the list of services.
list_installed_nodes() {
  {
    if [ -e "$installed_nodes" ]; then cat "$installed_nodes"; fi
    for host in $(list_hosts employee-); do
      on "$host" sh -c 'cd "$1" && { cat installed-nodes || sed -n "s/.* employee-node@\([^ ]*\).*/\1/p" services; }' \
        sh "/opt/employees/$files" </dev/null 2>/dev/null || true
    done
  } | sort -u
}

remember_nodes() {
  touch "$installed_nodes"
  for name in "$@"; do
    grep -qxF "$name" "$installed_nodes" || echo "$name" >>"$installed_nodes"
  done
}

permit_founding() {
  on "$1" sh -ec 'umask 022; mkdir -p "${1%/*}"; touch "$1"' sh "$founding_permit"
}

# Renames the folder $2 on the host $1, unless it has no files. The new name is unique, whatever the clock says.
move_aside() {
  on "$1" sh -ec '
    if [ ! -e "$2" ]; then exit; fi
    if [ -z "$(find "$2" ! -type d | head -n 1)" ]; then exec find "$2" -type d -delete; fi
    former=$(mktemp -d "$2-until-$(date -u +%Y%m%dT%H%M%SZ)-XXX")
    mv -T "$2" "$former"
    echo "Moved $2 to $1:$former"
  ' sh "$1" "$2"
}

# Stops the unit $2 on the host $1. A new host lacks the unit.
stop_unit() {
  state=$(control "$1" show --property LoadState --value "$2")
  [ "$state" = not-found ] || control "$1" stop "$2"
}

# An archive belongs to one cluster, so a new or restored cluster needs an empty folder.
close_archive() {
  for archive_host in $(list_hosts employee-archive); do
    stop_unit "$archive_host" employee-archive
    move_aside "$archive_host" "$archives/current"
  done
}

# Gives permits to the nodes on the given hosts. $1 says to which: new-nodes, or all empty-nodes.
admit_nodes() (
  founders=$1
  shift
  known_nodes=$(list_installed_nodes)
  remember_nodes $known_nodes
  states=$(for host in $(list_hosts employee-node@); do inspect_node "$host"; done | sort -u)
  if [ -n "$known_nodes" ] && [ "$states" = nothing ]; then
    [ "$founders" = empty-nodes ] || fail 'Nothing was installed: this cluster was installed before, but no node has data.
  - If a disk is not mounted, mount it.
  - To bring the data back: deploy.sh restore
  - To begin again with an empty cluster: deploy.sh install --new-cluster'
    close_archive
  fi

  for host in "$@"; do
    node=$(print_node_name "$host")
    [ -n "$node" ] || continue
    state=$(inspect_node "$host")
    if [ "$founders" = empty-nodes ] || ! grep -qxF "$node" "$installed_nodes"; then
      [ "$state" = data ] || permit_founding "$host"
    elif [ "$state" = nothing ]; then
      echo "$node has no data, and waits to copy it from a leader. If its whole replica set is lost: deploy.sh restore"
    fi
    remember_nodes "$node"
  done
)

# Sets source_host and source_folder from $1: [host:]folder, or nothing for the archive.
choose_source() {
  case $1 in
    '') source_host=$(list_hosts employee-archive) source_folder=$archives/current ;;
    /*) source_host=$(find_operator_host) source_folder=$1 ;;
    *:*) source_host=${1%%:*} source_folder=${1#*:} ;;
    *) source_host=$(find_operator_host) source_folder=$1 ;;
  esac
  has_unit "$source_host" employee-node@ || has_unit "$source_host" employee-archive ||
    fail 'Put a backup or an archive on the host of a node or of the archive, and run: deploy.sh restore host:folder'
  on "$source_host" test -e "$source_folder" ||
    fail "Cannot find $source_folder on $source_host. Name a backup or a copy of the archive: deploy.sh restore host:folder"
}

list_checksums() {
  on "$1" sh -ec 'cd "$1"; find . -type f -exec cksum {} + | LC_ALL=C sort' sh "$2"
}

# Copies the restored files of the node on the host $1 from the source, into a folder beside its data.
deliver_data() {
  node=$(print_node_name "$1")
  echo "Copying the data of $node to $1"
  on "$source_host" tar -c -f - -C "$restored" "$node" </dev/null |
    on "$1" sh -ec 'umask 022; rm -rf "$1"; mkdir -p -m 700 "$1"; tar -x -m -f - -C "$1"; sync -f "$1"' sh "$incoming"
  sent=$(list_checksums "$source_host" "$restored/$node")
  received=$(list_checksums "$1" "$incoming/$node")
  [ "$sent" = "$received" ] || fail "Nothing was restored: the copy on $1 is incomplete. Repeat the command"
}

# All former data is gone before any restored data is in place, so an interruption leaves no mixture of two clusters.
switch_data() {
  for host in $node_hosts; do stop_unit "$host" "$(list_units "$host" employee-node@)"; done
  for host in $node_hosts; do
    on "$host" rm -f "$founding_permit"
    move_aside "$host" "$node_files/lib"
  done
  for host in $node_hosts; do
    on "$host" mv -T "$incoming" "$node_files/lib"
    # A shard that the backup lacks begins empty.
    if [ "$(inspect_node "$host")" = nothing ]; then permit_founding "$host"; fi
    remember_nodes "$(print_node_name "$host")"
  done
}

restore() {
  if has_own_directories; then fail 'config.yaml names other directories for the data: restore each node as docs/backup.md describes'; fi
  require_proxy_files $(list_hosts employee-proxy)
  require_versions $(list_hosts employee-)
  replaces_data=false
  for word in "$@"; do
    shift
    if [ "$word" = --replace-data ]; then replaces_data=true; else set -- "$@" "$word"; fi
  done
  case ${1:--} in
    -*) choose_source '' ;;
    *)
      choose_source "$1"
      shift
      ;;
  esac

  node_hosts=$(list_hosts employee-node@)
  for host in $node_hosts; do
    case $(inspect_node "$host") in
      unknown) fail "Nothing was restored: $host does not respond. If it is lost, name another host in employee-gateway setup" ;;
      data) $replaces_data || fail "Nothing was restored: $host has data, which can be newer. To move it aside, give --replace-data" ;;
    esac
  done

  # No service is touched until every host has its restored files.
  restored=/var/lib/employee-restore
  incoming=$node_files/lib-incoming
  stage_project "$source_host"
  on "$source_host" sh -ec 'rm -rf "$1"; mkdir -m 700 "$1"; printf "DATA_DIR=%s\n" "$1" >>/etc/employees/plan.env' sh "$restored"
  run_staged "$source_host" restore "$source_folder" "$@"
  for host in $node_hosts; do deliver_data "$host"; done
  on "$source_host" rm -rf "$restored"

  switch_data
  close_archive
  echo 'Every node has its data. If a later step fails, go on with deploy.sh install'
  for host in $(list_hosts employee-); do install_host "$host"; done
  wait_for_nodes
  for host in $(list_hosts employee-gateway); do wait_for_gateway "$host"; done
  echo 'The restored cluster serves. Next: deploy.sh check, and deploy.sh run tasks resume'
}
