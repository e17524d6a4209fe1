# Tarantool 2.6 has neither times nor synchronous spaces.
engine: tarantool3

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

cases:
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
  a page has a changesCursor, unless the space is asynchronous:
    request: '{ alarms { changesCursor } }'
    data: { alarms: { changesCursor: $cursor } }
    except:
      existing: { data: { alarms: { changesCursor: null } } }
