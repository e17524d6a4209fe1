without: plain
spaces:
  campuses:
    singular: campus
    read: { is_secret: { eq: false } }
    write: true
    fields:
      - { name: id, type: unsigned }
      - { name: city, type: string }
      - { name: is_secret, type: boolean }
    rows: [[1, Oslo, false], [2, Rome, false], [3, Vault, true]]
  divisions:
    fields:
      - { name: id, type: unsigned }
      - { name: title, type: string, collation: unicode_ci }
      - { name: campus_id, type: unsigned, is_nullable: true, references: campuses }
    derived:
      size: { count: staffers }
      payroll: { sum: staffers.pay }
      top_pay: { max: staffers.pay }
      well_paid: { count: staffers, filter: { pay: { gt: 55 } } }
    rows: [[1, Sales, 1], [2, legal, 2], [3, Labs, 3], [4, Empty, null]]
  staffers:
    read: { is_hidden: { eq: false } }
    indexes: [[division_id, pay]]
    write: true
    fields:
      - { name: id, type: unsigned }
      - { name: login, type: string, unique: true }
      - { name: division_id, type: unsigned, is_nullable: true, references: divisions }
      - {
          name: boss_id,
          type: unsigned,
          is_nullable: true,
          references: staffers,
          inverse: reports,
          tree: true,
        }
      - { name: is_hidden, type: boolean }
      - name: pay
        type: decimal
        index: true
        read: { or: [{ login: { claim: sub } }, { ancestors: { login: { claim: sub } } }] }
      - { name: custom, type: map, is_nullable: true }
    derived:
      division_title: { from: division.title }
      city: { from: division.campus.city }
      boss_pay: { from: boss.pay }
      keycard_code: { from: keycard.code }
      shirt: { from: custom.shirt, type: string }
      shoe: { from: custom.sizes.shoe, type: integer }
      seen_at: { from: custom.seen, type: datetime }
      report_count: { count: reports }
      team_size: { count: descendants }
      level: { count: ancestors }
      yearly: { multiply: [pay, 12] }
    rows:
      - [
          1,
          ann,
          1,
          null,
          false,
          '100',
          '{"shirt":"M","seen":"2026-01-31T12:00:00+01:00","sizes":{"shoe":41}}',
        ]
      - [2, bob, 2, 1, false, '80', '{"shirt":5,"seen":true,"sizes":{"shoe":"42"}}']
      - [3, cid, 3, 2, true, '70']
      - [4, dan, 3, 3, false, '60.5']
      - [5, eve, 1, 1, false, '50']
      - [6, fay, null, 2, false, '40']
  keycards:
    read: true
    write: true
    fields:
      - { name: id, type: unsigned }
      - { name: staffer_id, type: unsigned, references: staffers, unique: true, inverse_row: keycard }
      - { name: code, type: string, permission: 'codes:read' }
    rows: [[1, 2, B2], [2, 5, A5]]
  chits:
    sharding_key: [id]
    fields:
      - { name: id, type: unsigned }
      - { name: division_id, type: unsigned, references: divisions }
      - { name: price, type: decimal }
      - { name: quantity, type: unsigned }
    derived:
      amount: { multiply: [price, quantity] }
      rest: { subtract: [amount, 0.1] }
    rows: [[1, 1, '0.1', 3], [2, 2, '5', 2], [3, 2, '2.5', 1], [4, 3, '7', 7], [5, 1, '1', 1]]
  cubes:
    read: { owner: { claim: sub } }
    write: true
    fields:
      - { name: id, type: unsigned }
      - { name: owner, type: string }
      - { name: side, type: unsigned }
    derived:
      volume: { multiply: [side, side, side] }
    rows: [[1, ann, 2000001], [2, bob, 2000000000], [3, ann, 0]]
  ratios:
    fields:
      - { name: id, type: unsigned }
      - { name: divisor, type: decimal }
      - { name: factor, type: double }
    derived:
      per: { divide: [100, divisor], scale: 2 }
      twice: { multiply: [per, 2] }
      huge: { multiply: [factor, factor] }
    rows: [[1, '2', 0.5], [2, '0.000000000000000000000000000000000001', 1.5e+200], [3, '4', 0.5]]
  coffers:
    fields:
      - { name: id, type: unsigned }
      - { name: owner, type: string }
      - { name: amount, type: decimal }
      - {
          name: parent_id,
          type: unsigned,
          is_nullable: true,
          references: coffers,
          tree: true,
          read: { owner: { claim: sub } },
        }
    derived:
      total: { sum: coffers.amount }
      square: { multiply: [amount, amount] }
      inner: { count: coffers }
      nested: { count: coffers, filter: { coffers: {} } }
      rooted: { count: coffers, filter: { ancestors: { id: { eq: 1 } } } }
      forks: { count: coffers, filter: { descendants: {} } }
      tops: { count: ancestors, filter: { not: { ancestors: {} }, descendants: { id: { eq: 5 } } } }
      placed: { count: ancestors, filter: { parent: {} } }
      size: { count: descendants }
      level: { count: ancestors }
    rows:
      - [1, ann, '1']
      - [2, ann, '100', 1]
      - [3, ann, '1e-37', 1]
      - [4, bob, '1', 2]
      - [5, ann, '9000000000000000000000000000000000000', 4]
      - [6, ann, '9000000000000000000000000000000000000', 4]
  specimens:
    singular: specimen
    fields:
      - { name: id, type: unsigned }
      - { name: stage, type: string, values: [in-use, LOST] }
      - { name: is_dry, type: boolean }
      - { name: token, type: uuid }
      - { name: found_on, type: date }
      - { name: mass, type: double }
      - { name: photo, type: varbinary }
      - { name: notes, type: map }
    rows:
      - [1, in-use, false, f0000000-0000-4000-8000-000000000000, '2026-05-01', 1.0e+22, aGk=, '{"by":"ÅSA"}']
      - [2, LOST, true, 10000000-0000-4000-8000-000000000000, '2026-01-01', 0.5, YQ==, '{"by":"bo"}']
  vials:
    fields:
      - { name: id, type: unsigned }
      - { name: specimen_id, type: unsigned, is_nullable: true, references: specimens }
    derived:
      stage: { from: specimen.stage }
      is_dry: { from: specimen.is_dry }
      token: { from: specimen.token }
      found_on: { from: specimen.found_on }
      mass: { from: specimen.mass }
      photo: { from: specimen.photo }
      notes: { from: specimen.notes }
      finder: { from: specimen.notes.by, type: string, collation: unicode_ci }
      source_id: { from: specimen.id }
    rows: [[1, 1], [2, 2], [3, null], [4, 1]]

