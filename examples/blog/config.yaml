# yaml-language-server: $schema=node_modules/employee-gateway/config.schema.json
roles: [roles.records, roles.failover]
roles_cfg:
  roles.records:
    # Only the custom operations use `accounts`, so it has no permission here.
    access:
      visitors:
        [
          'users:read',
          'articles:read',
          'tags:read',
          'pictures:read',
          'comments:read',
          'favorites:read',
          'follows:read',
        ]
      roles:
        user:
          [
            'users:write',
            'articles:write',
            'tags:write',
            'pictures:write',
            'comments:write',
            'favorites:write',
            'follows:write',
          ]
    # The claim `sub` of a token is the id of its user.
    spaces:
      users:
        read: true
        write: { id: { claim: sub } }
        # signUp adds users.
        add: false
        remove: false
        fields:
          - { name: id, type: unsigned }
          - { name: username, type: string, unique: true, collation: unicode_ci, max: 40 }
          - { name: bio, type: text, is_nullable: true, max: 1000 }
      accounts:
        # Only the operations of accounts.ts use it.
        read: false
        write: false
        mutations: false
        key: [user_id]
        fields:
          - { name: email, type: string, unique: true, collation: unicode_ci }
          - { name: user_id, type: unsigned, references: users }
          - { name: password_hash, type: string }
      articles:
        read: { or: [{ status: { eq: PUBLISHED } }, { author_id: { claim: sub } }] }
        write: { author_id: { claim: sub } }
        search: [title, body]
        fields:
          - { name: id, type: unsigned }
          - { name: author_id, type: unsigned, references: users, default: { claim: sub } }
          - { name: status, type: string, values: [DRAFT, PUBLISHED], default: DRAFT, index: true }
          - { name: title, type: string }
          - { name: body, type: text, min: 1, max: 20000 }
          - { name: created_at, type: datetime, default: now, write: false }
          - { name: updated_at, type: datetime, default: now, on_update: now }
      tags:
        read: { article: readable }
        write: { article: writable }
        key: [article_id, name]
        fields:
          - { name: article_id, type: unsigned, references: articles, on_remove: cascade }
          - { name: name, type: string, index: true, max: 40 }
      pictures:
        read: { article: readable }
        write: { article: writable }
        # The id is the name of the file, so a client must not choose it. pictures.ts has the mutations.
        mutations: false
        fields:
          - { name: id, type: uuid }
          - { name: article_id, type: unsigned, references: articles, on_remove: cascade }
          - { name: format, type: string, values: [jpeg, png, webp] }
          - { name: bytes, type: unsigned, min: 1, max: 10000000 }

      comments:
        read: { or: [{ author_id: { claim: sub } }, { article: readable }] }
        add: { author_id: { claim: sub } }
        update: { author_id: { claim: sub } }
        remove: { or: [{ author_id: { claim: sub } }, { article: writable }] }
        fields:
          - { name: id, type: unsigned }
          - { name: article_id, type: unsigned, references: articles, on_remove: cascade }
          - { name: author_id, type: unsigned, references: users, default: { claim: sub } }
          - { name: body, type: text, min: 1, max: 2000 }
          - { name: created_at, type: datetime, default: now, write: false }
      favorites:
        read: { or: [{ user_id: { claim: sub } }, { article: readable }] }
        write: { user_id: { claim: sub } }
        key: [article_id, user_id]
        fields:
          - { name: article_id, type: unsigned, references: articles, on_remove: cascade }
          - { name: user_id, type: unsigned, references: users, default: { claim: sub } }
          - { name: claps, type: unsigned, max: 50, default: 0 }
      follows:
        read: true
        write: { follower_id: { claim: sub } }
        key: [follower_id, author_id]
        fields:
          - name: follower_id
            type: unsigned
            references: users
            inverse: follows
            default: { claim: sub }
          - { name: author_id, type: unsigned, references: users, inverse: followers }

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
