spaces:
  imprints:
    fields:
      - { name: id, type: unsigned }
    rows: [[1], [2]]
  discs:
    sharding_key: [id]
    fields:
      - { name: id, type: unsigned }
      - { name: imprint_id, type: unsigned, references: imprints }
    rows: [[1, 1], [2, 1]]
  tunes:
    sharding_key: [id]
    fields:
      - { name: id, type: unsigned }
      - { name: disc_id, type: unsigned, references: discs }
    rows: [[1, 1], [2, 1], [3, 2]]

cases:
  lists without first count with the rows that they have:
    request: '{ imprints { nodes { discs { nodes { tunes { nodes { id disc { id } } } } } } } }'
    data:
      imprints:
        nodes:
          - discs:
              nodes:
                - tunes: { nodes: [{ id: '1', disc: { id: '1' } }, { id: '2', disc: { id: '1' } }] }
                - tunes: { nodes: [{ id: '3', disc: { id: '2' } }] }
          - discs: { nodes: [] }
  rows that exceed the limit of cost stop the query:
    request: |-
      { imprints { nodes { discs { nodes { tunes(first: 100) { nodes { disc { tunes(first: 50) { nodes { id } } } } } } } } } }
    data: null
    errors: [{ code: LIMIT_EXCEEDED, limit: cost, message: the rows of imprints.nodes.discs exceed it }]
  groups without first count in the same way:
    - request: '{ imprints { nodes { discs { nodes { tunes { groups { count } } } } } } }'
      data:
        imprints:
          nodes:
            - discs: { nodes: [{ tunes: { groups: [{ count: 2 }] } }, { tunes: { groups: [{ count: 1 }] } }] }
            - discs: { nodes: [] }
    - request: |-
        { tunes { groups(by: [DISC_ID]) { by { disc {
          tunes(first: 100) { nodes { disc { tunes(first: 50) { nodes { id } } } } } } } } } }
      data: null
      errors: [{ code: LIMIT_EXCEEDED, limit: cost, message: the rows of tunes.groups exceed it }]
