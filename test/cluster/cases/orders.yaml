spaces:
  sales:
    sharding_key: [shop, number]
    key: [shop, number]
    indexes: [[city, total]]
    fields:
      - { name: city, type: string, is_nullable: true, index: true }
      - { name: shop, type: string }
      - { name: number, type: unsigned }
      - { name: total, type: integer }
      - { name: code, type: unsigned, is_nullable: true, index: true }
    rows:
      - [Riga, s0, 0, -2, 100]
      - [Oslo, s1, 0, 1, null]
      - [Bern, s2, 0, -1, 98]
      - [null, s0, 1, 2, null]
      - [Riga, s1, 1, 0, 96]
      - [Oslo, s2, 1, -2, null]
      - [Bern, s0, 2, 1, 94]
      - [null, s1, 2, -1, null]
      - [Riga, s2, 2, -2, 92]
      - [Oslo, s0, 3, 0, null]
      - [Bern, s1, 3, -2, 90]
      - [null, s2, 3, 1, null]
  # A unique field cannot be sharded.
  members:
    indexes: [[team, rank]]
    fields:
      - { name: id, type: unsigned }
      - { name: card, type: unsigned, is_nullable: true, unique: true }
      - { name: team, type: string, is_nullable: true }
      - { name: rank, type: integer }
    rows:
      [
        [1, 9, b, 2],
        [2, null, a, 1],
        [3, null, b, -1],
        [4, 7, null, 0],
        [5, null, a, 0],
        [6, null, b, 2],
        [7, null, null, -5],
      ]
  codes:
    sharding_key: [id]
    fields:
      - { name: id, type: unsigned }
      - { name: text, type: string, index: true }
    rows: [[1, 😀], [2, a], [3, é], [4, ｚ], [5, B], [6, a]]
  packets:
    sharding_key: [id]
    fields:
      - { name: id, type: unsigned }
      - { name: member_id, type: unsigned, references: members }
      - { name: label, type: string, is_nullable: true }
      - { name: town, type: string, collation: unicode_ci }
      - { name: weight, type: number, is_nullable: true }
      - { name: price, type: decimal, permission: prices:read }
      - { name: is_paid, type: boolean, is_nullable: true }
      - { name: due, type: date }
      - { name: size, type: string, values: [small, medium, large] }
    rows:
      - [1, 1, a, Bern, 2.5, '100', true, '2026-02-01', small]
      - [2, 1, B, aarau, 10, '9.5', false, '2026-01-31', large]
      - [3, 1, é, bern, -1, '9.50', null, '2026-01-31', medium]
      - [4, 1, null, Ämmen, 2.5, '-3', true, '2027-01-01', small]
      - [5, 2, a, Zug, null, '0.01', false, '2026-10-01', large]
      - [6, 2, Z, basel, 0, '20', true, '1999-12-31', medium]

