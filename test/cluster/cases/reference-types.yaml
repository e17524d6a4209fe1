# Relations and mixed directions with ids of other types than unsigned.
spaces:
  string_nodes:
    fields:
      - { name: id, type: string }
      - { name: parent_id, type: string, is_nullable: true, references: string_nodes, inverse: subs }
    rows: [[a, null], [b, a], [c, a]]
  decimal_nodes:
    fields:
      - { name: id, type: decimal }
      - { name: parent_id, type: decimal, is_nullable: true, references: decimal_nodes, inverse: subs }
    rows: [['1.5', null], ['2.5', '1.5'], ['3.5', '1.5']]
  varbinary_nodes:
    fields:
      - { name: id, type: varbinary }
      - { name: parent_id, type: varbinary, is_nullable: true, references: varbinary_nodes, inverse: subs }
    rows: [[YQ==, null], [Yg==, YQ==], [Yw==, YQ==]]
  uuid_nodes:
    fields:
      - { name: id, type: uuid }
      - { name: parent_id, type: uuid, is_nullable: true, references: uuid_nodes, inverse: subs }
    rows:
      - [&a 6a8f5a1e-52a4-4f8b-a0a1-d80c9f7b1231, null]
      - [&b 6a8f5a1e-52a4-4f8b-a0a1-d80c9f7b1232, *a]
      - [&c 6a8f5a1e-52a4-4f8b-a0a1-d80c9f7b1233, *a]

cases:
  string:
    - list: 'stringNodes(filter: { parent: { id: { eq: "a" } } })'
      ids: [b, c]
    - { list: 'stringNodes(filter: { not: { subs: {} } })', ids: [b, c] }
    - { list: stringNodes, orderedBy: { 'PARENT_ID, ID DESC': [a, c, b] } }
  decimal:
    - list: 'decimalNodes(filter: { parent: { id: { eq: "1.5" } } })'
      ids: ['2.5', '3.5']
    - { list: 'decimalNodes(filter: { not: { subs: {} } })', ids: ['2.5', '3.5'] }
    - { list: decimalNodes, orderedBy: { 'PARENT_ID, ID DESC': ['1.5', '3.5', '2.5'] } }
  varbinary:
    - list: 'varbinaryNodes(filter: { parent: { id: { eq: "YQ==" } } })'
      ids: [Yg==, Yw==]
    - { list: 'varbinaryNodes(filter: { not: { subs: {} } })', ids: [Yg==, Yw==] }
    - { list: varbinaryNodes, orderedBy: { 'PARENT_ID, ID DESC': [YQ==, Yw==, Yg==] } }
  uuid:
    - list: 'uuidNodes(filter: { parent: { id: { eq: "6a8f5a1e-52a4-4f8b-a0a1-d80c9f7b1231" } } })'
      ids: [*b, *c]
    - { list: 'uuidNodes(filter: { not: { subs: {} } })', ids: [*b, *c] }
    - { list: uuidNodes, orderedBy: { 'PARENT_ID, ID DESC': [*a, *c, *b] } }
