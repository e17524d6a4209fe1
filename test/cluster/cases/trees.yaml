# Writes to a tree. derived.yaml has its reads.
without: plain
spaces:
  twigs:
    fields:
      - { name: id, type: unsigned }
      - name: parent_id
        type: unsigned
        is_nullable: true
        references: twigs
        inverse: shoots
        on_remove: cascade
        tree: true
    rows: [[1, null], [2, 1], [3, 2], [4, null], [5, null], [6, null], [7, 6]]
  headings:
    fields:
      - { name: id, type: string }
      - { name: parent_id, type: string, is_nullable: true, references: headings, tree: true }
    rows: [[a, null], [b, a]]
  officers:
    read: { login: { ne: spy } }
    write: &below { ancestors: { login: { claim: sub } } }
    remove: { not: { descendants: { login: { eq: vip } } } }
    fields:
      - { name: id, type: unsigned }
      - { name: login, type: string }
      - { name: chief_id, type: unsigned, is_nullable: true, references: officers, tree: true }
    rows: [[1, ann, null], [2, bob, 1], [3, spy, 2], [4, vip, 3], [5, eve, 1], [6, fay, 2], [7, gus, 6]]
  medals:
    sharding_key: [id]
    write: { officer: *below }
    read: true
    fields:
      - { name: id, type: unsigned }
      - { name: officer_id, type: unsigned, references: officers }
    rows: [[1, 5]]
  parades:
    write: { officer: *below, medal: {} }
    read: true
    fields:
      - { name: id, type: unsigned }
      - { name: officer_id, type: unsigned, references: officers }
      - { name: medal_id, type: unsigned, references: medals }

cases:
  a row cannot be its own parent:
    - request: 'mutation { addTwig(input: { id: 20, parentId: 20 }) { bookmark } }'
      errors: [{ code: CONSTRAINT_VIOLATED, field: input.parentId, message: choose another parent }]
    - request: 'mutation { addTwigs(input: { twigs: [{ id: 20 }, { id: 21, parentId: 21 }] }) { bookmark } }'
      errors: &cycle [{ code: CONSTRAINT_VIOLATED, constraint: parent_id.tree }]
    - request: 'mutation { updateTwig(input: { id: 3, parentId: 3 }) { bookmark } }'
      errors: *cycle
  a row cannot move below its descendant:
    - request: 'mutation { updateTwig(input: { id: 1, parentId: 3 }) { bookmark } }'
      errors: *cycle
    - request: 'mutation { upsertTwig(input: { id: 1, parentId: 3 }) { bookmark } }'
      errors: *cycle
    - request: 'mutation { updateHeading(input: { id: "a", parentId: "b" }) { bookmark } }'
      errors: *cycle
  the rows of one write cannot make a cycle together:
    - request: 'mutation { updateTwigs(input: { twigs: [{ id: 4, parentId: 5 }, { id: 5, parentId: 4 }] }) { bookmark } }'
      errors: *cycle
    - request: |
        mutation @transaction {
          addTwig(input: { id: 30, parentId: 4, shoots: [{ id: 31 }] }) { bookmark }
          updateTwig(input: { id: 4, parentId: 31 }) { bookmark }
        }
      errors: [{ code: TRANSACTION_ABORTED }, { code: CONSTRAINT_VIOLATED }]
    - { list: 'twigs(filter: { id: { in: [4, 5, 30, 31] }, parent: {} })', ids: [] }
  a parent and its child change places if the child moves first:
    request: 'mutation { updateTwigs(input: { twigs: [{ id: 7, parentId: null }, { id: 6, parentId: 7 }] }) { twigs { parentId } } }'
    data: { updateTwigs: { twigs: [{ parentId: null }, { parentId: '7' }] } }
  a cycle through a hidden row is refused, and a hidden descendant is only missing:
    - claims: &ann { sub: ann }
      request: 'mutation { updateOfficer(input: { id: 2, chiefId: 4 }) { bookmark } }'
      errors: [{ code: CONSTRAINT_VIOLATED }]
    - claims: *ann
      request: 'mutation { updateOfficer(input: { id: 2, chiefId: 3 }) { bookmark } }'
      errors: [{ code: OFFICER_NOT_FOUND }]
  a write rule holds before and after a move, and follows the subtree:
    - claims: &bob { sub: bob }
      request: &move 'mutation { updateOfficer(input: { id: 6, chiefId: 5 }) { officer { id } } }'
      errors: &forbidden [{ code: OFFICER_FORBIDDEN }]
    - { claims: &eve { sub: eve }, request: *move, errors: *forbidden }
    - { claims: *ann, request: *move, data: { updateOfficer: { officer: { id: '6' } } } }
    - claims: *bob
      request: &hire |
        mutation { addOfficer(input: { id: 8, login: "hal", chiefId: 7, officers: [{ id: 9, login: "ida" }] }) { officer { id } } }
      errors: *forbidden
    - { claims: *eve, request: *hire, data: { addOfficer: { officer: { id: '8' } } } }
    - claims: *eve
      request: 'mutation { removeOfficer(input: { id: 9 }) { officer { id } } }'
      data: { removeOfficer: { officer: { id: '9' } } }
  a write rule tests descendants:
    claims: *ann
    request: 'mutation { removeOfficer(input: { id: 2 }) { bookmark } }'
    errors: *forbidden
  a write rule walks a tree on another shard, or beside a relation to another shard:
    - claims: *eve
      request: &award 'mutation { addMedal(input: { id: 3, officerId: 4 }) { medal { id } } }'
      errors: [{ code: MEDAL_FORBIDDEN }]
    - { claims: *bob, request: *award, data: { addMedal: { medal: { id: '3' } } } }
    - claims: *eve
      request: &parade 'mutation { addParade(input: { id: 1, officerId: 4, medalId: 1 }) { parade { id } } }'
      errors: [{ code: PARADE_FORBIDDEN }]
    - { claims: *bob, request: *parade, data: { addParade: { parade: { id: '1' } } } }