cases:
  ties are ordered by id, in the direction of the field, and null is smallest:
    list: sales
    ids: [s0:0, s0:1, s0:2, s0:3, s1:0, s1:1, s1:2, s1:3, s2:0, s2:1, s2:2, s2:3]
    orderedBy:
      ID DESC: [s2:3, s2:2, s2:1, s2:0, s1:3, s1:2, s1:1, s1:0, s0:3, s0:2, s0:1, s0:0]
      SHOP: [s0:0, s0:1, s0:2, s0:3, s1:0, s1:1, s1:2, s1:3, s2:0, s2:1, s2:2, s2:3]
      CITY: [s0:1, s1:2, s2:3, s0:2, s1:3, s2:0, s0:3, s1:0, s2:1, s0:0, s1:1, s2:2]
      CITY DESC: [s2:2, s1:1, s0:0, s2:1, s1:0, s0:3, s2:0, s1:3, s0:2, s2:3, s1:2, s0:1]
      CODE: [s0:1, s0:3, s1:0, s1:2, s2:1, s2:3, s1:3, s2:2, s0:2, s1:1, s2:0, s0:0]
      CODE DESC: [s0:0, s2:0, s1:1, s0:2, s2:2, s1:3, s2:3, s2:1, s1:2, s1:0, s0:3, s0:1]
  thenBy follows an index:
    list: sales
    orderedBy:
      CITY, TOTAL: [s1:2, s2:3, s0:1, s1:3, s2:0, s0:2, s2:1, s0:3, s1:0, s0:0, s2:2, s1:1]
      CITY DESC, TOTAL DESC: [s1:1, s2:2, s0:0, s1:0, s0:3, s2:1, s0:2, s2:0, s1:3, s0:1, s2:3, s1:2]
  thenBy sorts without an index, each field in its direction:
    list: sales
    orderedBy:
      CITY, TOTAL DESC: [s0:1, s2:3, s1:2, s0:2, s2:0, s1:3, s1:0, s0:3, s2:1, s1:1, s0:0, s2:2]
      SHOP DESC, CODE: [s2:3, s2:1, s2:2, s2:0, s1:2, s1:0, s1:3, s1:1, s0:3, s0:1, s0:2, s0:0]
      CITY, ID DESC: [s2:3, s1:2, s0:1, s2:0, s1:3, s0:2, s2:1, s1:0, s0:3, s2:2, s1:1, s0:0]
      SHOP, CITY DESC, TOTAL, CODE DESC:
        [s0:0, s0:3, s0:2, s0:1, s1:1, s1:0, s1:3, s1:2, s2:2, s2:1, s2:0, s2:3]
  a range after eq:
    list: 'sales(filter: { city: { eq: "Oslo" }, total: { gt: -2 } })'
    orderedBy:
      CITY, TOTAL: [s0:3, s1:0]
  several values of the first field of an index:
    list: 'sales(filter: { city: { in: ["Oslo", "Bern"] } })'
    orderedBy:
      SHOP: [s0:2, s0:3, s1:0, s1:3, s2:0, s2:1]
      CITY, TOTAL: [s1:3, s2:0, s0:2, s2:1, s0:3, s1:0]
  eq on the first field of an index allows the order of the second:
    list: 'sales(filter: { city: { eq: "Riga" }, total: { lte: 1 } })'
    orderedBy:
      TOTAL: [s0:0, s2:2, s1:1]
  the same with not:
    list: 'sales(filter: { city: { eq: "Riga" }, not: { shop: { eq: "s1" } } })'
    orderedBy:
      TOTAL: [s0:0, s2:2]
  eq on the first field of the key:
    list: 'sales(filter: { shop: { eq: "s1" } })'
    ids: [s1:0, s1:1, s1:2, s1:3]
    orderedBy:
      ID DESC: [s1:3, s1:2, s1:1, s1:0]
  lists of both fields of the key:
    list: 'sales(filter: { shop: { in: ["s2", "s0"] }, number: { in: [1, 3] } })'
    orderedBy:
      SHOP: [s0:1, s0:3, s2:1, s2:3]
  composite ids:
    list: 'sales(filter: { id: { in: ["s1:2", "s0:0", "x:1"], ne: "s1:2" } })'
    ids: [s0:0]
  null in another index than that of the order:
    list: 'sales(filter: { code: { isNull: true } })'
    orderedBy:
      SHOP: [s0:1, s0:3, s1:0, s1:2, s2:1, s2:3]
  values of another index:
    list: 'sales(filter: { code: { in: [100, 98, 96, 1] } })'
    orderedBy:
      SHOP: [s0:0, s1:1, s2:0]
  a range of another index:
    list: 'sales(filter: { code: { gt: 92 } })'
    orderedBy:
      CITY: [s0:2, s2:0, s0:0, s1:1]
  or of the key and another index:
    list: 'sales(filter: { or: [{ shop: { eq: "s1" }, number: { eq: 2 } }, { code: { gt: 92 } }] })'
    orderedBy:
      CITY: [s1:2, s0:2, s2:0, s0:0, s1:1]
  a unique index has every row without a value:
    list: members
    orderedBy: { CARD: [2, 3, 5, 6, 7, 4, 1], CARD DESC: [1, 4, 7, 6, 5, 3, 2] }
  a unique index is filtered:
    - { list: 'members(filter: { card: { isNull: true } })', ids: [2, 3, 5, 6, 7] }
    - { list: 'members(filter: { card: { in: [7, 9, 1] } })', ids: [1, 4] }
    - { list: 'members(filter: { card: { gt: 7 } })', orderedBy: { TEAM: [1] } }
  an index over several fields orders ties by its later fields:
    list: members
    orderedBy: { TEAM: [7, 4, 5, 2, 3, 1, 6], TEAM DESC: [6, 1, 3, 2, 5, 4, 7] }
  such an order is filtered by its fields:
    - { list: 'members(filter: { team: { in: ["b", "a"] } })', orderedBy: { TEAM: [5, 2, 3, 1, 6] } }
    - list: 'members(filter: { team: { eq: "b" }, rank: { gt: -1 } })'
      orderedBy: { TEAM: [1, 6], RANK DESC: [6, 1] }
  texts are ordered by their UTF-8 bytes:
    list: codes
    orderedBy: { TEXT: [5, 2, 6, 3, 4, 1] }
  the second field of an index, without eq on the first:
    list: 'sales(filter: { city: { in: ["Oslo", "Bern"] } })'
    orderedBy: { TOTAL: [s1:3, s2:1, s2:0, s0:3, s0:2, s1:0] }
    except: &needsIndex
      plain: { errors: [{ code: BAD_USER_INPUT, field: orderBy.field, message: select-only }] }
  the second field of the key:
    list: 'sales(filter: { shop: { ne: "s1" } })'
    orderedBy: { NUMBER DESC: [s2:3, s0:3, s2:2, s0:2, s2:1, s0:1, s2:0, s0:0] }
    except: *needsIndex
  a field of any comparable type needs no index:
    list: packets
    orderedBy:
      LABEL: [4, 2, 6, 1, 5, 3]
      LABEL DESC: [3, 5, 1, 6, 2, 4]
      TOWN: [2, 4, 6, 1, 3, 5]
      WEIGHT: [5, 3, 6, 1, 4, 2]
      PRICE DESC: [1, 6, 3, 2, 5, 4]
      IS_PAID: [3, 2, 5, 1, 4, 6]
      DUE: [6, 2, 3, 1, 5, 4]
      SIZE: [2, 5, 3, 6, 1, 4]
    except: *needsIndex
  several fields without an index:
    list: packets
    orderedBy:
      IS_PAID DESC, WEIGHT: [6, 4, 1, 5, 2, 3]
      SIZE, ID DESC: [5, 2, 6, 3, 4, 1]
    except: *needsIndex
  a field without an index after one with an index:
    list: packets
    orderedBy:
      MEMBER_ID, PRICE DESC: [1, 2, 3, 4, 6, 5]
    except:
      plain: { errors: [{ code: BAD_USER_INPUT, field: orderBy.thenBy, message: needs an index }] }
  nested lists in an order without an index:
    request: '{ members(first: 2) { nodes { packets(first: 2, orderBy: { field: WEIGHT }) { nodes { id } } } } }'
    data:
      members:
        nodes:
          - packets: { nodes: [{ id: '3' }, { id: '1' }] }
          - packets: { nodes: [{ id: '5' }, { id: '6' }] }
    except:
      plain: { errors: [{ code: BAD_USER_INPUT }, { code: BAD_USER_INPUT }] }
  an offset in an order without an index:
    request: '{ packets(offset: 2, first: 2, orderBy: { field: WEIGHT }) { nodes { id } } }'
    data: { packets: { nodes: [{ id: '6' }, { id: '1' }] } }
    except: *needsIndex
  an order without an index needs the permission of its field:
    - list: 'packets(orderBy: { field: PRICE })'
      permissions: [packets:read]
      errors: [{ code: FORBIDDEN, coordinate: PacketOrderField.PRICE }]
    - list: 'packets(orderBy: { field: SIZE, thenBy: { field: PRICE } })'
      permissions: [packets:read]
      errors: [{ code: FORBIDDEN, coordinate: PacketOrderField.PRICE }]
  a field cannot be repeated:
    list: 'sales(orderBy: { field: CITY, thenBy: { field: CITY } })'
    errors: [{ code: BAD_USER_INPUT, field: orderBy.thenBy.field }]
