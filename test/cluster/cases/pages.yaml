spaces:
  steps:
    sharding_key: [id]
    fields:
      - { name: id, type: unsigned }
      - { name: level, type: unsigned, index: true }
    rows: [[1, 2], [2, 1], [3, 2], [4, 1], [5, 2], [6, 1]]
  days:
    sharding_key: [id]
    fields: [{ name: id, type: unsigned }]
    rows:
      [
        [1],
        [2],
        [3],
        [4],
        [5],
        [6],
        [7],
        [8],
        [9],
        [10],
        [11],
        [12],
        [13],
        [14],
        [15],
        [16],
        [17],
        [18],
        [19],
        [20],
        [21],
      ]
  voids:
    sharding_key: [id]
    fields: [{ name: id, type: unsigned }]
  visits:
    sharding_key: [id]
    fields: [{ name: id, type: unsigned }]
    rows: [[2], [3], [4], [6]]

cases:
  a page has 20 rows by default:
    - request: '{ days { pageInfo { hasNextPage endCursor } } }'
      data: { days: { pageInfo: { hasNextPage: true, endCursor: $end } } }
    - request: 'query ($end: String) { days(after: $end) { nodes { id } } }'
      data: { days: { nodes: [{ id: '21' }] } }
  an empty space has an empty page:
    request: '{ voids { totalCount nodes { id } edges { cursor } pageInfo { hasNextPage hasPreviousPage startCursor endCursor } } }'
    data:
      voids:
        totalCount: 0
        nodes: []
        edges: []
        pageInfo: { hasNextPage: false, hasPreviousPage: false, startCursor: null, endCursor: null }
  the cursors of a page are those of its edges, and bound other pages:
    - request: '{ steps(first: 5) { edges { cursor } pageInfo { startCursor endCursor hasPreviousPage } } }'
      data:
        steps:
          edges:
            [{ cursor: $one }, { cursor: $two }, { cursor: $three }, { cursor: $four }, { cursor: $five }]
          pageInfo: { startCursor: $one, endCursor: $five, hasPreviousPage: false }
    - request: |-
        query ($one: String, $five: String) {
          all: steps(after: $one, before: $five) { ...page }
          first: steps(first: 2, after: $one, before: $five) { ...page }
          last: steps(last: 2, after: $one, before: $five) { ...page }
          none: steps(after: $five, before: $one) { nodes { id } }
        }
        fragment page on StepConnection { totalCount nodes { id } }
      data:
        all: { totalCount: 6, nodes: [{ id: '2' }, { id: '3' }, { id: '4' }] }
        first: { totalCount: 6, nodes: [{ id: '2' }, { id: '3' }] }
        last: { totalCount: 6, nodes: [{ id: '3' }, { id: '4' }] }
        none: { nodes: [] }
    - request: |-
        query ($one: String, $five: String) {
          middle: steps(first: 1, after: $one) { ...info }
          end: steps(first: 1, after: $five) { ...info }
          start: steps(last: 9, before: $five) { ...info }
          bounded: steps(first: 4, before: $five) { ...info }
        }
        fragment info on StepConnection { pageInfo { hasPreviousPage hasNextPage } }
      data:
        middle: { pageInfo: { hasPreviousPage: true, hasNextPage: true } }
        end: { pageInfo: { hasPreviousPage: true, hasNextPage: false } }
        start: { pageInfo: { hasPreviousPage: false, hasNextPage: true } }
        bounded: { pageInfo: { hasPreviousPage: false, hasNextPage: false } }
  a cursor is valid in the reverse of its order, and in no other:
    - request: '{ steps(first: 4, orderBy: { field: LEVEL }) { pageInfo { endCursor } } }'
      data: { steps: { pageInfo: { endCursor: $end } } }
    - request: 'query ($end: String) { steps(after: $end, orderBy: { field: LEVEL, direction: DESC }) { nodes { id } } }'
      data: { steps: { nodes: [{ id: '6' }, { id: '4' }, { id: '2' }] } }
    - request: 'query ($end: String) { steps(after: $end) { nodes { id } } }'
      errors: [{ code: BAD_USER_INPUT, field: after }]
  a list continues after the row of its cursor is removed:
    - request: '{ visits(first: 2) { pageInfo { endCursor } } }'
      data: { visits: { pageInfo: { endCursor: $end } } }
    - request: 'mutation { removeVisit(input: { id: 3 }) { visit { id } } }'
      data: { removeVisit: { visit: { id: '3' } } }
    - request: 'query ($end: String) { visits(after: $end) { nodes { id } } }'
      data: { visits: { nodes: [{ id: '4' }, { id: '6' }] } }
  a text that is no cursor is invalid:
    request: '{ steps(before: "x") { nodes { id } } }'
    errors: [{ code: BAD_USER_INPUT, field: before }]
  a page has 1 to 200 rows, from one end:
    - { request: '{ steps(first: 0) { totalCount } }', errors: [{ code: BAD_USER_INPUT, field: first }] }
    - { request: '{ steps(last: 201) { totalCount } }', errors: [{ code: BAD_USER_INPUT, field: last }] }
    - { request: '{ steps(first: 1, last: 1) { totalCount } }', errors: [{ code: BAD_USER_INPUT }] }
  counts are asked alone, and several at once:
    request: |-
      {
        all: steps { totalCount }
        eq: steps(filter: { level: { eq: 1 } }) { totalCount }
        range: steps(filter: { id: { gt: 2 }, level: { gte: 2 } }) { totalCount }
        or: steps(filter: { or: [{ id: { gt: 4 } }, { id: { in: [1, 6] } }] }) { totalCount }
        none: steps(filter: { level: { eq: 9 } }) { totalCount }
        days(first: 1) { totalCount }
      }
    data:
      all: { totalCount: 6 }
      eq: { totalCount: 3 }
      range: { totalCount: 2 }
      or: { totalCount: 3 }
      none: { totalCount: 0 }
      days: { totalCount: 21 }
  a list asks every shard:
    request: '{ steps { answeredBy } }'
    data: { steps: { answeredBy: a1 } }
    except:
      sharded: { data: { steps: { answeredBy: 'a1, b1' } } }
  a list of one sharding key asks one shard:
    request: '{ steps(filter: { id: { eq: 1 } }) { answeredBy } }'
    data: { steps: { answeredBy: a1 } }
    except:
      plain-sharded: { data: { steps: { answeredBy: a1 } } } # The hash of 1 is another bucket.
      sharded: { data: { steps: { answeredBy: b1 } } }
  a filter that no row can match asks no node:
    request: '{ steps(filter: { level: { in: [] } }) { answeredBy changesCursor totalCount } }'
    data: { steps: { answeredBy: null, changesCursor: null, totalCount: 0 } }
  a replica read lists the rows:
    list: 'steps(read: { consistency: REPLICA })'
    ids: [1, 2, 3, 4, 5, 6]
  a linearizable list needs the role and one replica set:
    list: 'steps(read: { consistency: LINEARIZABLE }, filter: { level: { ne: 1 } })'
    ids: [1, 3, 5]
    except:
      sharded: { errors: [{ code: BAD_USER_INPUT }] }
      plain: { errors: [{ code: NOT_AVAILABLE, message: read with LEADER }] }
