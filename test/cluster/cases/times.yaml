# On Tarantool 2.6, only the spaces of this project can have times.
withoutOnTarantool2: existing

spaces:
  alarms:
    sharding_key: [id]
    fields:
      - { name: id, type: unsigned }
      - { name: at, type: datetime, index: true }
    rows:
      - [1, '2026-01-31T12:00:00.000000001Z']
      - [2, '2026-01-31T13:00:00+01:00']
      - [3, '1950-01-01T00:00:00.5Z']
      - [4, '2026-01-31T12:00:00Z']
  jottings:
    sharding_key: [id]
    fields:
      - { name: id, type: unsigned }
      - { name: word, type: string, default: now }
      - { name: day, type: date, default: now }
      - { name: created_at, type: datetime, default: now }
      - { name: updated_at, type: datetime, default: now, on_update: now }
    rows: [[1, early, '2026-01-31', '2026-01-31T12:00:00Z', '2999-01-01T00:00:00.0005Z']]

cases:
  times are grouped by their periods in a zone:
    - request: >-
        { alarms(filter: { id: { lte: 4 } }) {
          utc: groups(by: [AT_DAY]) { by { atDay } count min { at } max { at } }
          samoa: groups(by: [AT_YEAR, AT_MONTH], timeZone: "Pacific/Apia") { by { atYear atMonth } }
          fixed: groups(by: [AT_DAY], timeZone: "-12:30") { by { atDay } } } }
      data:
        alarms:
          utc:
            - {
                by: { atDay: '1950-01-01' },
                count: 1,
                min: &early { at: '1950-01-01T00:00:00.500Z' },
                max: *early,
              }
            - {
                by: { atDay: '2026-01-31' },
                count: 3,
                min: { at: '2026-01-31T12:00:00.000Z' },
                max: { at: '2026-01-31T12:00:00.000000001Z' },
              }
          samoa: [{ by: { atYear: 1949, atMonth: 1949-12 } }, { by: { atYear: 2026, atMonth: 2026-02 } }]
          fixed: [{ by: { atDay: '1949-12-31' } }, { by: { atDay: '2026-01-30' } }]
    - request: '{ alarms { groups(by: [AT_DAY], timeZone: "Berlin") { count } } }'
      errors: &noZone [{ code: BAD_USER_INPUT, message: timeZone must be a name }]
    - { request: '{ alarms { groups(by: [AT_DAY], timeZone: "BST") { count } } }', errors: *noZone }
  a time is in UTC, with up to nanoseconds:
    request: '{ alarms(first: 2) { nodes { at } } }'
    data:
      { alarms: { nodes: [{ at: '2026-01-31T12:00:00.000000001Z' }, { at: '2026-01-31T12:00:00.000Z' }] } }
  times are ordered and compared whatever their offset:
    - { list: alarms, orderedBy: { AT: [3, 2, 4, 1] } }
    - { list: 'alarms(filter: { at: { eq: "2026-01-31T07:00:00-05:00" } })', ids: [2, 4] }
    - { list: 'alarms(filter: { at: { gt: "2026-01-31 12:00:00Z" } })', ids: [1] }
  a time is written and expected:
    request: |-
      mutation { updateAlarm(input: { id: 4, at: "2026-01-31T14:00:00+02:00", expected: { at: "2026-01-31T12:00:00Z" } }) {
        alarm { at } } }
    data: { updateAlarm: { alarm: { at: '2026-01-31T12:00:00.000Z' } } }
  a bound can be beyond the years that Tarantool 2.6 stores:
    list: 'alarms(filter: { at: { gt: "-000001-01-01T00:00:00Z", lte: "+012026-01-01T00:00:00Z", ne: "+012026-01-01T00:00:00Z" } })'
    ids: [1, 2, 3, 4]
  a new row gets the time of the leader, and a retry the same:
    - request: &add 'mutation { addJotting(input: { id: 5, idempotencyKey: "jotting" }) { jotting { id word day createdAt updatedAt } } }'
      data:
        &added { addJotting: { jotting: { id: $id, word: now, day: $day, createdAt: $at, updatedAt: $at } } }
    - { request: *add, data: *added }
    - request: &edit |
        mutation ($id: ID!, $at: DateTime) {
          updateJotting(input: { id: $id, word: "later", expected: { updatedAt: $at } }) { jotting { createdAt } }
        }
      data: { updateJotting: { jotting: { createdAt: $at } } }
    - { request: *edit, errors: [{ code: JOTTING_CHANGED }] }
  the time of an update advances, even if the clock is behind:
    request: 'mutation { updateJotting(input: { id: 1, word: "late" }) { jotting { updatedAt } } }'
    data: { updateJotting: { jotting: { updatedAt: '2999-01-01T00:00:00.001Z' } } }
  no client sets it:
    request: 'mutation { updateJotting(input: { id: 1, updatedAt: "2026-01-31T12:00:00Z" }) { bookmark } }'
    errors: [{ code: GRAPHQL_VALIDATION_FAILED }]
