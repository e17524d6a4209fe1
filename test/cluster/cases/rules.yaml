spaces:
  ledgers:
    sharding_key: [id]
    read: { or: [{ permission: 'ledgers:all' }, { tenant: { claim: tenant } }] }
    write: { is_closed: { eq: false } }
    remove: { owner: { claim: sub } }
    indexes: [[tenant, year]]
    fields:
      - { name: id, type: unsigned }
      - { name: tenant, type: string, index: true, default: { claim: tenant } }
      - { name: owner, type: string, default: { claim: sub }, write: { permission: 'ledgers:all' } }
      - { name: year, type: unsigned }
      - { name: is_closed, type: boolean }
      - {
          name: note,
          type: string,
          is_nullable: true,
          index: true,
          read: { or: [{ permission: 'ledgers:all' }, { owner: { claim: sub } }] },
          write: { owner: { claim: sub } },
        }
    rows:
      - [1, acme, ann, 2024, false, mine]
      - [2, acme, bob, 2021, false, his]
      - [3, bolt, ann, 2023, false, elsewhere]
      - [4, acme, ann, 2022, true, null]
      - [5, bolt, cid, 2020, false, null]
      - [6, acme, ann, 2023, false, null]
      - [11, writers, ann, 2024, false, kept]
      - [12, writers, bob, 2024, false, kept]
      - [13, writers, ann, 2024, true, kept]
      - [14, writers, ann, 2024, false, gone]
  postings:
    sharding_key: [id]
    read: true
    write: true
    fields:
      - { name: id, type: unsigned }
      - { name: ledger_id, type: unsigned, references: ledgers }
      - { name: amount, type: unsigned }
    rows: [[1, 1, 10], [2, 3, 20], [3, 5, 30], [4, 2, 40]]
  stars:
    sharding_key: [user]
    key: [user, topic]
    read: { user: { claim: profile.id } }
    write: true
    fields:
      - { name: user, type: unsigned, default: { claim: profile.id } }
      - { name: topic, type: string }
    rows: [[7, lua], [7, sql], [8, lua]]
  handles:
    read: { owner: { claim: sub } }
    write: true
    fields:
      - { name: id, type: unsigned }
      - { name: owner, type: string }
      - { name: name, type: string, unique: true }
    rows: [[1, ann, annie], [2, bob, bobby]]
  vaults:
    read: { ownr: { claim: sub } }
    write: true
    fields:
      - { name: id, type: unsigned }
      - { name: owner, type: string }
    rows: [[1, ann]]

