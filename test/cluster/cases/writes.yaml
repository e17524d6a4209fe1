# Mutations of one row. Each case changes its own rows.
spaces:
  shops:
    fields:
      - { name: id, type: unsigned }
      - { name: title, type: string, unique: true }
      - { name: slug, type: string, is_nullable: true, unique: true }
      - { name: owner_id, type: unsigned, is_nullable: true, references: shops }
    rows: [[1, North, n, null], [2, South, s, null], [3, East, null, null]]
  orders:
    sharding_key: [id]
    fields:
      - { name: id, type: unsigned }
      - { name: total, type: unsigned, index: true }
      - { name: note, type: string, is_nullable: true }
      - { name: shop_id, type: unsigned, is_nullable: true, references: shops }
      - { name: parent_id, type: unsigned, is_nullable: true, references: orders }
    rows:
      - [1, 10, fixed, 1, null]
      - [2, 20, old, null, null]
      - [3, 30, null, null, null]
      - [4, 40, null, null, null]
      - [5, 50, null, null, null]
      - [6, 60, null, null, null]
      - [7, 70, null, null, null]
  lines:
    sharding_key: [order_id]
    key: [order_id, product]
    fields:
      - { name: order_id, type: unsigned, references: orders }
      - { name: product, type: string }
      - { name: count, type: unsigned }
  coupons:
    sharding_key: [id]
    fields:
      - { name: id, type: uuid }
      - { name: percent, type: unsigned }
  rules:
    read_only: true
    fields: [{ name: id, type: unsigned }]

