spaces:
  samples:
    sharding_key: [id]
    fields:
      - { name: id, type: unsigned }
      - { name: big, type: unsigned, max: 18446744073709551615, index: true }
      - { name: ratio, type: number, index: true }
      - { name: weight, type: double, index: true }
      - { name: price, type: decimal, index: true }
      - { name: is_new, type: boolean, index: true }
      - { name: token, type: uuid, index: true }
      - { name: bytes, type: varbinary, is_nullable: true, index: true }
      - { name: details, type: any, is_nullable: true }
    # Tarantool 2.6 cannot move bytes and whole doubles to another shard, so only even ids have them.
    rows:
      - [1, 4294967297, -2, 0.5, '120', false, 00000000-0000-4000-8000-000000000001, null, null]
      - [
          2,
          9007199254740991,
          0.1,
          2,
          '-0.050',
          true,
          6a8f5a1e-52a4-4f8b-a0a1-d80c9f7b1234,
          /wA=,
          '[1,{"a":null}]',
        ]
      - [3, 0, 7, -1.5, '9.99', true, f47ac10b-58cc-4372-a567-0e02b2c3d479, null, '"text"']
      - [4, 4294967296, 1.5, 1, '120.0', false, 6a8f5a1e-52a4-4f8b-a0a1-d80c9f7b1235, aGk=, '{}']
  fines:
    sharding_key: [card]
    key: [card, amount]
    fields:
      - { name: amount, type: decimal }
      - { name: card, type: uuid }
    rows: [['120', 6a8f5a1e-52a4-4f8b-a0a1-d80c9f7b1234], ['-0.050', 6a8f5a1e-52a4-4f8b-a0a1-d80c9f7b1234]]
  tickets:
    sharding_key: [id]
    fields:
      - { name: id, type: unsigned }
      - { name: status, type: string, values: [OPEN, in-progress, DONE], index: true }
    rows: [[1, in-progress], [2, OPEN], [3, DONE]]
  drafts:
    sharding_key: [id]
    fields:
      - { name: id, type: unsigned }
      - { name: text, type: string, is_nullable: true, max: 8 }
      - { name: status, type: string, values: [OPEN, in-progress], default: OPEN }
      - { name: big, type: integer, is_nullable: true, min: -9223372036854775808, max: 9223372036854775807 }
      - { name: weight, type: double, is_nullable: true }
      - { name: price, type: decimal, is_nullable: true }
      - { name: bytes, type: varbinary, is_nullable: true }
      - { name: details, type: map, is_nullable: true }

cases:
  each type has its form in GraphQL:
    request: '{ sample(id: 2) { big ratio weight price isNew token bytes details } }'
    data:
      sample:
        big: '9007199254740991'
        ratio: 0.1
        weight: 2
        price: '-0.050'
        isNew: true
        token: 6a8f5a1e-52a4-4f8b-a0a1-d80c9f7b1234
        bytes: /wA=
        details: [1, { a: null }]
  JSON is any value:
    request: '{ a: sample(id: 1) { details } b: sample(id: 3) { details } c: sample(id: 4) { details } }'
    data: { a: { details: null }, b: { details: text }, c: { details: {} } }
  each type is ordered by its values:
    list: samples
    orderedBy:
      BIG: [3, 4, 1, 2]
      RATIO: [1, 2, 4, 3]
      WEIGHT: [3, 1, 4, 2]
      PRICE: [2, 3, 1, 4]
      IS_NEW: [1, 4, 2, 3]
      TOKEN: [1, 2, 4, 3]
      BYTES: [1, 3, 4, 2]
      PRICE DESC, WEIGHT: [1, 4, 3, 2]
  integers beyond 32 bits are compared:
    { list: 'samples(filter: { big: { gt: 4294967296, lte: "18446744073709551615" } })', ids: [1, 2] }
  numbers are compared whether they are whole or not:
    - { list: 'samples(filter: { ratio: { gte: 0.1, lt: 7 } })', ids: [2, 4] }
    - { list: 'samples(filter: { weight: { in: [2, 0.5] } })', ids: [1, 2] }
    - { list: 'samples(filter: { weight: { lt: 2 }, price: { gt: "10" } })', ids: [1, 4] }
  decimals are equal whatever their scale: { list: 'samples(filter: { price: { eq: 120 } })', ids: [1, 4] }
  booleans, uuids and bytes are compared:
    - { list: 'samples(filter: { isNew: { ne: true } })', ids: [1, 4] }
    - { list: 'samples(filter: { token: { eq: "6A8F5A1E-52A4-4F8B-A0A1-D80C9F7B1234" } })', ids: [2] }
    - { list: 'samples(filter: { bytes: { in: ["aGk=", "AA=="] } })', ids: [4] }
  a decimal in a key is found whatever its scale:
    - request: '{ fine(id: "6a8f5a1e-52a4-4f8b-a0a1-d80c9f7b1234:-0.05") { amount } }'
      data: { fine: { amount: '-0.050' } }
    - request: '{ fines(last: 1) { nodes { amount } } }'
      data: { fines: { nodes: [{ amount: '120' }] } }
  an enum has names in GraphQL, and the order of its stored texts:
    - { request: '{ ticket(id: 1) { status } }', data: { ticket: { status: in_progress } } }
    - list: 'tickets(filter: { status: { in: [in_progress, DONE] } })'
      ids: [1, 3]
      orderedBy: { STATUS: [3, 1] }
  values are written, read and expected without a change:
    - request: |-
        mutation ($details: JSON) { addDraft(input: {
          id: 1, status: in_progress, big: "-9007199254740993", weight: 3, price: "12.50", bytes: "/wA=", details: $details
        }) { draft { status big weight price bytes details } } }
      variables: { details: { a: [1, {}, null] } }
      data:
        addDraft:
          draft:
            &written {
              status: in_progress,
              big: '-9007199254740993',
              weight: 3,
              price: '12.50',
              bytes: /wA=,
              details: { a: [1, {}, null] },
            }
    - request: |-
        mutation { updateDraft(input: {
          id: 1, text: "x", expected: { status: in_progress, big: "-9007199254740993", weight: 3, price: 12.5, bytes: "/wA=" }
        }) { draft { status big weight price bytes details } } }
      data: { updateDraft: { draft: *written } }
    - { request: '{ draft(id: 1) { status big weight price bytes details } }', data: { draft: *written } }
  an omitted value is the default, or null:
    request: 'mutation { addDraft(input: { id: 2 }) { draft { status text } } }'
    data: { addDraft: { draft: { status: OPEN, text: null } } }
  texts are stored in one form, unless the space is of another program:
    request: 'mutation { addDraft(input: { id: 3, text: " Zoe\u0308 " }) { draft { text } } }'
    data: { addDraft: { draft: { text: Zoë } } }
    except:
      existing: { data: { addDraft: { draft: { text: " Zoe\u0308 " } } } }
  a value beyond its limit is invalid:
    request: 'mutation { addDraft(input: { id: 4, text: "123456789", big: "9223372036854775808" }) { bookmark } }'
    errors:
      - code: BAD_USER_INPUT
        errors: [{ field: input.text, code: INVALID }, { field: input.big, code: INVALID }]
