spaces:
  patrons:
    read: { or: [{ permission: 'patrons:write' }, { name: { claim: sub } }] }
    write: true
    fields:
      - { name: id, type: unsigned }
      - { name: name, type: string }
    rows: [[1, ann], [2, bob], [3, cy]]
  receipts:
    sharding_key: [id]
    read: { or: [{ permission: 'receipts:write' }, { country: { claim: country } }] }
    write: true
    fields:
      - { name: id, type: unsigned }
      - { name: patron_id, type: unsigned, references: patrons }
      - { name: country, type: string, index: true, is_nullable: true }
      - { name: city, type: string, collation: unicode_ci }
      - { name: day, type: date, index: true }
      - { name: total, type: decimal }
      - { name: items, type: integer, min: -100, max: 100, is_nullable: true }
      - { name: weight, type: number, permission: 'weights:read' }
      - name: tip
        type: integer
        min: 0
        max: 100
        read: { or: [{ permission: 'receipts:write' }, { city: { eq: Oslo } }] }
    rows:
      - [1, 1, Norway, Oslo, '2025-12-31', '0.10', 1, 0.5, 1]
      - [2, 1, Norway, OSLO, '2026-01-01', '0.20', -3, 1.5, 2]
      - [3, 2, Brazil, Rio, '2026-01-31', '12345678901234567890123456789012345678', null, 2, 3]
      - [4, 2, Brazil, Rio, '2026-02-01', '0.005', null, 3, 4]
      - [5, 1, null, Atlantis, '2026-02-01', '-7', 4, 4, 5]
      - [6, 2, Norway, Bergen, '2026-02-02', '123456789012.345', 6, 5, 6]
  gauges:
    sharding_key: [id]
    fields:
      - { name: id, type: unsigned }
      - { name: reading, type: unsigned, min: 0, max: 18446744073709551615 }
    rows: [[1, 9007199254740991], [2, 9007199254740991], [3, 9007199254740991], [4, 2]]