cases:
  a derived field has the type of the field that it shows:
    - request: '{ vial(id: 1) { stage isDry token foundOn mass photo notes finder sourceId } }'
      data:
        vial:
          stage: in_use
          isDry: false
          token: f0000000-0000-4000-8000-000000000000
          foundOn: '2026-05-01'
          mass: 1.0e+22
          photo: aGk=
          notes: { by: ÅSA }
          finder: ÅSA
          sourceId: '1'
    - list: vials
      ids: [1, 2, 3, 4]
      orderedBy:
        STAGE: &secondFirst [3, 2, 1, 4]
        TOKEN: *secondFirst
        FOUND_ON: *secondFirst
        MASS: *secondFirst
        PHOTO: *secondFirst
        IS_DRY: &firstFirst [3, 1, 4, 2]
        FINDER: *firstFirst
        SOURCE_ID: *firstFirst
    - list: 'vials(filter: { stage: { ne: LOST }, isDry: { eq: false }, finder: { eq: "asa" }, sourceId: { in: [1] } })'
      ids: [1, 4]
    - request: |
        { vials {
          a: groups(by: [STAGE, IS_DRY, FOUND_ON_QUARTER], orderBy: { sum: MASS, direction: DESC }, first: 1) { by { stage isDry foundOnQuarter } }
          b: groups(by: [SOURCE_ID, TOKEN], orderBy: { max: FOUND_ON, direction: DESC }, first: 1) { by { source { id } } sum { mass } }
        } }
      data:
        vials:
          a: [{ by: { stage: in_use, isDry: false, foundOnQuarter: 2026-Q2 } }]
          b: [{ by: { source: { id: '1' } }, sum: { mass: 2.0e+22 } }]
  a derived field has what the caller would get by following the relation:
    claims: &bob { sub: bob }
    request: '{ staffers { nodes { city bossPay keycardCode reportCount teamSize level yearly } } }'
    data:
      staffers:
        nodes:
          - {
              city: Oslo,
              bossPay: null,
              keycardCode: null,
              reportCount: 2,
              teamSize: 4,
              level: 0,
              yearly: null,
            }
          - {
              city: Rome,
              bossPay: null,
              keycardCode: B2,
              reportCount: 1,
              teamSize: 2,
              level: 1,
              yearly: '960',
            }
          - {
              city: null,
              bossPay: null,
              keycardCode: null,
              reportCount: 0,
              teamSize: 0,
              level: 2,
              yearly: '726.0',
            }
          - {
              city: Oslo,
              bossPay: null,
              keycardCode: A5,
              reportCount: 0,
              teamSize: 0,
              level: 1,
              yearly: null,
            }
          - {
              city: null,
              bossPay: '80',
              keycardCode: null,
              reportCount: 0,
              teamSize: 0,
              level: 2,
              yearly: '480',
            }
  totals leave out hidden rows and values:
    claims: *bob
    request: '{ divisions { nodes { size payroll topPay wellPaid } } }'
    data:
      divisions:
        nodes:
          - { size: 2, payroll: '0', topPay: null, wellPaid: 0 }
          - { size: 1, payroll: '80', topPay: '80', wellPaid: 1 }
          - { size: 1, payroll: '60.5', topPay: '60.5', wellPaid: 1 }
          - { size: 0, payroll: '0', topPay: null, wellPaid: 0 }
  a JSON value of another type is null:
    claims: *bob
    request: '{ a: staffer(id: 1) { shirt shoe seenAt } b: staffer(id: 2, read: { consistency: LINEARIZABLE }) { shirt shoe seenAt } }'
    data:
      {
        a: { shirt: M, shoe: 41, seenAt: '2026-01-31T11:00:00.000Z' },
        b: { shirt: null, shoe: null, seenAt: null },
      }
  a list is sorted by derived fields, and by a field with hidden values:
    claims: *bob
    list: staffers
    ids: [1, 2, 4, 5, 6]
    orderedBy:
      DIVISION_TITLE: [6, 4, 2, 1, 5]
      'CITY DESC, TEAM_SIZE': [2, 5, 1, 6, 4]
      REPORT_COUNT DESC: [1, 2, 6, 5, 4]
      PAY: [1, 5, 6, 4, 2]
      PAY DESC: [2, 4, 6, 5, 1]
      'LEVEL, PAY': [1, 5, 2, 6, 4]
  a filter tests derived fields:
    - { claims: *bob, list: 'staffers(filter: { city: { eq: "Oslo" } })', ids: [1, 5] }
    - { claims: *bob, list: 'staffers(filter: { city: { eq: "Vault" } })', ids: [] }
    - { claims: *bob, list: 'staffers(filter: { city: { isNull: true } })', ids: [4, 6] }
    - { claims: *bob, list: 'staffers(filter: { not: { bossPay: { gt: "1" } } })', ids: [1, 2, 4, 5] }
    - { claims: *bob, list: 'divisions(filter: { staffers: { shirt: { eq: "M" } } })', ids: [1] }
    - claims: *bob
      list: 'chits(filter: { or: [{ amount: { gt: "9" } }, { division: { size: { eq: 2 } } }] })'
      ids: [1, 2, 4, 5]
      orderedBy: { REST DESC: [4, 2, 5, 1] }
  groups take derived fields, and hidden values as null:
    - claims: *bob
      request: '{ staffers { groups(by: [CITY]) { by { city } count sum { pay } } } }'
      data:
        staffers:
          groups:
            - { by: { city: null }, count: 2, sum: { pay: '100.5' } }
            - { by: { city: Oslo }, count: 2, sum: { pay: null } }
            - { by: { city: Rome }, count: 1, sum: { pay: '80' } }
    - claims: *bob
      request: '{ staffers { groups { count sum { pay } max { pay } } } chits(filter: { division: { size: { eq: 2 } } }) { groups { sum { rest } } } }'
      data:
        staffers: { groups: [{ count: 5, sum: { pay: '180.5' }, max: { pay: '80' } }] }
        chits: { groups: [{ sum: { rest: '1.1' } }] }
  a derived field needs the permissions of all that it reads:
    - permissions: ['staffers:read', 'divisions:read']
      request: '{ staffers(orderBy: { field: CITY }) { totalCount } }'
      errors: [{ code: FORBIDDEN, permission: 'campuses:read' }]
    - permissions: ['staffers:read', 'keycards:read']
      request: '{ staffers(filter: { keycardCode: { eq: "B2" } }) { totalCount } }'
      errors: [{ code: FORBIDDEN, permission: 'codes:read' }]
  a walk passes through a hidden row, and no list or filter shows that row:
    - claims: *bob
      request: '{ staffer(id: 4) { pay ancestors { nodes { login descendants { totalCount } } } } }'
      data:
        staffer:
          pay: '60.5'
          ancestors:
            nodes:
              [{ login: ann, descendants: { totalCount: 4 } }, { login: bob, descendants: { totalCount: 2 } }]
    - { claims: *bob, list: 'staffers(filter: { ancestors: { login: { eq: "cid" } } })', ids: [] }
    - {
        claims: *bob,
        list: 'staffers(filter: { not: { descendants: { login: { eq: "dan" } } } })',
        ids: [4, 5, 6],
      }
  inverse_row is a single row:
    - claims: *bob
      request: '{ staffers(first: 2) { nodes { keycard { code } } } }'
      data: { staffers: { nodes: [{ keycard: null }, { keycard: { code: B2 } }] } }
    - { claims: *bob, list: 'staffers(filter: { keycard: {} })', ids: [2, 5] }
  an integer is exact or an error, and a hidden row causes no error:
    - claims: &ann { sub: ann }
      request: '{ cube(id: 1) { volume } hidden: cube(id: 2) { volume } }'
      data: { cube: { volume: '8000012000006000001' }, hidden: null }
    - {
        claims: *ann,
        list: 'cubes(filter: { volume: { gte: 0 } })',
        ids: [1, 3],
        orderedBy: { VOLUME: [3, 1] },
      }
    - claims: *bob
      request: '{ cubes { nodes { volume } } }'
      data: { cubes: { nodes: [{ volume: null }] } }
      errors: [{ code: LIMIT_EXCEEDED, limit: derivedValue }]
  an overflow fails only its own value, and has the declared name:
    request: '{ ratios { nodes { id per twice } } }'
    data:
      ratios:
        nodes:
          - { id: '1', per: '50.00', twice: '100.00' }
          - { id: '2', per: null, twice: null }
          - { id: '3', per: '25.00', twice: '50.00' }
    errors:
      - {
          code: LIMIT_EXCEEDED,
          path: [ratios, nodes, 1, per],
          message: 'The derived field per of row 2 of ratios',
        }
      - {
          code: LIMIT_EXCEEDED,
          path: [ratios, nodes, 1, twice],
          message: 'The derived field per of row 2 of ratios',
        }
  an overflow fails only its own value in a single row:
    request: '{ ratio(id: 2) { id per huge } }'
    data: { ratio: { id: '2', per: null, huge: null } }
    errors:
      - { code: LIMIT_EXCEEDED, limit: derivedValue, path: [ratio, per] }
      - { code: LIMIT_EXCEEDED, limit: derivedValue, path: [ratio, huge] }
  an overflow fails an order, and has the declared name:
    request: '{ ratios(orderBy: { field: PER }) { nodes { id } } }'
    errors: [{ code: LIMIT_EXCEEDED, message: 'The derived field per of row 2 of ratios' }]
  a tiny amount fails only its sum and its product:
    claims: *ann
    request: '{ a: coffer(id: 1) { total square } b: coffer(id: 2) { total } c: coffer(id: 3) { square } }'
    data: { a: { total: null, square: '1' }, b: { total: '0' }, c: { square: null } }
    errors: [{ code: LIMIT_EXCEEDED, path: [a, total] }, { code: LIMIT_EXCEEDED, path: [c, square] }]
  an overflow names its row:
    - claims: *ann
      request: '{ coffers(filter: { id: { gt: 1 } }) { nodes { total } } }'
      errors:
        [
          {
            code: LIMIT_EXCEEDED,
            message: 'The derived field total of row 4 of coffers exceeds the type decimal: correct the values from which it is computed',
          },
        ]
    - claims: *ann
      request: '{ coffers(filter: { id: { in: [4, 5] } }) { nodes { square } } }'
      errors:
        [
          {
            code: LIMIT_EXCEEDED,
            message: 'The derived field square of row 5 of coffers exceeds the type decimal: correct the values from which it is computed',
          },
        ]
    - claims: *ann
      request: '{ coffer(id: 4) { id total } }'
      data: { coffer: { id: '4', total: null } }
      errors: [{ code: LIMIT_EXCEEDED, path: [coffer, total] }]
  a hidden reference counts as missing:
    claims: *ann
    request: '{ coffers(filter: { id: { in: [1, 2, 4, 5] } }) { nodes { inner nested placed size level } } }'
    data:
      coffers:
        nodes:
          - { inner: 2, nested: 0, placed: 0, size: 2, level: 0 }
          - { inner: 0, nested: 0, placed: 0, size: 0, level: 1 }
          - { inner: 2, nested: 0, placed: 0, size: 2, level: 0 }
          - { inner: 0, nested: 0, placed: 0, size: 0, level: 1 }
  a walk in the filter of a derived field stops at a hidden reference:
    claims: *ann
    request: '{ coffers(filter: { id: { in: [1, 2, 4, 5] } }) { nodes { rooted forks tops } } }'
    data:
      coffers:
        nodes:
          - { rooted: 2, forks: 0, tops: 0 }
          - { rooted: 0, forks: 0, tops: 0 }
          - { rooted: 0, forks: 0, tops: 0 }
          - { rooted: 0, forks: 0, tops: 1 }
  the result of a mutation has derived fields:
    claims: { sub: cid }
    request: 'mutation { addCube(input: { id: 9, owner: "cid", side: 2 }) { cube { volume } } }'
    data: { addCube: { cube: { volume: '8' } } }
