# Written by `employee-gateway setup`: the config.yaml of production without the settings of roles.records,
# which the cluster stores. So a change of the spaces restarts no node. Each run of setup overwrites this file.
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
  listen:
    - uri: '0.0.0.0:3301'
  advertise:
    client: '{{ instance_name }}.nodes:3301'
    peer:
      login: replicator
      uri: '{{ instance_name }}.nodes:3301'
replication:
  failover: election
wal:
  mode: fsync
roles: [roles.records, roles.failover]
groups:
  group001:
    replicasets:
      replicaset001:
        instances:
          instance-0: {}
          instance-1: {}
          instance-2: {}
roles_cfg:
  roles.records:
    only_for_nodes: true
