# Rules whose relations lead from a sharded space to the home shard, back, and first within the bucket.
spaces:
  agencies:
    read: { or: [&owner { owner: { claim: sub } }, { deals: { agent: { claim: sub } } }] }
    add: { not: { deals: {} } }
    remove: { not: { deals: { is_open: { eq: true } } } }
    write: true
    fields:
      - { name: id, type: unsigned }
      - { name: owner, type: string, index: true }
      - { name: is_frozen, type: boolean }
    rows:
      [[1, ann, false], [2, bob, false], [3, ann, true], [4, cid, false], [5, cid, false], [6, dan, false]]
  deals:
    sharding_key: [id]
    read: { or: [{ agency: *owner }, { agent: { claim: sub } }] }
    write: { agency: *owner, not: { agency: { is_frozen: { eq: true } } } }
    add: { not: { memos: {}, agency: {} } }
    fields:
      - { name: id, type: unsigned }
      - { name: agency_id, type: unsigned, is_nullable: true, references: agencies }
      - { name: agent, type: string, index: true }
      - { name: is_open, type: boolean }
      - { name: margin, type: unsigned, is_nullable: true, read: { agency: *owner } }
    rows:
      - [1, 1, eve, true, 10]
      - [2, 1, fay, true, 20]
      - [3, 2, eve, true, 30]
      - [4, 2, ann, true, 40]
      - [5, 3, fay, true, 50]
      - [6, null, eve, true, 60]
      - [7, 4, gus, true, 70]
      - [8, 4, gus, true, 80]
      - [9, 6, gus, true, 90]
  memos:
    key: [deal_id, line]
    sharding_key: [deal_id]
    read: { deal: { agency: *owner } }
    write: { not: { deal: { agency: { is_frozen: { eq: true } } } } }
    fields:
      - { name: deal_id, type: unsigned, references: deals }
      - { name: line, type: unsigned }
      - { name: text, type: string }
    rows: [[1, 1, a], [2, 1, b], [3, 1, c], [5, 1, d], [6, 1, e], [9, 1, f]]

cases:
  a rule follows a relation to another shard:
    - { claims: &ann { sub: ann }, list: deals, ids: [1, 2, 4, 5], orderedBy: { AGENT DESC: [5, 2, 1, 4] } }
    - { claims: &eve { sub: eve }, list: agencies, ids: [1, 2] }
    - { claims: *ann, list: memos, ids: ['1:1', '2:1', '5:1'] }
    - { claims: *eve, list: memos, ids: [] }
    - { claims: {}, list: deals, ids: [] }
  a row that such a rule hides is missing by id, and in relations:
    claims: *ann
    request: '{ a: deal(id: 3) { id } b: deal(id: 4) { agency { owner deals { totalCount } } memos { totalCount } } agency(id: 4) { id } }'
    data:
      {
        a: null,
        b: { agency: { owner: bob, deals: { totalCount: 1 } }, memos: { totalCount: 0 } },
        agency: null,
      }
  a filter by a relation has the rule of the other space, with its relations:
    - { claims: *ann, list: 'agencies(filter: { deals: { agent: { eq: "eve" } } })', ids: [1] }
    - { claims: *ann, list: 'deals(filter: { not: { memos: {} } })', ids: [4] }
  groups and offsets know only these rows:
    claims: *ann
    request: '{ deals(offset: 1, first: 2) { nodes { id } groups(by: [AGENT]) { by { agent } count } } }'
    data:
      deals:
        nodes: [{ id: '2' }, { id: '4' }]
        groups:
          [
            { by: { agent: ann }, count: 1 },
            { by: { agent: eve }, count: 1 },
            { by: { agent: fay }, count: 2 },
          ]
  the rule of a field follows such a relation:
    claims: *ann
    request: '{ deals { nodes { margin } } }'
    data: { deals: { nodes: [{ margin: 10 }, { margin: 20 }, { margin: null }, { margin: 50 }] } }
  a write is tested for the stored row and for the new one:
    - claims: *ann
      request: |
        mutation {
          hidden: updateDeal(input: { id: 3, isOpen: false }) { bookmark }
          foreign: updateDeal(input: { id: 4, agencyId: 1 }) { bookmark }
          frozen: updateDeal(input: { id: 5, isOpen: false }) { bookmark }
          away: updateDeal(input: { id: 1, agencyId: 2 }) { bookmark }
          toFrozen: updateDeal(input: { id: 2, agencyId: 3 }) { bookmark }
          removed: removeDeal(input: { id: 4 }) { bookmark }
          added: addDeal(input: { id: 20, agencyId: 2, agent: "ann", isOpen: true }) { bookmark }
        }
      errors:
        [
          { code: DEAL_NOT_FOUND },
          &forbidden { code: DEAL_FORBIDDEN },
          *forbidden,
          *forbidden,
          *forbidden,
          *forbidden,
          *forbidden,
        ]
    - claims: &cid { sub: cid }
      request: 'mutation { updateDeal(input: { id: 7, agencyId: 5 }) { deal { agencyId margin } } }'
      data: { updateDeal: { deal: { agencyId: '5', margin: 70 } } }
  an upsert is tested for the row that it finds:
    - claims: *ann
      request: 'mutation { upsertDeal(input: { id: 4, agencyId: 1, agent: "ann", isOpen: true }) { bookmark } }'
      errors: [*forbidden]
    - claims: *cid
      request: 'mutation { upsertDeal(input: { id: 8, agencyId: 5, agent: "gus", isOpen: true }) { wasAdded } }'
      data: { upsertDeal: { wasAdded: false } }
  the rule of a child sees its new parent, and from there another shard:
    - claims: *cid
      request: 'mutation { addDeal(input: { id: 21, agencyId: 4, agent: "gus", isOpen: true, memos: [{ line: 1, text: "x" }] }) { deal { memos { totalCount } } } }'
      data: { addDeal: { deal: { memos: { totalCount: 1 } } } }
    - claims: *ann
      request: |
        mutation {
          frozen: addMemo(input: { dealId: 5, line: 2, text: "x" }) { bookmark }
          foreign: addMemo(input: { dealId: 4, line: 2, text: "x" }) { bookmark }
          hidden: removeMemo(input: { id: "3:1" }) { bookmark }
        }
      errors: [{ code: MEMO_FORBIDDEN }, { code: MEMO_FORBIDDEN }, { code: MEMO_NOT_FOUND }]
  a write on the home shard is tested against the rows of all shards:
    - claims: &dan { sub: dan }
      request: 'mutation { removeAgency(input: { id: 6 }) { bookmark } }'
      errors: [{ code: AGENCY_FORBIDDEN }]
    - claims: *dan
      request: 'mutation { updateDeal(input: { id: 9, isOpen: false }) { __typename } removeAgency(input: { id: 6 }) { bookmark } }'
      errors: [{ code: AGENCY_IN_USE }]
    - claims: *dan
      request: 'mutation { addAgency(input: { owner: "dan", isFrozen: false }) { agency { owner } } }'
      data: { addAgency: { agency: { owner: dan } } }
