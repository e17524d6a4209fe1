# yaml-language-server: $schema=node_modules/employee-gateway/config.schema.json
roles: [roles.records, roles.failover]
roles_cfg:
  roles.records:
    access:
      visitors: []
      users: ['*:read', 'profiles:write']
      roles:
        hr: ['*:write', 'staff:manage']
    spaces:
      offices:
        read: true
        write: { permission: 'staff:manage' }
        label: [city]
        fields:
          - { name: id, type: unsigned }
          - { name: city, type: string, unique: true }
        rows: [[1, Oslo], [2, Rome]]

      departments:
        read: true
        write: { permission: 'staff:manage' }
        fields:
          - { name: id, type: unsigned }
          - { name: title, type: string, unique: true, collation: unicode_ci }
          - { name: office_id, type: unsigned, references: offices }
          - { name: parent_id, type: unsigned, is_nullable: true, references: departments, tree: true }
        derived:
          headcount: { count: employees, filter: { status: { eq: ACTIVE } } }
        rows: [[1, Board, 1, null], [2, Sales, 2, 1], [3, Engineering, 1, 1]]

      employees:
        rules:
          by_hr: { permission: 'staff:manage' }
          by_hr_or_self: { or: [by_hr, { login: { claim: sub } }] }
          pay_visible:
            { or: [by_hr_or_self, { ancestors: { login: { claim: sub }, status: { eq: ACTIVE } } }] }
        read: true
        # A user who could change `login` or `manager_id` could gain access to salaries.
        write: by_hr
        remove: false # set the status LEFT, so that no other employee gets the login or the id
        search: [name, position]
        fields:
          - { name: id, type: unsigned }
          - { name: login, type: string, unique: true }
          - { name: name, type: string, index: true, collation: unicode_ci }
          - { name: position, type: string, collation: unicode_ci }
          - { name: department_id, type: unsigned, references: departments }
          - name: manager_id
            type: unsigned
            is_nullable: true
            references: employees
            inverse: reports
            tree: true
          - name: salary
            type: decimal
            scale: 2
            min: 0
            description: For one month.
            write: by_hr
            read: pay_visible
          - { name: status, type: string, values: [ACTIVE, LEFT], default: ACTIVE }
          - { name: custom, type: map, is_nullable: true, description: Every user can read these values. }
        derived:
          department_title: { from: department.title }
          city: { from: department.office.city }
          shirt_size: { from: custom.shirt, type: string }
          report_count: { count: reports, filter: { status: { eq: ACTIVE } } }
          allowance_total: { sum: allowances.amount }
          gross_pay: { add: [salary, allowance_total] }
        rows:
          - [1, ann, Ann Berg, Director, 1, null, '9000', ACTIVE]
          - [2, bob, Bob Conti, Manager, 2, 1, '6000', ACTIVE]
          - [3, eve, Eve Dahl, Manager, 3, 1, '7000', ACTIVE]
          - [4, ida, Ida Fabbri, Team lead, 2, 2, '5000', ACTIVE]
          - [5, max, Max Greco, Seller, 2, 4, '4000', ACTIVE]

      profiles:
        read: { employee: by_hr_or_self }
        write: { employee: by_hr_or_self }
        fields:
          - { name: id, type: unsigned }
          - name: employee_id
            type: unsigned
            references: employees
            unique: true
            immutable: true
            inverse_row: profile
          - { name: phone, type: string, is_nullable: true }
          - { name: born_on, type: date, is_nullable: true }

      allowances:
        read: { employee: pay_visible }
        write: { employee: by_hr }
        fields:
          - { name: id, type: unsigned }
          - &employee { name: employee_id, type: unsigned, references: employees, immutable: true }
          - { name: title, type: string }
          - { name: amount, type: decimal, scale: 2, min: 0 }
        rows: [[1, 5, Travel, '150.50']]

      payslips:
        read: { employee: by_hr_or_self }
        write: false # see payroll
        key: [employee_id, month]
        fields:
          - { name: employee_id, type: unsigned, references: employees }
          - { name: month, type: string, index: true, pattern: '^\d{4}-(0[1-9]|1[0-2])$' }
          - { name: gross, type: decimal, scale: 2 }

      audits:
        read: { employee: by_hr }
        write: false # see auditEmployee
        fields:
          - { name: id, type: unsigned }
          - *employee
          - { name: changed_at, type: datetime }
          - { name: author, type: string, is_nullable: true }
          - { name: operation, type: string, is_nullable: true }
          - { name: old_values, type: map, is_nullable: true }
          - { name: new_values, type: map }

# The rest is as `employee-gateway init` writes it, but with fixed ports and passwords, and without its comments.
# These passwords are for one machine.
credentials:
  users:
    admin: { password: 'admin', roles: [super] }
    replicator: { password: 'topsecret', roles: [replication] }
    gateway: { password: 'gateway' }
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
          instance001: { iproto: { listen: [{ uri: '127.0.0.1:3301' }] } }
          instance002: { iproto: { listen: [{ uri: '127.0.0.1:3302' }] } }
          instance003: { iproto: { listen: [{ uri: '127.0.0.1:3303' }] } }
