# yaml-language-server: $schema=node_modules/employee-gateway/config.schema.json
roles: [roles.records, roles.failover]
roles_cfg:
  roles.records:
    # Every signed-in user can use every space. The rules below decide which rows.
    access:
      visitors: []
      users: ['*:read', '*:write', 'organizations:found']
      roles:
        accountant: ['payments:all']
    spaces:
      # These two rules say who belongs to an organization, and who manages it. The other spaces inherit them.
      # So do not let invitees read an organization: they would read all that it has.
      organizations:
        read: { memberships: { user: { claim: sub } }, is_closed: { eq: false } }
        write: { memberships: { user: { claim: sub }, role: { eq: ADMIN } } }
        add: false # see foundOrganization
        remove: false # see closeOrganization
        fields:
          - { name: id, type: unsigned }
          - { name: slug, type: string, unique: true, max: 40, pattern: '^[a-z0-9]+(-[a-z0-9]+)*$' }
          - { name: name, type: string }
          # True while a task removes the organization. The `read` rule then hides it, with all that it has.
          - { name: is_closed, type: boolean, default: false, write: false }

      memberships:
        read: { organization: readable }
        add: false # see acceptInvitation
        # Admins change only the memberships of others, so an organization always keeps an admin.
        rules:
          by_another_admin: { organization: writable, not: { user: { claim: sub } } }
        update: by_another_admin
        remove: { or: [by_another_admin, { user: { claim: sub }, role: { ne: ADMIN } }] }
        unique: [[organization_id, user]]
        fields:
          - { name: id, type: unsigned }
          # The YAML anchor lets the other spaces repeat this field as `*organization`.
          - &organization
            name: organization_id
            type: unsigned
            references: organizations
            on_remove: cascade
            immutable: true
          - { name: user, type: string, index: true, immutable: true }
          - &role { name: role, type: string, values: [ADMIN, MEMBER, VIEWER], default: MEMBER }
          # The address for reminders. It is null if the user had no verified address.
          - { name: email, type: string, is_nullable: true, write: false }

      invitations:
        read:
          or:
            - { organization: writable }
            - { email: { claim: email }, email_verified: { claim: email_verified } }
        add: { organization: writable }
        update: { organization: writable }
        # The invitee can decline.
        remove: true
        unique: [[organization_id, email]]
        fields:
          - { name: id, type: unsigned }
          - *organization
          - { name: email, type: string, index: true, lowercase: true, pattern: '^[^@\s]+@[^@\s]+$' }
          - *role
          # Always true. A rule compares a claim only with a field, so the `read` rule needs this one.
          - { name: email_verified, type: boolean, default: true, write: false }

      rooms:
        read: { organization: readable }
        write: { organization: writable }
        unique: [[organization_id, name]]
        fields:
          - { name: id, type: unsigned }
          - *organization
          - { name: name, type: string }
          - { name: price_cents, type: unsigned, default: 0 }

      labels:
        read: { organization: readable }
        write: { organization: writable }
        unique: [[organization_id, name]]
        fields:
          - { name: id, type: unsigned }
          - *organization
          - { name: name, type: string, max: 40 }

      bookings:
        read: { organization: readable }
        write: { or: [{ booked_by: { claim: sub } }, { organization: writable }] }
        add: false # see book
        remove: { status: { eq: CANCELED } }
        expires: hold_until
        checks:
          # Only a payment clears `hold_until`. So a client cannot confirm without paying, and a confirmed booking never expires.
          paid_before_confirmed: { or: [{ status: { ne: CONFIRMED } }, { hold_until: { is_null: true } }] }
        unique:
          - { fields: [room_id], without_overlaps: [starts_at, ends_at], where: { status: { ne: CANCELED } } }
        fields:
          - { name: id, type: unsigned }
          - *organization
          - { name: booked_by, type: string, immutable: true }
          - { name: title, type: string }
          # Another room can have another price.
          - { name: room_id, type: unsigned, references: rooms, same: [organization_id], immutable: true }
          - { name: starts_at, type: datetime }
          - { name: ends_at, type: datetime }
          - name: status
            type: string
            values: [TENTATIVE, CONFIRMED, CANCELED]
            default: TENTATIVE
            transitions: { TENTATIVE: [CONFIRMED, CANCELED], CONFIRMED: [CANCELED] }
          - { name: price_cents, type: unsigned, default: 0, write: false }
          - { name: hold_until, type: datetime, is_nullable: true, write: false }

      # A payment outlasts its booking, so that its reference still identifies a repeated event.
      payments:
        read: { or: [{ booking: writable }, { permission: 'payments:all' }] }
        write: false # see receivePayment
        fields:
          - { name: id, type: unsigned }
          - { name: reference, type: string, unique: true }
          - { name: booking_id, type: unsigned, is_nullable: true, references: bookings, on_remove: set_null }
          - { name: cents, type: unsigned }
          - { name: is_refund_due, type: boolean, default: false, index: true }

      booking_labels:
        read: { booking: readable }
        write: { booking: writable }
        unique: [[booking_id, label_id]]
        fields:
          - { name: id, type: unsigned }
          - *organization
          - name: booking_id
            type: unsigned
            references: bookings
            on_remove: cascade
            same: [organization_id]
          - name: label_id
            type: unsigned
            references: labels
            on_remove: cascade
            same: [organization_id]

      comments:
        read: { booking: readable }
        write: { author: { claim: sub } }
        fields:
          - { name: id, type: unsigned }
          - { name: booking_id, type: unsigned, references: bookings, on_remove: cascade, immutable: true }
          - { name: author, type: string, default: { claim: sub } }
          - { name: text, type: text, min: 1, max: 2000 }
          - { name: created_at, type: datetime, default: now, write: false }

      attachments:
        read: { comment: readable }
        write: { comment: writable }
        fields:
          - { name: id, type: unsigned }
          - { name: comment_id, type: unsigned, references: comments, on_remove: cascade, immutable: true }
          - { name: name, type: string }
          - { name: content, type: varbinary, max: 65536 }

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
