spaces:
  holidays:
    sharding_key: [id]
    fields:
      - { name: id, type: unsigned }
      - { name: day, type: date, index: true }
    rows: [[1, '2026-12-25'], [2, '2024-02-29'], [3, '0999-01-01'], [4, '2026-05-01']]

cases:
  days are ordered and compared:
    - { list: holidays, orderedBy: { DAY: [3, 2, 4, 1] } }
    - { list: 'holidays(filter: { day: { gt: "2024-02-29", lte: "2026-05-01" } })', ids: [4] }
    - { list: 'holidays(filter: { day: { in: ["2024-02-29", "2025-01-01"] } })', ids: [2] }
  a day is written and expected:
    request: 'mutation { updateHoliday(input: { id: 1, day: "2026-12-26", expected: { day: "2026-12-25" } }) { holiday { day } } }'
    data: { updateHoliday: { holiday: { day: '2026-12-26' } } }
  a day must exist, and has no time:
    - request: 'mutation { addHoliday(input: { id: 9, day: "2026-02-29" }) { bookmark } }'
      errors: [{ code: BAD_USER_INPUT, errors: [{ field: input.day, code: INVALID }] }]
    - request: 'mutation { addHoliday(input: { id: 9, day: "2026-01-31T12:00:00Z" }) { bookmark } }'
      errors: [{ code: BAD_USER_INPUT, message: without a time }]
