spaces:
  books:
    sharding_key: [id]
    indexes: [[state, year]]
    fields:
      - { name: id, type: unsigned }
      - { name: floor, type: unsigned, index: true }
      - { name: shelf, type: string, is_nullable: true, index: true }
      - { name: state, type: string }
      - { name: year, type: integer }
      - { name: note, type: string, is_nullable: true }
    rows:
      - [1, 1, s1, out, -2, n]
      - [2, 2, s2, in, -1, n]
      - [3, 0, s10, out, 0, m]
      - [4, 1, null, in, 1, n]
      - [5, 2, s1, out, 2, null]
      - [6, 0, s2, in, 0, n]
      - [7, 1, s3, out, -2, m]
      - [8, 2, null, in, -2, n]
      - [9, 0, s1, out, 1, n]
      - [10, 1, s10, in, -1, m]
      - [11, 2, s3, out, 0, n]
      - [12, 0, null, in, 2, n]

cases:
  an empty filter matches every row:
    list: 'books(filter: {})'
    ids: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12]
    orderedBy:
      FLOOR: [3, 6, 9, 12, 1, 4, 7, 10, 2, 5, 8, 11]
      SHELF: [4, 8, 12, 1, 5, 9, 3, 10, 2, 6, 7, 11]
      STATE: [8, 2, 10, 6, 4, 12, 1, 7, 3, 11, 9, 5]
  eq:
    list: 'books(filter: { floor: { eq: 1 } })'
    ids: [1, 4, 7, 10]
    orderedBy:
      FLOOR: [1, 4, 7, 10]
      SHELF: [4, 1, 10, 7]
      STATE: [10, 4, 1, 7]
  in with a repeated value, beside a field without an index:
    list: 'books(filter: { floor: { in: [2, 0, 2] }, note: { eq: "n" } })'
    ids: [2, 6, 8, 9, 11, 12]
    orderedBy:
      FLOOR: [6, 9, 12, 2, 8, 11]
      SHELF: [8, 12, 9, 2, 6, 11]
      STATE: [8, 2, 6, 12, 11, 9]
  isNull:
    list: 'books(filter: { shelf: { isNull: true } })'
    ids: [4, 8, 12]
    orderedBy:
      FLOOR: [12, 4, 8]
      SHELF: [4, 8, 12]
      STATE: [8, 4, 12]
  startsWith:
    list: 'books(filter: { shelf: { startsWith: "s1" } })'
    ids: [1, 3, 5, 9, 10]
    orderedBy:
      FLOOR: [3, 9, 1, 10, 5]
      SHELF: [1, 5, 9, 3, 10]
      STATE: [10, 1, 3, 9, 5]
  a range of the second field of an index:
    list: 'books(filter: { state: { eq: "in" }, year: { gt: -2, lte: 1 } })'
    ids: [2, 4, 6, 10]
    orderedBy:
      FLOOR: [6, 4, 10, 2]
      SHELF: [4, 10, 2, 6]
      STATE: [2, 10, 6, 4]
      YEAR DESC: [4, 6, 10, 2]
  ne and not match rows without a value:
    list: 'books(filter: { shelf: { ne: "s1" }, not: { id: { gt: 8 } } })'
    ids: [2, 3, 4, 6, 7, 8]
    orderedBy:
      FLOOR: [3, 6, 4, 7, 2, 8]
      SHELF: [4, 8, 3, 2, 6, 7]
      STATE: [8, 2, 6, 4, 7, 3]
  or has each row once:
    list: 'books(filter: { or: [{ shelf: { eq: "s2" } }, { id: { lt: 5 } }] })'
    ids: [1, 2, 3, 4, 6]
    orderedBy:
      FLOOR: [3, 6, 1, 4, 2]
      SHELF: [4, 1, 3, 2, 6]
      STATE: [2, 6, 4, 1, 3]
  isNull false excludes the rows that ne matches without a value:
    list: 'books(filter: { shelf: { ne: "s1", isNull: false } })'
    ids: [2, 3, 6, 7, 10, 11]
  a range never matches null:
    list: 'books(filter: { shelf: { lt: "s2" } })'
    ids: [1, 3, 5, 9, 10]
  not of a range matches null:
    list: 'books(filter: { not: { shelf: { gte: "s10" } } })'
    ids: [1, 4, 5, 8, 9, 12]
  contains:
    list: 'books(filter: { shelf: { contains: "0" } })'
    ids: [3, 10]
  texts are compared by their bytes:
    list: 'books(filter: { shelf: { in: ["S1", "s3"] } })'
    ids: [7, 11]
  a range of ids:
    list: 'books(filter: { id: { gte: 3, lt: 7 } })'
    ids: [3, 4, 5, 6]
    orderedBy:
      ID DESC: [6, 5, 4, 3]
      FLOOR: [3, 6, 4, 5]
  a list of ids:
    list: 'books(filter: { id: { in: [11, 2, 999, 2] } })'
    ids: [2, 11]
  one id:
    list: 'books(filter: { id: { eq: 5 } })'
    ids: [5]
  the limits of a field do not apply to its conditions:
    list: 'books(filter: { id: { gt: 0 }, floor: { gt: -1, lt: 1 } })'
    ids: [3, 6, 9, 12]
  a contradiction matches no row:
    list: 'books(filter: { floor: { gt: 1, lt: 1 } })'
    ids: []
  an empty in matches no row:
    list: 'books(filter: { floor: { in: [] } })'
    ids: []
  an empty or matches no row:
    list: 'books(filter: { or: [] })'
    ids: []
  an empty and matches every row:
    list: 'books(filter: { and: [] })'
    ids: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12]
  not of an empty filter matches no row:
    list: 'books(filter: { not: {} })'
    ids: []
  and repeats a field:
    list: 'books(filter: { and: [{ floor: { gte: 1 } }, { floor: { in: [0, 2] } }] })'
    ids: [2, 5, 8, 11]
  combinations are nested:
    list: 'books(filter: { floor: { ne: 0 }, or: [{ not: { state: { eq: "in" } } }, { and: [{ id: { gt: 8 } }] }] })'
    ids: [1, 5, 7, 10, 11]
  an empty condition is ignored, and so is a not that has only such:
    list: 'books(filter: { floor: { eq: 2 }, shelf: {}, not: { id: {} } })'
    ids: [2, 5, 8, 11]
  a part of or whose variable is omitted is ignored:
    request: 'query ($shelf: String) { books(filter: { or: [{ shelf: { eq: $shelf } }, { floor: { eq: 0 } }] }) { totalCount } }'
    data: { books: { totalCount: 4 } }
  a filter whose only key has an omitted variable is ignored, unlike an empty filter:
    - request: 'query ($state: StringFilter) { books(filter: { or: [{ state: $state }, { floor: { eq: 0 } }] }) { totalCount } }'
      data: { books: { totalCount: 4 } }
    - request: 'query ($state: StringFilter) { books(filter: { floor: { eq: 0 }, not: { state: $state } }) { totalCount } }'
      data: { books: { totalCount: 4 } }
    - request: 'query ($text: String) { books(filter: { not: { or: { search: $text } } }) { totalCount } }'
      data: { books: { totalCount: 12 } }
    - request: 'query ($state: StringFilter) { books(filter: { state: $state, or: [{}, { floor: { eq: 0 } }] }) { totalCount } }'
      data: { books: { totalCount: 12 } }
  a condition with null is refused:
    - request: 'query ($shelf: String) { books(filter: { shelf: { eq: $shelf } }) { totalCount } }'
      variables: { shelf: null }
      errors: [{ code: BAD_USER_INPUT, field: filter.shelf.eq, message: isNull }]
    - request: '{ books(filter: { shelf: null }) { totalCount } }'
      errors: [{ code: BAD_USER_INPUT, field: filter.shelf }]
  a field without an index is tested row by row:
    list: 'books(filter: { note: { eq: "m" } })'
    ids: [3, 7, 10]
  the filter is a variable:
    request: 'query ($filter: BookFilter) { books(filter: $filter) { nodes { id shelf } } }'
    variables: { filter: { id: { in: ['4', 5] } } }
    data: { books: { nodes: [{ id: '4', shelf: null }, { id: '5', shelf: s1 }] } }
  an id that is no number is invalid:
    list: 'books(filter: { id: { eq: "x" } })'
    errors: [{ code: BAD_USER_INPUT, field: filter.id.eq }]
  a filter of more than 10 levels is invalid:
    request: 'query ($filter: BookFilter) { books(filter: $filter) { totalCount } }'
    variables:
      filter:
        {
          not:
            {
              not:
                { not: { not: { not: { not: { not: { not: { not: { not: { not: { not: {} } } } } } } } } } },
            },
        }
    errors: [{ code: BAD_USER_INPUT }]
