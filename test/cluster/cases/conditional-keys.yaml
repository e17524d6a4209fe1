# Unique keys with a condition. In a sharded cluster, each firm has its tariffs on one shard.
without: plain
spaces:
  tariffs:
    key: [firm, number]
    sharding_key: [firm]
    unique:
      - { fields: [firm, code], where: { retired_on: { is_null: true } } }
      - { fields: [firm], where: { is_default: { eq: true } } }
    fields:
      - { name: firm, type: unsigned }
      - { name: number, type: unsigned }
      - { name: code, type: string, is_nullable: true, collation: unicode_ci }
      - { name: retired_on, type: date, is_nullable: true }
      - { name: is_default, type: boolean, default: false }
    rows:
      - [1, 1, basic, '2020-01-01', false]
      - [1, 2, basic, '2021-01-01', false]
      - [1, 3, basic, null, false]
      - [2, 1, basic, '2020-01-01', false]
      - [2, 2, basic, null, false]
      - [3, 1, a, null, true]
      - [3, 2, b, null, false]
  permits:
    unique:
      - { fields: [plate], where: { state: { ne: VOID } } }
      - { fields: [badge], where: { not: { level: { lt: 5 } } } }
      - { fields: [lane], where: { level: { is_null: false } } }
    fields:
      - { name: id, type: unsigned }
      - { name: plate, type: string, is_nullable: true }
      - { name: badge, type: string, is_nullable: true }
      - { name: lane, type: unsigned, is_nullable: true }
      - { name: state, type: string, is_nullable: true, values: [DRAFT, VOID, WORN] }
      - { name: level, type: unsigned, is_nullable: true }
    rows:
      - [1, P, B, 1, null, null]
      - [2, P, B, null, VOID, 1]
      - [3, P, B, 1, WORN, 7]
      - [4, Q, C, 2, null, null]
  satchels:
    unique:
      - { fields: [title], where: { parent_id: { is_null: true } } }
    fields:
      - { name: id, type: unsigned }
      - { name: title, type: string }
      - { name: parent_id, type: unsigned, is_nullable: true, references: satchels, on_remove: set_null }
    rows: [[1, taxes], [2, taxes, 1], [3, bills], [4, letters], [5, bills, 4]]
  aliases:
    unique:
      - { fields: [handle], where: { is_banned: { eq: false } } }
      - { fields: [motto], where: { rating: { gt: 3 } } }
    fields:
      - { name: id, type: unsigned }
      - { name: handle, type: string }
      - { name: motto, type: string, is_nullable: true }
      - { name: note, type: string, is_nullable: true }
      - { name: is_banned, type: boolean, default: false, permission: 'aliases:bans' }
      - { name: rating, type: unsigned, is_nullable: true, read: { note: { eq: public } } }
    rows: [[1, ann, null, null, false], [2, bob, null, null, false]]

