#!/bin/sh
# Installs and starts the given units on this host, such as employee-node@instance001. It restarts no running service.
# deploy.sh runs it as root, after it has put the project into /opt/employees and the secrets into /etc/employees.
set -eu
umask 022
project=/opt/employees
files=$project/deploy/systemd
application=/opt/tarantool/employees

fail() {
  echo "$*" >&2
  exit 1
}

create_tarantool_user() {
  id tarantool >/dev/null 2>&1 || useradd --system --user-group --no-create-home --shell /usr/sbin/nologin tarantool
}

install_project() {
  if [ -d /opt/employee-gateway ] && [ ! -L /opt/employee-gateway ]; then
    fail 'Move /opt/employee-gateway away: it becomes a link to the package of the project'
  fi
  if [ -f /etc/employees/config.yaml ] && [ ! -L /etc/employees/config.yaml ]; then
    fail 'Move /etc/employees/config.yaml away: it becomes a link to the file of the project'
  fi
  mkdir -p /etc/employees
  # The copy for `deploy.sh plan` can have files that the project has since excluded.
  rm -rf /opt/employees-plan
  # Unlike cp, rsync replaces the file atomically, so no service reads half of it.
  rsync --checksum --perms "$project/deploy/config.yaml" "$project/config.yaml"
  ln -sfT "$project/config.yaml" /etc/employees/config.yaml
  ln -sfT "$project/node_modules/employee-gateway" /opt/employee-gateway
  ln -sfT "$project/node_modules/.bin/employee-gateway" /usr/local/bin/employee-gateway
}

install_node() {
  mkdir -p "$application"
  install -d -o tarantool -g tarantool -m 700 "$application/var"
  # Restored files belong to root.
  if [ -O "$application/var/lib" ]; then chown -R tarantool: "$application/var/lib"; fi
  rsync --recursive --checksum --exclude /var /opt/employee-gateway/cluster/instances.enabled/employees/ "$application/"
  ln -sfT "$project/migrations" "$application/migrations"
}

install_proxy() {
  [ -x /usr/sbin/haproxy ] || fail 'Install HAProxy as /usr/sbin/haproxy'
  certificate=$(sed -n 's|^ *bind .* crt \(/[^ ]*\).*|\1|p' "$files/haproxy.cfg" | head -n 1)
  /usr/sbin/haproxy -c -f "$files/haproxy.cfg" >/dev/null ||
    fail "HAProxy refuses deploy/systemd/haproxy.cfg${certificate:+. On this host, $certificate must have the certificate chain and the private key}"
  if grep -Eq '^ *bind .* crt (/var)?/tmp/' "$files/haproxy.cfg"; then
    fail 'The proxy cannot see /tmp and /var/tmp: move the certificate, for example to /etc/ssl/private'
  fi
  if cmp -s "$files/haproxy.cfg" /etc/employees/haproxy.cfg; then return; fi
  cp "$files/haproxy.cfg" /etc/employees/haproxy.cfg
  # A reload keeps the open connections.
  if systemctl is-active --quiet employee-proxy; then control employee-proxy reload; fi
}

# Runs systemctl for the unit $1, and shows the log of that unit after a failure.
control() {
  name=$1
  shift
  if timeout 120 systemctl "$@" "$name"; then return; fi
  journalctl --unit "$name" --lines 20 --no-pager >&2 || true
  fail "systemctl $* $name has failed, or has taken 120 s"
}

sh "$files/require-versions.sh" "$@"
case $* in *employee-node@* | *employee-archive*) create_tarantool_user ;; esac
install_project
for unit in "$@"; do
  case $unit in
    employee-node@*)
      install_node
      unit=employee-node@
      ;;
    employee-proxy) install_proxy ;;
  esac
  cp "$files/$unit.service" /etc/systemd/system/
done
systemctl daemon-reload
systemctl enable --quiet "$@"
for unit in "$@"; do control "$unit" start; done
