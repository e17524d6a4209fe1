without: plain
spaces:
  regattas:
    label: [name, year]
    read: { year: { gt: 2000 } }
    write: true
    fields:
      - { name: id, type: unsigned }
      - { name: name, type: string, collation: unicode_ci }
      - { name: year, type: unsigned, permission: 'years:read' }
    rows: [[1, Kiel, 2021], [2, cowes, 2021], [3, Kiel, 2019], [4, Sydney, 1999], [5, Kiel, 2021]]
  heats:
    fields:
      - { name: id, type: unsigned }
      - { name: regatta_id, type: unsigned, is_nullable: true, references: regattas }
      - { name: boats, type: unsigned }
    rows: [[1, 1, 5], [2, 5, 6], [3, 1, 7], [4, 2, 5], [5, 3, 6], [6, 4, 7], [7, null, 5]]
  protests:
    key: [heat_id, regatta_id]
    read: true
    write: true
    fields:
      - { name: heat_id, type: unsigned, references: heats }
      - { name: regatta_id, type: unsigned, references: regattas }
    rows: [[1, 1], [1, 2], [2, 2], [3, 3]]

cases:
  a reference is sorted by its label, which is null for a hidden row:
    list: heats
    orderedBy:
      REGATTA: [7, 6, 4, 5, 1, 3, 2]
      REGATTA DESC: [2, 3, 1, 5, 4, 6, 7]
      REGATTA, BOATS DESC: [7, 6, 4, 5, 3, 1, 2]
      BOATS, REGATTA DESC: [1, 4, 7, 2, 5, 3, 6]
  a part of a key is sorted by its label, and a row without a label by its id:
    list: protests
    orderedBy:
      REGATTA: ['1:2', '2:2', '3:3', '1:1']
      HEAT DESC, REGATTA: ['3:3', '2:2', '1:2', '1:1']
  the order needs the permissions of the label:
    - permissions: ['heats:read', 'regattas:read']
      request: &sorted '{ heats(orderBy: { field: REGATTA }) { totalCount } }'
      errors: [{ code: FORBIDDEN, permission: 'years:read' }]
    - permissions: ['heats:read', 'years:read']
      request: *sorted
      errors: [{ code: FORBIDDEN, permission: 'regattas:read' }]
