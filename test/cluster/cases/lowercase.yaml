without: existing

spaces:
  invitees:
    sharding_key: [id]
    read: { or: [{ email: { claim: email } }, { team: { eq: Open } }] }
    write: true
    fields:
      - { name: id, type: unsigned }
      - { name: email, type: string, lowercase: true, index: true, default: { claim: email } }
      - { name: team, type: string, lowercase: true, collation: unicode_ci, default: Closed }
    rows: [[1, Ann@X.org, Red], [2, kim@x.org, Red], [3, ÉVA@x.org, OPEN]]
  monikers:
    fields:
      - { name: id, type: unsigned }
      - { name: name, type: string, lowercase: true, unique: true, pattern: '^[a-zé]+$' }
      - { name: note, type: string, lowercase: true, trim: false, is_nullable: true }
    rows: [[1, Ann], [2, bob], [3, ÉVA]]

cases:
  seed rows are in lower case:
    request: '{ invitee(id: 1) { email team } }'
    claims: { email: ann@x.org }
    data: { invitee: { email: ann@x.org, team: red } }

  filters ignore the case:
    - { list: 'monikers(filter: { name: { eq: "ANN" } })', ids: [1] }
    - { list: 'monikers(filter: { name: { in: ["Bob", "Éva"] } })', ids: [2, 3] }
    - { list: 'monikers(filter: { name: { ne: "Bob" }, id: { lt: 4 } })', ids: [1, 3] }
    - { list: 'monikers(filter: { name: { startsWith: "ÉV" } })', ids: [3] }
    - { list: 'monikers(filter: { name: { contains: "OB" } })', ids: [2] }
    - { list: 'monikers(filter: { name: { gte: "B", lt: "C" } })', ids: [2] }

  claims and constants of rules ignore the case, but the Kelvin sign is no K:
    - { list: 'invitees(filter: { id: { lt: 4 } })', claims: { email: ANN@x.Org }, ids: [1, 3] }
    - { list: 'invitees(filter: { id: { lt: 4 } })', claims: { email: "\u212Aim@x.org" }, ids: [3] }

  a preset and a default are stored in lower case:
    request: 'mutation { addInvitee(input: { id: 4 }) { invitee { email team } } }'
    claims: { email: Dan@X.org }
    data: { addInvitee: { invitee: { email: dan@x.org, team: closed } } }

  writes, unique keys, upserts and expected ignore the case:
    - request: 'mutation { addMoniker(input: { id: 4, name: " Dan ", note: " Hi" }) { moniker { name note } } }'
      data: { addMoniker: { moniker: { name: dan, note: ' hi' } } }
    - request: 'mutation { addMoniker(input: { id: 5, name: "DAN" }) { bookmark } }'
      errors: [{ code: MONIKER_EXISTS }]
    - request: 'mutation { addMonikers(input: { monikers: [{ name: "Eli" }, { name: "ELI" }] }) { bookmark } }'
      errors: [{ code: BAD_USER_INPUT, message: must differ }]
    - request: 'mutation { upsertMoniker(input: { name: "DAN", note: "HO", by: NAME }) { moniker { id note } } }'
      data: { upsertMoniker: { moniker: { id: '4', note: ho } } }
    - request: 'mutation { updateMoniker(input: { id: 4, name: "Don", expected: { name: "DAN" } }) { moniker { name } } }'
      data: { updateMoniker: { moniker: { name: don } } }
