spaces:
  teams:
    fields:
      - { name: code, type: string }
      - { name: floor, type: unsigned, is_nullable: true, index: true }
    rows: [[a, null], ['b:1', 1], [c, 2], [d, null]]
  players:
    sharding_key: [id]
    fields:
      - { name: id, type: unsigned }
      - { name: rank, type: integer, index: true }
      - { name: team_id, type: string, is_nullable: true, references: teams }
      - { name: coach_id, type: unsigned, is_nullable: true, references: players, inverse: pupils }
    rows: [[1, 3, a, null], [2, 1, a, 1], [3, 2, 'b:1', 1], [4, 2, a, 3], [5, 1, null, 2], [6, 3, c, 1]]
  goals:
    sharding_key: [player_id]
    key: [player_id, minute]
    fields:
      - { name: player_id, type: unsigned, references: players }
      - { name: minute, type: unsigned }
    rows: [[1, 10], [1, 80], [2, 45], [6, 10]]

cases:
  a reference leads to its row, or is null:
    request: '{ a: player(id: 3) { teamId team { id floor } coach { coach { id } } } b: player(id: 5) { team { id } } }'
    data: { a: { teamId: 'b:1', team: { id: 'b:1', floor: 1 }, coach: { coach: null } }, b: { team: null } }
  each row of a page has its own references:
    request: '{ goals { nodes { player { id team { id } } } } }'
    data:
      goals:
        nodes:
          - player: { id: '1', team: { id: a } }
          - player: { id: '1', team: { id: a } }
          - player: { id: '2', team: { id: a } }
          - player: { id: '6', team: { id: c } }
  each row of a page has its own list:
    request: '{ teams { nodes { players(first: 2) { totalCount nodes { id } } } } }'
    data:
      teams:
        nodes:
          - players: { totalCount: 3, nodes: [{ id: '1' }, { id: '2' }] }
          - players: { totalCount: 1, nodes: [{ id: '3' }] }
          - players: { totalCount: 1, nodes: [{ id: '6' }] }
          - players: { totalCount: 0, nodes: [] }
  the list of a relation takes a filter, an order and a cursor:
    - request: |-
        { player(id: 1) { pupils(first: 1, filter: { rank: { gt: 1 } }, orderBy: { field: RANK, direction: DESC }) {
          totalCount edges { cursor node { id } } } } }
      data: { player: { pupils: { totalCount: 2, edges: [{ cursor: $end, node: { id: '6' } }] } } }
    - request: |-
        query ($end: String) { player(id: 1) {
          pupils(after: $end, filter: { rank: { gt: 1 } }, orderBy: { field: RANK, direction: DESC }) { nodes { id } } } }
      data: { player: { pupils: { nodes: [{ id: '3' }] } } }
  a list by the first field of a key:
    request: '{ player(id: 1) { goals(last: 1) { totalCount nodes { id minute } } } }'
    data: { player: { goals: { totalCount: 2, nodes: [{ id: '1:80', minute: 80 }] } } }
  a reference is filtered as a field:
    - { list: 'players(filter: { teamId: { eq: "a" } })', ids: [1, 2, 4], orderedBy: { RANK: [2, 4, 1] } }
    - { list: 'players(filter: { coachId: { isNull: true } })', ids: [1] }
  an empty filter by a relation matches the rows that have one:
    list: 'players(filter: { team: {} })'
    ids: [1, 2, 3, 4, 6]
  a relation whose only key has an omitted variable is ignored:
    request: |-
      query ($floor: NullableIntFilter) {
        players(filter: { team: { floor: $floor } }) { totalCount }
        player(id: 2) { pupils(filter: { team: { floor: $floor } }) { totalCount } }
      }
    data: { players: { totalCount: 6 }, player: { pupils: { totalCount: 1 } } }
  not of a relation matches the rows without one:
    list: 'players(filter: { not: { team: {} } })'
    ids: [5]
  a filter by a field of the related row:
    - { list: 'players(filter: { team: { floor: { ne: 1 } } })', ids: [1, 2, 4, 6] }
    - { list: 'players(filter: { not: { team: { floor: { eq: 1 } } } })', ids: [1, 2, 4, 5, 6] }
    - { list: 'players(filter: { team: { id: { gte: "b:1" } } })', ids: [3, 6] }
  a relation is a part of or:
    list: 'players(filter: { or: [{ team: { floor: { eq: 9 } } }, { rank: { eq: 2 } }] })'
    ids: [3, 4]
  a filter by a list matches if one of its rows does:
    - { list: 'teams(filter: { players: { rank: { eq: 3 } } })', ids: [a, c] }
    - { list: 'teams(filter: { not: { players: {} } })', ids: [d] }
  a relation within one space:
    - list: 'players(filter: { coach: { rank: { eq: 3 } } })'
      orderedBy: { RANK DESC: [6, 3, 2] }
    - { list: 'players(filter: { pupils: {} })', ids: [1, 2, 3] }
  a relation between rows with the same sharding key:
    - list: 'goals(filter: { player: { id: { gt: 1 } } })'
      ids: ['2:45', '6:10']
    - { list: 'players(filter: { goals: { minute: { ne: 45 } } })', ids: [1, 6] }
  relations are nested:
    - list: 'players(filter: { team: { players: { id: { eq: 2 }, team: {} } } })'
      ids: [1, 2, 4]
    - list: 'teams(filter: { players: { rank: { eq: 2 }, team: { floor: { ne: 1 } } } })'
      ids: [a]
  the list of a relation takes a filter by a relation:
    request: '{ teams(first: 2) { nodes { players(filter: { coach: { rank: { ne: 3 } } }) { totalCount } } } }'
    data: { teams: { nodes: [{ players: { totalCount: 1 } }, { players: { totalCount: 0 } }] } }
  a relation that has only empty conditions is ignored:
    list: 'players(filter: { rank: { eq: 1 }, team: { floor: {} } })'
    ids: [2, 5]
  more than 3 relations deep is invalid:
    list: 'players(filter: { coach: { coach: { coach: { coach: {} } } } })'
    errors: [{ code: BAD_USER_INPUT }]
