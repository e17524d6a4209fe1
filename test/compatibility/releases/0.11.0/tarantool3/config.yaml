roles:
  - roles.records
  - roles.failover
roles_cfg:
  roles.records:
    spaces:
      employees:
        description: A member of the staff.
        fields:
          - name: id
            type: unsigned
          - name: name
            type: string
            index: true
            collation: unicode_ci
          - name: position
            type: string
            index: true
            collation: unicode_ci
          - name: salary
            type: unsigned
            index: true
            permission: salaries:read
            description: In whole units of currency.
        rows:
          - - 1
            - John Doe
            - Manager
            - 5000
          - - 2
            - Jane Smith
            - Developer
            - 4000
      samples:
        singular: sample
        description: All types.
        fields:
          - name: id
            type: unsigned
            description: The id.
          - name: text
            type: string
            default: none
            min: 0
            max: 5000
          - name: small
            type: unsigned
            default: 7
            index: true
          - name: large
            type: unsigned
            is_nullable: true
            index: true
            max: 18446744073709551615
          - name: whole
            type: integer
            is_nullable: true
            min: -10
            max: 10
          - name: any_number
            type: number
            is_nullable: true
            index: true
            permission: numbers:read
          - name: precise
            type: double
            is_nullable: true
          - name: flag
            type: boolean
            is_nullable: true
            index: true
          - name: key
            type: uuid
            is_nullable: true
            unique: true
          - name: amount
            type: decimal
            is_nullable: true
            index: true
          - name: employee_id
            type: unsigned
            is_nullable: true
            references: employees
          - name: title
            type: string
            is_nullable: true
            index: true
            collation: unicode_ci
          - name: state
            type: string
            values:
              - OPEN
              - DONE
            default: OPEN
            index: true
          - name: details
            type: map
            is_nullable: true
          - name: image
            type: varbinary
            is_nullable: true
          - name: moment
            type: datetime
            is_nullable: true
            index: true
        rows:
          - - 1
            - First
    changes:
      ttl: 3153600000
credentials:
  users:
    admin:
      password: admin
      roles:
        - super
    replicator:
      password: topsecret
      roles:
        - replication
    gateway:
      password: gateway
iproto:
  advertise:
    peer:
      login: replicator
replication:
  failover: election
groups:
  group001:
    replicasets:
      replicaset001:
        instances:
          instance001:
            iproto:
              listen:
                - uri: 127.0.0.1:23991
wal:
  mode: write
