spaces:
  guests:
    fields:
      - { name: id, type: unsigned }
      - { name: email, type: string, unique: true, collation: unicode_ci }
      - { name: nick, type: string, is_nullable: true }
      - { name: code, type: string, is_nullable: true, unique: true }
    rows: [[1, ann@example.com, Ann], [2, bob@example.com, Bob, B], [3, cy@example.com, Cy]]
  stocks:
    sharding_key: [depot]
    key: [depot, part]
    unique: [[depot, shelf]]
    fields:
      - { name: depot, type: unsigned, max: 99 }
      - { name: part, type: string }
      - { name: shelf, type: string }
      - { name: amount, type: unsigned, max: 99, is_nullable: true }
  nicknames:
    read: { or: [{ owner: { claim: sub } }, { is_public: { eq: true } }] }
    add: { owner: { claim: sub } }
    update: { owner: { claim: sub }, is_public: { eq: false } }
    write: true
    fields:
      - { name: id, type: unsigned }
      - { name: word, type: string, unique: true }
      - { name: owner, type: string, default: { claim: sub } }
      - { name: is_public, type: boolean }
    rows: [[1, secret, bob, false], [2, open, bob, true]]

cases:
  a missing row is added, and a stored one keeps its id and the omitted fields:
    - request: 'mutation { upsertGuest(input: { by: EMAIL, email: "dee@example.com", nick: "D" }) { guest { id nick } wasAdded } }'
      data: { upsertGuest: { guest: { id: $id, nick: D }, wasAdded: true } }
    - request: 'mutation { upsertGuest(input: { by: EMAIL, id: 77, email: "DEE@example.com", code: "D" }) { guest { id email nick code } wasAdded } }'
      data: { upsertGuest: { guest: { id: $id, email: dee@example.com, nick: D, code: D }, wasAdded: false } }
    - request: 'mutation ($id: ID) { upsertGuest(input: { id: $id, email: "d@example.com", nick: null }) { guest { email nick code } wasAdded } }'
      data: { upsertGuest: { guest: { email: d@example.com, nick: null, code: D }, wasAdded: false } }

  a list adds and updates, and its retry says the same:
    - request: &list |
        mutation {
          upsertGuests(input: { by: EMAIL, idempotencyKey: "guests", guests: [{ email: "ann@example.com", nick: "A" }, { email: "eve@example.com" }] }) {
            guests { nick } wasAdded
          }
        }
      data: &both { upsertGuests: { guests: [{ nick: A }, { nick: null }], wasAdded: [false, true] } }
    - { request: *list, data: *both }

  a key of several fields finds the row:
    - request: 'mutation { upsertStock(input: { depot: 1, part: "nut", shelf: "A" }) { wasAdded } }'
      data: { upsertStock: { wasAdded: true } }
    - request: 'mutation { upsertStock(input: { by: DEPOT_AND_SHELF, depot: 1, part: "bolt", shelf: "A", amount: 3 }) { stock { id amount } wasAdded } }'
      data: { upsertStock: { stock: { id: '1:nut', amount: 3 }, wasAdded: false } }

  each row of a list sets, clears or keeps a field on its own:
    - request: |
        mutation {
          upsertStocks(input: { stocks: [
            { depot: 2, part: "a", shelf: "A", amount: 1 }, { depot: 2, part: "b", shelf: "B", amount: 2 }
            { depot: 2, part: "c", shelf: "C", amount: 3 }, { depot: 2, part: "d", shelf: "D", amount: 4 }
          ] }) { wasAdded }
        }
      data: { upsertStocks: { wasAdded: [true, true, true, true] } }
    - request: |
        mutation {
          upsertStocks(input: { stocks: [
            { depot: 2, part: "a", shelf: "A", amount: 5 }, { depot: 2, part: "b", shelf: "B", amount: 0 }
            { depot: 2, part: "c", shelf: "C", amount: null }, { depot: 2, part: "d", shelf: "D" }
          ] }) { stocks { amount } }
        }
      data: { upsertStocks: { stocks: [{ amount: 5 }, { amount: 0 }, { amount: null }, { amount: 4 }] } }

  the key must be given, once:
    - request: 'mutation { upsertGuest(input: { by: CODE, email: "x@example.com" }) { wasAdded } }'
      errors: [{ code: BAD_USER_INPUT, errors: [{ field: input.code, code: REQUIRED }] }]
    - request: 'mutation { upsertGuests(input: { by: EMAIL, guests: [{ email: "x@example.com" }, { email: "X@example.com" }] }) { wasAdded } }'
      errors: [{ code: BAD_USER_INPUT, field: 'input.guests[1].email' }]

  a conflict in another key changes nothing:
    - request: 'mutation { upsertGuests(input: { by: EMAIL, guests: [{ email: "new@example.com" }, { email: "cy@example.com", code: "B" }] }) { wasAdded } }'
      errors: [{ code: GUEST_EXISTS, field: 'input.guests[1].code' }]
    - { list: 'guests(filter: { email: { eq: "new@example.com" } })', ids: [] }

  it needs the permission to read:
    permissions: ['guests:write']
    request: 'mutation { upsertGuest(input: { by: EMAIL, email: "cy@example.com" }) { wasAdded } }'
    errors: [{ code: FORBIDDEN, permission: 'guests:read' }]

  each outcome has its own rule, and a hidden row is not updated:
    - claims: &ann { sub: ann }
      request: &mine 'mutation { upsertNickname(input: { by: WORD, word: "mine", isPublic: true }) { nickname { owner } wasAdded } }'
      data: { upsertNickname: { nickname: { owner: ann }, wasAdded: true } }
    - {
        claims: *ann,
        request: *mine,
        errors: [{ code: NICKNAME_FORBIDDEN, message: spaces.nicknames.update }],
      }
    - claims: *ann
      request: 'mutation { upsertNickname(input: { by: WORD, word: "other", owner: "bob", isPublic: true }) { wasAdded } }'
      errors: [{ code: NICKNAME_FORBIDDEN, message: spaces.nicknames.add }]
    - claims: *ann
      request: 'mutation { upsertNickname(input: { by: WORD, word: "open", owner: "ann", isPublic: false }) { wasAdded } }'
      errors: [{ code: NICKNAME_FORBIDDEN }]
    - claims: *ann
      request: 'mutation { upsertNickname(input: { by: WORD, word: "secret", isPublic: false }) { wasAdded } }'
      errors: [{ code: NICKNAME_EXISTS, id: null }]
