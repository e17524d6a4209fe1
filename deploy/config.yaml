# The replica set on three hosts: host names, and passwords from the environment (ADMIN_PASSWORD, REPLICATOR_PASSWORD,
# GATEWAY_PASSWORD). Nodes and gateways can read the same file: a node ignores its spaces.
config:
  context:
    admin_password: { from: env, env: ADMIN_PASSWORD }
    replicator_password: { from: env, env: REPLICATOR_PASSWORD }
    gateway_password: { from: env, env: GATEWAY_PASSWORD }

credentials:
  users:
    admin:
      password: '{{ context.admin_password }}'
      roles: [super]
    replicator:
      password: '{{ context.replicator_password }}'
      roles: [replication]
    gateway:
      password: '{{ context.gateway_password }}'

iproto:
  # Every interface of the host: have the firewall admit only the other nodes and the gateways.
  listen:
    - uri: '0.0.0.0:3301'
  advertise:
    # Needs a DNS name for each node, as compose.yaml has; otherwise set `client` and `peer.uri` for each instance.
    client: '{{ instance_name }}:3301'
    peer:
      login: replicator
      uri: '{{ instance_name }}:3301'

replication:
  failover: election

wal:
  # A write is on the disks of a majority before it is acknowledged. With `write`, a power failure of several hosts can lose it.
  mode: fsync

roles: [roles.records, roles.failover]
roles_cfg:
  roles.records:
    # Each space has the same API in GraphQL: docs/spaces.md.
    spaces:
      employees:
        description: A member of the staff.
        fields:
          - { name: id, type: unsigned }
          - { name: name, type: string, index: true, collation: unicode_ci }
          - { name: position, type: string, index: true, collation: unicode_ci }
          - name: salary
            type: unsigned
            index: true
            permission: 'salaries:read'
            description: In whole units of currency.
        rows:
          - [1, John Doe, Manager, 5000]
          - [2, Jane Smith, Developer, 4000]

groups:
  group001:
    replicasets:
      replicaset001:
        instances:
          instance001: {}
          instance002: {}
          instance003: {}