cases:
  without by, all rows are one group, and decimals are exact:
    request: '{ receipts(first: 1) { groups { count sum { total items weight } average { items weight } min { total day } max { country } } } }'
    data:
      receipts:
        groups:
          - count: 6
            sum: { total: '12345678901234567890123456912469134683.650', items: '8', weight: 16 }
            average: { items: 2, weight: 2.6666666666666665 }
            min: { total: '-7', day: '2025-12-31' }
            max: { country: Norway }
  sums of large integers are exact:
    request: '{ gauges { groups { sum { reading } average { reading } max { reading } } } }'
    data:
      gauges:
        groups:
          - sum: { reading: '27021597764222975' }
            average: { reading: '6755399441055743.75' }
            max: { reading: '9007199254740991' }
  no row is one group without totals, or with by none:
    request: '{ receipts(filter: { country: { eq: "Peru" } }) { all: groups { count sum { total } } none: groups(by: [CITY]) { count } } }'
    data: { receipts: { all: [{ count: 0, sum: { total: null } }], none: [] } }
  groups are ordered by their keys, with null first:
    request: '{ receipts { groups(by: [COUNTRY]) { by { country } count } } }'
    data:
      receipts:
        groups:
          - { by: { country: null }, count: 1 }
          - { by: { country: Brazil }, count: 2 }
          - { by: { country: Norway }, count: 3 }
  groups have pages:
    request: '{ receipts { groups(by: [COUNTRY], offset: 1, first: 1) { by { country } } } }'
    data: { receipts: { groups: [{ by: { country: Brazil } }] } }
  a key that is not in by cannot be selected:
    request: '{ receipts { groups(by: [COUNTRY], first: 1) { by { city } } } }'
    data: { receipts: { groups: [{ by: { city: null } }] } }
    errors: [{ code: BAD_USER_INPUT, message: by must have CITY }]
  a collation joins spellings:
    request: '{ receipts { groups(by: [CITY], orderBy: { count: true, direction: DESC }) { sum { items } } } }'
    data:
      {
        receipts:
          {
            groups:
              [
                { sum: { items: '-2' } },
                { sum: { items: null } },
                { sum: { items: '4' } },
                { sum: { items: '6' } },
              ],
          },
      }
  dates have months and years:
    request: '{ receipts(filter: { country: { eq: "Norway" } }) { groups(by: [DAY_YEAR, DAY_MONTH]) { by { dayYear dayMonth } count } } }'
    data:
      receipts:
        groups:
          - { by: { dayYear: 2025, dayMonth: 2025-12 }, count: 1 }
          - { by: { dayYear: 2026, dayMonth: 2026-01 }, count: 1 }
          - { by: { dayYear: 2026, dayMonth: 2026-02 }, count: 1 }
  a top list has the row of a reference, and is ordered by a total that it does not select:
    request: '{ receipts { groups(by: [PATRON_ID], orderBy: { sum: TOTAL, direction: DESC }, first: 1) { by { patronId patron { name } } } } }'
    data: { receipts: { groups: [{ by: { patronId: '2', patron: { name: bob } } }] } }
  the list of a relation has groups, also through fragments and aliases:
    request: '{ patrons { nodes { receipts { groups { ...Totals } } } } } fragment Totals on ReceiptGroup { all: sum { ... { n: items } } }'
    data:
      patrons:
        nodes:
          - { receipts: { groups: [{ all: { n: '2' } }] } }
          - { receipts: { groups: [{ all: { n: '6' } }] } }
          - { receipts: { groups: [{ all: { n: null } }] } }
  groups take a filter with or, and with a relation:
    - request: '{ receipts(filter: { or: [{ country: { eq: "Brazil" } }, { day: { lt: "2026-01-01" } }] }) { groups { sum { tip } } } }'
      data: { receipts: { groups: [{ sum: { tip: '8' } }] } }
    - request: '{ receipts(filter: { patron: { name: { eq: "ann" } } }) { groups { sum { tip } } } }'
      data: { receipts: { groups: [{ sum: { tip: '8' } }] } }
  hidden rows are in no group, and a hidden target is null:
    permissions: &some ['receipts:read', 'patrons:read']
    claims: { sub: ann, country: Norway }
    request: '{ receipts { groups(by: [PATRON_ID]) { by { patron { name } } count } } }'
    data:
      {
        receipts:
          { groups: [{ by: { patron: { name: ann } }, count: 2 }, { by: { patron: null }, count: 1 }] },
      }
  a private field is no key, order or total:
    - {
        permissions: *some,
        request: '{ receipts { groups(by: [WEIGHT]) { count } } }',
        errors: &weights [{ code: FORBIDDEN, permission: 'weights:read' }],
      }
    - {
        permissions: *some,
        request: '{ receipts { groups(orderBy: { max: WEIGHT }) { count } } }',
        errors: *weights,
      }
    - permissions: *some
      claims: { country: Norway }
      request: '{ receipts { groups { count sum { weight } } } }'
      data: { receipts: { groups: [{ count: 3, sum: { weight: null } }] } }
      errors: *weights
  a value that a rule hides is aggregated as null:
    permissions: *some
    claims: { country: Norway }
    request: '{ receipts { groups(by: [TIP]) { by { tip } } all: groups { count max { tip } } } }'
    data:
      receipts:
        groups: [{ by: { tip: null } }, { by: { tip: 1 } }, { by: { tip: 2 } }]
        all: [{ count: 3, max: { tip: 2 } }]
    except:
      plain: { errors: [{ code: FORBIDDEN, rule: 'spaces.receipts.fields[8].read' }] }
  mistakes name their argument:
    - {
        request: '{ receipts { groups(by: [CITY, CITY]) { count } } }',
        errors: [{ code: BAD_USER_INPUT, message: by must not repeat CITY }],
      }
    - {
        request: '{ receipts { groups(by: [CITY, DAY, TIP, TOTAL]) { count } } }',
        errors: [{ code: BAD_USER_INPUT, message: 3 fields at most }],
      }
    - {
        request: '{ receipts { groups(orderBy: { by: CITY }) { count } } }',
        errors: [{ code: BAD_USER_INPUT, message: orderBy.by must be one of }],
      }
    - {
        request: '{ receipts { groups(orderBy: { count: true, sum: TIP }) { count } } }',
        errors: [{ code: BAD_USER_INPUT, message: exactly one }],
      }
    - {
        request: '{ receipts { groups(first: 0) { count } } }',
        errors: [{ code: BAD_USER_INPUT, message: first must be from 1 to 2000 }],
      }

  an offset skips rows in any order, and with any filter:
    request: >-
      { a: receipts(offset: 2, first: 2) { nodes { id } pageInfo { hasPreviousPage hasNextPage } }
        b: receipts(offset: 1, orderBy: { field: DAY, direction: DESC }, filter: { day: { gte: "2026-01-31" } }) { nodes { id } }
        c: receipts(offset: 2, orderBy: { field: COUNTRY }, filter: { country: { in: ["Norway", "Brazil"] } }) { nodes { id } }
        d: receipts(offset: 1, filter: { country: { eq: "Norway" }, items: { gt: 0 } }) { nodes { id } }
        e: receipts(offset: 6) { nodes { id } totalCount pageInfo { hasPreviousPage hasNextPage } } }
    data:
      a: { nodes: [{ id: '3' }, { id: '4' }], pageInfo: { hasPreviousPage: true, hasNextPage: true } }
      b: { nodes: [{ id: '5' }, { id: '4' }, { id: '3' }] }
      c: { nodes: [{ id: '1' }, { id: '2' }, { id: '6' }] }
      d: { nodes: [{ id: '6' }] }
      e: { nodes: [], totalCount: 6, pageInfo: { hasPreviousPage: true, hasNextPage: false } }
  an offset counts only the rows of the caller:
    permissions: *some
    claims: { country: Norway }
    request: '{ receipts(offset: 2) { nodes { id } totalCount } }'
    data: { receipts: { nodes: [{ id: '6' }], totalCount: 3 } }
  an offset is not negative, and takes no cursor:
    - {
        request: '{ receipts(offset: -1) { totalCount } }',
        errors: [{ code: BAD_USER_INPUT, message: offset must be 0 or more }],
      }
    - {
        request: '{ receipts(offset: 1, last: 1) { totalCount } }',
        errors: [{ code: BAD_USER_INPUT, message: together with last }],
      }
