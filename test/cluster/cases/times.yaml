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
  chimes:
    sharding_key: [id]
    fields:
      - { name: id, type: unsigned }
      - { name: at, type: datetime }
    rows:
      - [1, '1899-12-31T23:10:00Z']
      - [2, '2026-10-03T15:40:00Z']
      - [3, '2026-10-25T00:59:59.999999999Z']
      - [4, '2026-10-25T01:00:00Z']
      - [5, '2999-12-31T23:10:00Z']
      - [6, '2999-12-31T23:20:00Z']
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
  hours, weeks and quarters follow the clocks of the zone:
    request: >-
      { chimes { groups(by: [AT_HOUR, AT_WEEK, AT_QUARTER], timeZone: "Europe/Berlin") { by { atHour atWeek atQuarter } } }
        halves: chimes(filter: { id: { in: [2, 3, 4] } }) {
          india: groups(by: [AT_HOUR], timeZone: "Asia/Kolkata") { by { atHour } count }
          island: groups(by: [AT_HOUR], timeZone: "Australia/Lord_Howe", first: 1) { by { atHour } } } }
    data:
      chimes:
        groups:
          - by: { atHour: '1900-01-01T00:00:00+01:00', atWeek: 1900-W01, atQuarter: 1900-Q1 }
          - by: { atHour: '2026-10-03T17:00:00+02:00', atWeek: 2026-W40, atQuarter: 2026-Q4 }
          - by: { atHour: '2026-10-25T02:00:00+02:00', atWeek: 2026-W43, atQuarter: 2026-Q4 }
          - by: { atHour: '2026-10-25T02:00:00+01:00', atWeek: 2026-W43, atQuarter: 2026-Q4 }
          - by: { atHour: '3000-01-01T00:00:00+01:00', atWeek: 3000-W01, atQuarter: 3000-Q1 }
      halves:
        india:
          - { by: { atHour: '2026-10-03T21:00:00+05:30' }, count: 1 }
          - { by: { atHour: '2026-10-25T06:00:00+05:30' }, count: 2 }
        island: [{ by: { atHour: '2026-10-04T02:30:00+11:00' } }]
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