cases:
  only rows that match the condition are duplicates:
    - request: 'mutation { addTariff(input: { firm: 1, number: 4, code: "BASIC" }) { bookmark } }'
      errors: [{ code: TARIFF_EXISTS, message: 'Tariff 1:3 has the same firm and code', id: '1:3' }]
    - request: 'mutation { addTariff(input: { firm: 1, number: 4, code: "basic", retiredOn: "2020-01-01" }) { tariff { id } } }'
      data: { addTariff: { tariff: { id: '1:4' } } }
    - request: 'mutation { updateTariff(input: { id: "1:3", code: "Basic" }) { tariff { code } } }'
      data: { updateTariff: { tariff: { code: Basic } } }
    - request: 'mutation { addTariffs(input: { tariffs: [{ firm: 1, number: 5 }, { firm: 1, number: 6 }] }) { tariffs { id } } }'
      data: { addTariffs: { tariffs: [{ id: '1:5' }, { id: '1:6' }] } }

  an update that makes a row match is tested:
    - request: 'mutation { updateTariff(input: { id: "2:1", retiredOn: null }) { bookmark } }'
      errors: [{ code: TARIFF_EXISTS, id: '2:2', field: input.retiredOn }]
    - request: 'mutation { upsertTariff(input: { firm: 2, number: 1, retiredOn: null }) { bookmark } }'
      errors: [{ code: TARIFF_EXISTS, id: '2:2' }]
    - request: 'mutation { updateTariff(input: { id: "2:2", retiredOn: "2022-01-01" }) { tariff { id } } }'
      data: { updateTariff: { tariff: { id: '2:2' } } }
    - request: 'mutation { updateTariff(input: { id: "2:1", retiredOn: null }) { tariff { id } } }'
      data: { updateTariff: { tariff: { id: '2:1' } } }

  a row of a batch sees the rows before it:
    - request: 'mutation { updateTariffs(input: { tariffs: [{ id: "3:2", isDefault: true }, { id: "3:1", isDefault: false }] }) { bookmark } }'
      errors:
        [
          {
            code: TARIFF_EXISTS,
            message: 'Tariff 3:1 has the same firm',
            field: 'input.tariffs[0].isDefault',
          },
        ]
    - request: 'mutation { updateTariffs(input: { tariffs: [{ id: "3:1", isDefault: false }, { id: "3:2", isDefault: true }] }) { tariffs { isDefault } } }'
      data: { updateTariffs: { tariffs: [{ isDefault: false }, { isDefault: true }] } }
    - request: 'mutation { addTariffs(input: { tariffs: [{ firm: 3, number: 3, code: "c" }, { firm: 3, number: 4, code: "C" }] }) { bookmark } }'
      errors: [{ code: TARIFF_EXISTS }]

  a comparison with null does not match, also under ne and not:
    - request: 'mutation { addPermit(input: { id: 11, plate: "P", badge: "B", lane: 1 }) { permit { id } } }'
      data: { addPermit: { permit: { id: '11' } } }
    - request: 'mutation { addPermit(input: { id: 12, plate: "Q", badge: "C", lane: 2, state: DRAFT, level: 5 }) { permit { id } } }'
      data: { addPermit: { permit: { id: '12' } } }
    - request: 'mutation { addPermit(input: { id: 13, plate: "P", state: DRAFT }) { bookmark } }'
      errors: [{ code: PERMIT_EXISTS, id: '3', field: input.plate }]
    - request: 'mutation { updatePermit(input: { id: 2, increment: { level: 4 } }) { bookmark } }'
      errors: [{ code: PERMIT_EXISTS, message: Permit 3 has the same badge }]
    - request: 'mutation { addPermit(input: { id: 13, lane: 1, level: 0 }) { bookmark } }'
      errors: [{ code: PERMIT_EXISTS, id: '3', field: input.lane }]

  such a key is no key of an upsert:
    request: 'mutation { upsertPermit(input: { by: PLATE, plate: "P" }) { bookmark } }'
    errors: [{ code: BAD_USER_INPUT, field: input.by }]

  set_null cannot make a duplicate, but can take the place of the removed row:
    - request: 'mutation { removeSatchel(input: { id: 4 }) { bookmark } }'
      errors:
        [
          {
            code: SATCHEL_IN_USE,
            message: 'the constraint unique[0] of satchels forbids clearing their reference',
          },
        ]
    - request: 'mutation { removeSatchel(input: { id: 1 }) { satchel { id } } }'
      data: { removeSatchel: { satchel: { id: '1' } } }
    - request: '{ satchel(id: 2) { parentId } }'
      data: { satchel: { parentId: null } }

  a writer must be allowed to read the fields of the condition:
    - request: 'mutation { updateAlias(input: { id: 2, handle: "ann" }) { bookmark } }'
      permissions: ['aliases:read', 'aliases:write']
      errors: [{ code: FORBIDDEN }]
    - request: 'mutation { addAlias(input: { id: 3, handle: "ann" }) { bookmark } }'
      permissions: ['aliases:read', 'aliases:write']
      errors: [{ code: FORBIDDEN }]
    - request: 'mutation { updateAlias(input: { id: 2, note: "x" }) { alias { note } } }'
      permissions: ['aliases:read', 'aliases:write']
      data: { updateAlias: { alias: { note: x } } }
    - request: 'mutation { updateAlias(input: { id: 2, handle: "ann" }) { bookmark } }'
      permissions: ['aliases:read', 'aliases:write', 'aliases:bans']
      errors: [{ code: ALIAS_EXISTS, id: '1' }]
    - request: 'mutation { updateAlias(input: { id: 2, motto: "go" }) { bookmark } }'
      permissions: ['aliases:read', 'aliases:write', 'aliases:bans']
      errors: [{ code: FORBIDDEN }]
