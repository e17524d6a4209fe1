spaces:
  bulletins:
    sharding_key: [id]
    fields:
      - { name: id, type: unsigned }
      - { name: editor, type: string, default: { claim: sub } }
      - { name: source, type: string, is_nullable: true, read: { editor: { claim: sub } } }
    rows: [[1, ann, Mole], [2, bob, Rumor]]
  rebuttals:
    sharding_key: [id]
    read: { not: { bulletin: { editor: { claim: login } } } }
    write: false
    fields:
      - { name: id, type: unsigned }
      - { name: bulletin_id, type: unsigned, references: bulletins }
    rows: [[1, 1], [2, 2]]

cases:
  a preset takes only its claim:
    - claims: &bob { sub: bob }
      request: 'mutation { addBulletin(input: { id: 3, editor: "ann" }) { bookmark } }'
      errors: &forbidden [{ code: BULLETIN_FORBIDDEN }]
    - claims: *bob
      request: 'mutation { updateBulletin(input: { id: 1, editor: "bob" }) { bookmark } }'
      errors: *forbidden
    - claims: *bob
      request: 'mutation { addBulletin(input: { id: 3, editor: "bob" }) { bulletin { editor } } }'
      data: { addBulletin: { bulletin: { editor: bob } } }
  a hidden value is not overwritten:
    - claims: *bob
      request: 'mutation { updateBulletin(input: { id: 1, source: null }) { bookmark } }'
      errors: *forbidden
    - claims: *bob
      request: 'mutation { updateBulletin(input: { id: 2, source: "Fact" }) { bulletin { source } } }'
      data: { updateBulletin: { bulletin: { source: Fact } } }
  a missing claim admits no row under not, also through a relation:
    - { claims: { login: bob }, list: rebuttals, ids: [1] }
    - { claims: *bob, list: rebuttals, ids: [] }
