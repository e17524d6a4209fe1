# The replica set in Kubernetes: deploy/config.yaml with the pod names of nodes.yaml.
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
      privileges:
        # Early election: do peers see the leader's process down, and do they leave the candidacy to this node?
        - permissions: [execute]
          functions: [replicaset.is_leader_down, replicaset.yield_candidacy]
        # Leadership transfer, which replicaset.transfer_leadership starts.
        - permissions: [execute]
          functions: [replicaset.can_take_over, replicaset.start_election, replicaset.is_transferring]
    gateway:
      password: '{{ context.gateway_password }}'
      # The gateway has no other privileges. roles/records.lua defines the functions; each is one transaction.
      privileges:
        - permissions: [execute]
          functions:
            - replicaset.status
            - records.get
            - records.pages
            - records.count
            - records.write
            - records.diagnosis
            - replicaset.transfer_leadership

iproto:
  # A gateway sends the reads of many requests in one call, which can exceed the default of 16 kB.
  readahead: 131072
  # Every interface of the host: have the firewall admit only the other nodes and the gateways.
  listen:
    - uri: '0.0.0.0:3301'
  advertise:
    # The DNS name of a pod in the headless service of nodes.yaml.
    client: '{{ instance_name }}.nodes:3301'
    peer:
      login: replicator
      uri: '{{ instance_name }}.nodes:3301'
  # Requests in progress. Each write that waits for a quorum counts; at the limit, not even a returning follower can connect to
  # confirm them. So this must exceed the writes of all gateways, 256 each, and MAX_WAITING_REQUESTS.
  net_msg_max: 16384

replication:
  failover: election
  # Heartbeat interval. Followers elect after four without a heartbeat; a leader without a quorum steps down after two (strict).
  timeout: 0.25
  election_timeout: 1
  # A node that restarts while another is down neither votes nor serves for this long.
  # The first start of a replica set waits for all nodes without a limit: docs/operations.md.
  connect_timeout: 5
  # A year. A node stays a read-only orphan while its replication lag exceeds this, and the lag includes clock skew: with the
  # default of 10 s, a clock that is 10 s ahead keeps the node an orphan.
  sync_lag: 31536000
  # A leader without a majority stops writing before another node can be elected.
  election_fencing_mode: strict
  synchro_quorum: N / 2 + 1

compat:
  # Writes without a quorum wait. A rollback after a timeout could undo what the next leader confirms (error 216).
  replication_synchro_timeout: new

database:
  # Without MVCC, reads on the leader return rows that no quorum has confirmed.
  use_mvcc_engine: true

feedback:
  enabled: false

memtx:
  memory: 536870912

wal:
  # A write is on the disks of a majority before it is acknowledged. With `write`, a power failure of several hosts can lose it.
  mode: fsync

snapshot:
  by:
    # Logs are removed after a snapshot. By default there is one per hour, and an hour of logs can fill a disk.
    wal_size: 536870912

roles: [roles.records, roles.failover]
roles_cfg:
  roles.records:
    # Custom mutations behave as if they ran one at a time: docs/own-operations.md.
    isolation: serializable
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
          instance-0: {}
          instance-1: {}
          instance-2: {}
