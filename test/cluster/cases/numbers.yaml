without: plain
spaces:
  meters:
    fields:
      - { name: id, type: unsigned }
    derived:
      units: { sum: readings.units }
      cost: { sum: readings.cost }
    rows: [[1], [2], [3]]
  readings:
    fields:
      - { name: id, type: unsigned }
      - { name: meter_id, type: unsigned, references: meters }
      - { name: data, type: map }
    derived:
      units: { from: data.n, type: integer }
      natural: { from: data.n, type: unsigned }
      cost: { from: data.n, type: decimal }
      share: { from: data.n, type: double }
    rows:
      - [1, 1, '{"n":3000000000}']
      - [2, 1, '{"n":"9007199254740993"}']
      - [3, 1, '{"n":-1}']
      - [4, 1, '{"n":"none"}']
      - [5, 2, '{"n":0.30000000000000004}']
      - [6, 3, '{"n":1e300}']
      - [7, 3, '{"n":1}']
      - [8, 1, '{"n":1000000000000001}']
  factors:
    fields:
      - { name: id, type: unsigned }
      - { name: a, type: decimal }
      - { name: b, type: decimal }
    derived:
      plus: { add: [a, b] }
      minus: { subtract: [a, b] }
      times: { multiply: [a, b] }
      cents: { multiply: [a, b], scale: 2 }
      third: { divide: [times, 3], scale: 2 }
    rows:
      - [1, '1.00000000000000000001', '1.00000000000000000001']
      - [2, '1.50000000000000000000', '2.00000000000000000000']
      - [3, '1000', '1e-37']
      - [4, '0', '1e-37']
      - [5, '1e-30', '1e-30']
      - [6, '1.00000000000000000001', '1.00000000000000000001']

cases:
  an integer inside JSON counts, whatever its size:
    - request: '{ meter(id: 1) { units cost } }'
      data: { meter: { units: '10007202254740993', cost: '10007202254740993' } }
    - request: '{ readings(filter: { meterId: { eq: 1 }, units: { gt: 5 } }) { nodes { id } } }'
      data: { readings: { nodes: [{ id: '1' }, { id: '2' }, { id: '8' }] } }
    - request: '{ reading(id: 1) { units cost share } }'
      data: { reading: { units: null, cost: '3000000000', share: 3000000000 } }
      errors: [{ code: INVALID_STORED_VALUE, path: [reading, units] }]
    - request: '{ readings(filter: { id: { eq: 1 } }) { groups { sum { units } } } }'
      data: { readings: { groups: [{ sum: { units: '3000000000' } }] } }
    - request: '{ readings(filter: { id: { eq: 1 } }) { groups { max { units } } } }'
      data: { readings: { groups: [{ max: { units: null } }] } }
      errors: [{ code: INVALID_STORED_VALUE }]
    - list: 'readings(filter: { id: { in: [1, 2, 3, 8] } })'
      ids: [1, 2, 3, 8]
      orderedBy: { UNITS: [3, 1, 8, 2] }
  a number inside JSON that does not fit fails only what is computed from it:
    - request: '{ reading(id: 3) { units natural } }'
      data: { reading: { units: -1, natural: null } }
      errors: [{ code: LIMIT_EXCEEDED, path: [reading, natural], message: 'natural of row 3 of readings' }]
    - request: '{ reading(id: 5) { units cost share } }'
      data: { reading: { units: null, cost: '0.30000000000000004', share: 0.30000000000000004 } }
      errors: [{ code: LIMIT_EXCEEDED, path: [reading, units] }]
    - request: '{ meter(id: 3) { id units } }'
      data: { meter: { id: '3', units: null } }
      errors: [{ code: LIMIT_EXCEEDED, path: [meter, units], message: 'units of row 6 of readings' }]
    - request: '{ reading(id: 4) { units cost share } }'
      data: { reading: { units: null, cost: null, share: null } }
  a sum, a difference or a product of decimals is exact, unless it has a scale:
    - request: '{ factor(id: 1) { plus times cents third } }'
      data: { factor: { plus: '2.00000000000000000002', times: null, cents: '1.00', third: null } }
      errors:
        [{ code: LIMIT_EXCEEDED, path: [factor, times] }, { code: LIMIT_EXCEEDED, path: [factor, third] }]
    - request: '{ factor(id: 2) { times } }'
      data: { factor: { times: '3.000000000000000000000000000000000000' } }
    - request: '{ factor(id: 3) { plus minus cents } }'
      data: { factor: { plus: null, minus: null, cents: '0.00' } }
      errors:
        [{ code: LIMIT_EXCEEDED, path: [factor, plus] }, { code: LIMIT_EXCEEDED, path: [factor, minus] }]
    - request: '{ factor(id: 4) { third } }'
      data: { factor: { third: '0.00' } }
    - request: '{ factor(id: 5) { times cents } }'
      data: { factor: { times: null, cents: '0.00' } }
      errors: [{ code: LIMIT_EXCEEDED, path: [factor, times] }]
  the product of a removed row is exact too:
    request: 'mutation { removeFactor(input: { id: 6 }) { factor { plus times cents } } }'
    data: { removeFactor: { factor: { plus: '2.00000000000000000002', times: null, cents: '1.00' } } }
    errors: [{ code: INVALID_STORED_VALUE }]