cases:
  a hidden row is like a missing one:
    claims: &ann { sub: ann, tenant: acme }
    request: |
      { own: ledger(id: 1) { year } hidden: ledger(id: 3) { year } missing: ledger(id: 99) { year }
        node(nodeId: "Ledger:3") { nodeId } _entities(representations: [{ __typename: "Ledger", id: 3 }]) { __typename } }
    data: { own: { year: 2024 }, hidden: null, missing: null, node: null, _entities: [null] }
  lists, counts and cursors know only visible rows, and the rule completes an index:
    claims: *ann
    list: ledgers
    ids: [1, 2, 4, 6]
    orderedBy: { YEAR: [2, 4, 6, 1], YEAR DESC: [1, 6, 4, 2] }
  a filter cannot replace the rule:
    - { claims: *ann, list: 'ledgers(filter: { tenant: { eq: "bolt" } })', ids: [] }
    - {
        claims: *ann,
        list: 'ledgers(filter: { tenant: { in: ["acme", "bolt"] }, year: { gt: 2021 } })',
        ids: [1, 4, 6],
      }
    - { claims: *ann, list: 'ledgers(filter: { or: [{ id: { eq: 3 } }, { id: { eq: 2 } }] })', ids: [2] }
    - { claims: *ann, list: 'ledgers(filter: { not: { tenant: { eq: "acme" } } })', ids: [] }
  a claim can have several values, and a permission needs none:
    - { claims: { tenant: [acme, bolt, 7] }, list: ledgers, ids: [1, 2, 3, 4, 5, 6] }
    - {
        permissions: [all, 'ledgers:all'],
        list: 'ledgers(filter: { id: { lt: 10 } })',
        ids: [1, 2, 3, 4, 5, 6],
      }
  missing, null, empty, mistyped and padded claims show nothing:
    - { list: ledgers, ids: [], orderedBy: { YEAR: [] } }
    - { claims: { tenant: null }, list: ledgers, ids: [] }
    - { claims: { tenant: '' }, list: ledgers, ids: [] }
    - { claims: { tenant: [] }, list: ledgers, ids: [] }
    - { claims: { tenant: { ne: x } }, list: ledgers, ids: [] }
    - { claims: { tenant: true }, request: '{ ledger(id: 1) { id } }', data: { ledger: null } }
    - { claims: { tenant: 'acme ' }, list: ledgers, ids: [] }
    - { claims: { profile: { id: 7.5 } }, list: stars, ids: [] }
    - { claims: { profile: { id: '07' } }, list: stars, ids: [] }
  digits count for an integer:
    - { claims: { profile: { id: '7' } }, list: stars, ids: ['7:lua', '7:sql'] }
    - { claims: { profile: { id: 8 } }, list: stars, ids: ['8:lua'] }
  relations hide rows both ways:
    claims: *ann
    request: '{ postings(filter: { id: { lt: 5 } }) { nodes { ledger { id postings { nodes { ledger { year } } } } } } }'
    data:
      postings:
        nodes:
          - ledger: { id: '1', postings: { nodes: [{ ledger: { year: 2024 } }] } }
          - ledger: null
          - ledger: null
          - ledger: { id: '2', postings: { nodes: [{ ledger: { year: 2021 } }] } }
  a filter by a relation sees only visible rows:
    - claims: *ann
      list: 'postings(filter: { ledger: { id: { in: [1, 3] } } })'
      ids: [1]
    - claims: *ann
      list: 'postings(filter: { id: { lt: 5 }, not: { ledger: { id: { gt: 0 } } } })'
      ids: [2, 3]
  a field is null, without an error, in the rows that hide it:
    claims: *ann
    request: '{ own: ledger(id: 1) { note } other: ledger(id: 2) { note } }'
    data: { own: { note: mine }, other: { note: null } }
  only a token that sees a field in all rows can filter or compare by it:
    - claims: *ann
      request: '{ ledgers(filter: { note: { eq: "his" } }) { totalCount } }'
      errors: &ofNote [{ code: FORBIDDEN, rule: 'spaces.ledgers.fields[5].read' }]
    - { permissions: [all, 'ledgers:all'], list: 'ledgers(filter: { note: { eq: "his" } })', ids: [2] }
    - claims: *ann
      request: 'mutation { updateLedger(input: { id: 2, year: 1, expected: { note: null } }) { bookmark } }'
      errors: *ofNote
  a hidden value is sorted as null, also where an index has it:
    claims: *ann
    request: '{ ledgers(orderBy: { field: NOTE }) { nodes { id } } }'
    data: { ledgers: { nodes: [{ id: '2' }, { id: '4' }, { id: '6' }, { id: '1' }] } }
    except:
      plain: { errors: *ofNote }
  update and remove answer alike for hidden and missing rows, also with referrers and expected:
    claims: *ann
    request: |
      mutation {
        a: updateLedger(input: { id: 3, year: 1, expected: { year: 1 } }) { bookmark }
        b: updateLedger(input: { id: 99, year: 1, expected: { year: 1 } }) { bookmark }
        c: removeLedger(input: { id: 3 }) { bookmark }
        d: removeLedger(input: { id: 99 }) { bookmark }
        e: removeLedgers(input: { ledgers: [{ id: 3 }] }) { bookmark }
      }
    errors:
      - &notFound { code: LEDGER_NOT_FOUND, message: does not exist }
      - *notFound
      - *notFound
      - *notFound
      - *notFound
  a visible row that a rule excludes is forbidden, before or after, and before expected is compared:
    - claims: &writer { sub: ann, tenant: writers }
      request: |
        mutation {
          closed: updateLedger(input: { id: 13, isClosed: false, expected: { year: 1 } }) { bookmark }
          closing: updateLedger(input: { id: 11, isClosed: true }) { bookmark }
          moving: updateLedger(input: { id: 11, tenant: "acme" }) { bookmark }
          field: updateLedger(input: { id: 12, note: "kept" }) { bookmark }
          others: removeLedger(input: { id: 12 }) { bookmark }
          batch: updateLedgers(input: { ledgers: [{ id: 11, year: 1 }, { id: 13, year: 1 }] }) { bookmark }
        }
      errors:
        - &forbidden { code: LEDGER_FORBIDDEN, errors: [{ field: input, code: FORBIDDEN }] }
        - *forbidden
        - *forbidden
        - *forbidden
        - *forbidden
        - { code: LEDGER_FORBIDDEN, field: 'input.ledgers[1]' }
    - claims: *writer
      request: '{ ledger(id: 11) { tenant year isClosed } }'
      data: { ledger: { tenant: writers, year: 2024, isClosed: false } }
  the rule of one kind of change leaves the others alone:
    claims: *writer
    request: |
      mutation {
        updateLedger(input: { id: 12, year: 2025 }) { ledger { year note } }
        removeLedger(input: { id: 14 }) { ledger { note } }
      }
    data: { updateLedger: { ledger: { year: 2025, note: null } }, removeLedger: { ledger: { note: gone } } }
  presets fill a new row, also its key and a field that the token cannot set:
    claims: { sub: dan, tenant: new, profile: { id: 9 } }
    request: |
      mutation {
        addLedger(input: { id: 21, year: 1, isClosed: false }) { ledger { tenant owner } }
        addStar(input: { topic: "lua" }) { star { id } }
      }
    data: { addLedger: { ledger: { tenant: new, owner: dan } }, addStar: { star: { id: '9:lua' } } }
  a new row of another tenant is refused, before its id is compared:
    claims: *ann
    request: 'mutation { addLedger(input: { id: 3, tenant: "bolt", year: 1, isClosed: false }) { bookmark } }'
    errors: [*forbidden]
  a field that no row lets the token set is refused before execution:
    claims: *ann
    request: 'mutation { addLedger(input: { id: 22, owner: "ann", year: 1, isClosed: false }) { bookmark } }'
    errors: [{ code: FORBIDDEN, rule: 'spaces.ledgers.fields[2].write' }]
  a preset needs exactly one value:
    claims: { tenant: [acme, bolt] }
    request: 'mutation { addLedger(input: { id: 23, year: 1, isClosed: false }) { bookmark } }'
    errors: [{ code: BAD_USER_INPUT, errors: [{ field: input.tenant, code: REQUIRED }] }]
  a new reference to a hidden row equals one to a missing row, and an unchanged one is not tested:
    claims: *ann
    request: |
      mutation {
        hidden: addPosting(input: { id: 11, ledgerId: 3, amount: 1 }) { bookmark }
        missing: addPosting(input: { id: 11, ledgerId: 99, amount: 1 }) { bookmark }
        changed: updatePosting(input: { id: 4, ledgerId: 5 }) { bookmark }
        visible: addPosting(input: { id: 12, ledgerId: 6, amount: 1 }) { posting { ledger { year } } }
        unchanged: updatePosting(input: { id: 3, ledgerId: 5, amount: 31 }) { posting { amount } }
      }
    errors: [*notFound, *notFound, *notFound]
    data:
      {
        hidden: null,
        missing: null,
        changed: null,
        visible: { posting: { ledger: { year: 2023 } } },
        unchanged: { posting: { amount: 31 } },
      }
  a unique conflict names only a visible row:
    claims: *ann
    request: |
      mutation {
        a: addHandle(input: { id: 3, owner: "ann", name: "bobby" }) { bookmark }
        b: addHandle(input: { id: 3, owner: "ann", name: "annie" }) { bookmark }
      }
    errors: [{ code: HANDLE_EXISTS, id: null }, { code: HANDLE_EXISTS, id: '1' }]
  only its subject can repeat a write, also with new claims but not with other presets:
    - claims: { sub: eve, tenant: first }
      request: &add 'mutation { addLedger(input: { id: 31, year: 1, isClosed: false, idempotencyKey: "ledger" }) { ledger { tenant } } }'
      data: &first { addLedger: { ledger: { tenant: first } } }
    - { claims: { sub: eve, tenant: first, team: red }, request: *add, data: *first }
    - { claims: { sub: eve, tenant: second }, request: *add, errors: [{ code: IDEMPOTENCY_KEY_REUSED }] }
    - { claims: { sub: fay, tenant: first }, request: *add, errors: [{ code: IDEMPOTENCY_KEY_REUSED }] }
  a mistake closes its space alone:
    claims: *ann
    request: '{ vault(id: 1) { id } handle(id: 1) { name } }'
    errors: [{ code: NOT_AVAILABLE, message: vaults is unavailable }]
    data: { vault: null, handle: { name: annie } }