cases:
  a row gets a generated id, and a read with its bookmark finds it:
    - request: 'mutation { addOrder(input: { total: 1 }) { bookmark order { id total note } } }'
      data: { addOrder: { bookmark: $bookmark, order: { id: $id, total: 1, note: null } } }
      except:
        plain-sharded:
          { errors: [{ code: BAD_USER_INPUT, message: '"AddOrderInput" to include required field "id"' }] }
    - request: 'query ($id: ID!, $bookmark: String) { order(id: $id, read: { consistency: REPLICA, bookmark: $bookmark }) { id } }'
      data: { order: { id: $id } }
    - request: |-
        query ($bookmark: String) {
          orders(filter: { total: { eq: 1 } }, read: { consistency: REPLICA, bookmark: $bookmark }) { nodes { id } } }
      data: { orders: { nodes: [{ id: $id }] } }
  a uuid is generated:
    - request: 'mutation { addCoupon(input: { percent: 5 }) { coupon { id } } }'
      data: { addCoupon: { coupon: { id: $id } } }
    - { request: 'query ($id: ID!) { coupon(id: $id) { percent } }', data: { coupon: { percent: 5 } } }
  a taken id is refused:
    request: 'mutation { addOrder(input: { id: 1, total: 2 }) { bookmark } }'
    data: { addOrder: null }
    errors: [{ code: ORDER_EXISTS, id: '1', field: input.id, path: [addOrder] }]
  an update changes the given fields, also to null, and their indexes:
    - request: 'mutation { updateOrder(input: { id: 2, total: 21 }) { order { total note } } }'
      data: { updateOrder: { order: { total: 21, note: old } } }
    - request: 'mutation { updateOrder(input: { id: 2, note: null }) { order { total note } } }'
      data: { updateOrder: { order: { total: 21, note: null } } }
    - { list: 'orders(filter: { total: { in: [20, 21] } })', ids: [2] }
    - { list: 'orders(filter: { total: { eq: 20 } })', ids: [] }
  a removal returns the row, which is then gone:
    - request: 'mutation { removeOrder(input: { id: 3 }) { order { id total } } }'
      data: { removeOrder: { order: { id: '3', total: 30 } } }
    - { request: '{ order(id: 3) { id } }', data: { order: null } }
  a missing row is neither updated nor removed:
    - request: 'mutation { updateOrder(input: { id: 999, total: 1 }) { bookmark } }'
      errors: &notFound [{ code: ORDER_NOT_FOUND, id: '999', field: input.id }]
    - { request: 'mutation { removeOrder(input: { id: 999 }) { bookmark } }', errors: *notFound }
  an update compares expected, which can be null:
    - request: &claim 'mutation { updateOrder(input: { id: 4, note: "mine", expected: { note: null, total: 40 } }) { order { note } } }'
      data: { updateOrder: { order: { note: mine } } }
    - { request: *claim, errors: [{ code: ORDER_CHANGED, id: '4', field: input.expected }] }
  null in expected is refused for a field that is not nullable:
    - request: 'mutation { updateOrder(input: { id: 4, total: 1, expected: { total: null } }) { bookmark } }'
      errors: &nullExpected [{ code: BAD_USER_INPUT, field: input.expected.total }]
    - request: 'mutation { removeOrder(input: { id: 4, expected: { total: null } }) { bookmark } }'
      errors: *nullExpected
    - { request: '{ order(id: 4) { total } }', data: { order: { total: 40 } } }
  a removal compares expected:
    - request: 'mutation { removeOrder(input: { id: 5, expected: { total: 51 } }) { bookmark } }'
      errors: [{ code: ORDER_CHANGED, errors: [{ field: input.expected, code: CHANGED }] }]
    - request: 'mutation { removeOrder(input: { id: 5, expected: { total: 50 } }) { order { id } } }'
      data: { removeOrder: { order: { id: '5' } } }
  a row with a composite key is added, updated and removed in one operation:
    request: |-
      mutation {
        addLine(input: { orderId: 1, product: "a:b", count: 1 }) { line { id order { note } } }
        updateLine(input: { id: "1:a%3Ab", count: 2 }) { line { count } }
        removeLine(input: { id: "1:a%3Ab" }) { line { product count } }
      }
    data:
      addLine: { line: { id: '1:a%3Ab', order: { note: fixed } } }
      updateLine: { line: { count: 2 } }
      removeLine: { line: { product: 'a:b', count: 2 } }
  a mutation that fails is null, and the others are applied:
    request: |-
      mutation {
        removeOrder(input: { id: 999 }) { bookmark }
        updateOrder(input: { id: 6, total: 61 }) { order { total } }
      }
    data: { removeOrder: null, updateOrder: { order: { total: 61 } } }
    errors: [{ code: ORDER_NOT_FOUND, path: [removeOrder] }]
  invalid values are reported together:
    request: 'mutation { updateOrder(input: { id: 1, total: null, shopId: "x" }) { bookmark } }'
    errors:
      - code: BAD_USER_INPUT
        errors: [{ field: input.total, code: REQUIRED }, { field: input.shopId, code: INVALID }]
  taken values and a missing reference are reported together:
    - request: 'mutation { updateShop(input: { id: 2, title: "North", slug: "n", ownerId: 999 }) { bookmark } }'
      errors:
        - code: SHOP_EXISTS
          errors:
            - &title { field: input.title, code: EXISTS }
            - &slug { field: input.slug, code: EXISTS }
            - &owner { field: input.ownerId, code: NOT_FOUND }
    - request: 'mutation { addShop(input: { id: 2, title: "North", slug: "n", ownerId: 999 }) { bookmark } }'
      errors: [{ code: SHOP_EXISTS, errors: [{ field: input.id, code: EXISTS }, *title, *slug, *owner] }]
  a unique field can be null in several rows, and keep its value:
    - request: 'mutation { addShop(input: { id: 4, title: "West" }) { shop { slug } } }'
      data: { addShop: { shop: { slug: null } } }
    - request: 'mutation { updateShop(input: { id: 4, title: "West" }) { shop { title } } }'
      data: { updateShop: { shop: { title: West } } }
  a reference needs its row:
    - request: 'mutation { addOrder(input: { id: 9, total: 9, shopId: 998, parentId: 998 }) { bookmark } }'
      errors:
        [{ code: SHOP_NOT_FOUND, id: '998', errors: [{ field: input.shopId }, { field: input.parentId }] }]
    - request: 'mutation { updateOrder(input: { id: 1, parentId: 998 }) { bookmark } }'
      errors: [{ code: ORDER_NOT_FOUND, id: '998', field: input.parentId }]
    - request: 'mutation { addLine(input: { orderId: 998, product: "a", count: 1 }) { bookmark } }'
      errors: [{ code: ORDER_NOT_FOUND, id: '998', field: input.orderId }]
  a row is removed only when no other refers to it:
    - request: 'mutation { addOrder(input: { id: 100, total: 9 }) { order { id } } }'
      data: { addOrder: { order: { id: '100' } } }
    - request: 'mutation { updateOrder(input: { id: 7, shopId: 3, parentId: 100 }) { order { shop { title } parent { id } } } }'
      data: { updateOrder: { order: { shop: { title: East }, parent: { id: '100' } } } }
    - request: &removeBoth 'mutation { removeShop(input: { id: 3 }) { shop { id } } removeOrder(input: { id: 100 }) { order { id } } }'
      errors: [{ code: SHOP_IN_USE, id: '3' }, { code: ORDER_IN_USE, id: '100' }]
    - request: 'mutation { removeOrder(input: { id: 7 }) { order { id } } }'
      data: { removeOrder: { order: { id: '7' } } }
    - {
        request: *removeBoth,
        data: { removeShop: { shop: { id: '3' } }, removeOrder: { order: { id: '100' } } },
      }
  a read-only space has no mutations:
    request: 'mutation { removeRule(input: { id: 1 }) { bookmark } }'
    errors: [{ code: GRAPHQL_VALIDATION_FAILED }]
