without: plain
spaces:
  dishes:
    fields:
      - { name: id, type: unsigned }
      - { name: title, type: string }
    rows: [[1, Soup], [2, Pie], [3, Tea]]
  bills:
    sharding_key: [id]
    fields:
      - { name: id, type: unsigned }
      - { name: guest, type: string, min: 1, max: 9 }
      - { name: dish_id, type: unsigned, is_nullable: true, references: dishes }
    rows: [[1, Ann], [2, Bob], [3, Cy], [4, Dee]]
  courses:
    sharding_key: [bill_id]
    key: [bill_id, dish_id]
    fields:
      - { name: bill_id, type: unsigned, references: bills, on_remove: cascade }
      - { name: dish_id, type: unsigned, references: dishes }
      - { name: count, type: unsigned, min: 1, max: 9 }
    rows: [[1, 1, 1], [1, 2, 1], [2, 1, 1], [4, 1, 1]]
  chapters:
    fields:
      - { name: id, type: unsigned }
      - { name: title, type: string }
      - { name: parent_id, type: unsigned, is_nullable: true, references: chapters, inverse: parts }

cases:
  children get the generated id of their parent, once:
    - request: &add |
        mutation {
          addBill(input: { guest: "Eve", idempotencyKey: "bill", courses: [{ dishId: 1, count: 2 }, { dishId: 3, count: 1 }] }) {
            bill { id courses { nodes { billId count } } }
          }
        }
      data:
        &added {
          addBill:
            { bill: { id: $id, courses: { nodes: [{ billId: $id, count: 2 }, { billId: $id, count: 1 }] } } },
        }
    - { request: *add, data: *added }

  children have children, also in a list:
    - request: |
        mutation {
          addChapters(input: { chapters: [{ title: "e", parts: [{ title: "f" }] }, { title: "a", parts: [{ title: "b", parts: [{ title: "c", parts: [{ title: "d" }] }] }] }] }) {
            chapters { title }
          }
        }
      data: { addChapters: { chapters: [{ title: e }, { title: a }] } }
    - request: '{ chapters(filter: { title: { eq: "d" } }) { nodes { parent { parent { parent { title } } } } } }'
      data: { chapters: { nodes: [{ parent: { parent: { parent: { title: a } } } }] } }

  an update adds, changes and removes children:
    request: |
      mutation {
        updateBill(input: { id: 1, courses: { add: [{ dishId: 3, count: 3 }], update: [{ id: "1:1", increment: { count: 4 } }], remove: [{ id: "1:2" }] } }) {
          bill { courses { nodes { id count } } }
        }
      }
    data: { updateBill: { bill: { courses: { nodes: [{ id: '1:1', count: 5 }, { id: '1:3', count: 3 }] } } } }

  the children of another row count as missing:
    - request: 'mutation { updateBill(input: { id: 2, guest: "X", courses: { remove: [{ id: "4:1" }] } }) { bookmark } }'
      errors: [{ code: COURSE_NOT_FOUND, field: 'input.courses.remove[0].id' }]
    - request: '{ bill(id: 2) { guest } course(id: "4:1") { count } }'
      data: { bill: { guest: Bob }, course: { count: 1 } }

  wrong values, duplicates and missing references are reported together:
    request: 'mutation { addBill(input: { guest: "", courses: [{ dishId: 9, count: 1 }, { dishId: 1, count: 0 }, { dishId: 1, count: 1 }] }) { bookmark } }'
    errors:
      - code: BAD_USER_INPUT
        errors:
          - { field: input.guest, code: INVALID }
          - { field: 'input.courses[1].count', code: INVALID }
          - { field: 'input.courses[2].dishId', code: INVALID }
          - { field: 'input.courses[0].dishId', code: NOT_FOUND }

  the missing references of a parent and of its children are reported together:
    - request: 'mutation { addBill(input: { guest: "Flo", dishId: 8, courses: [{ dishId: 1, count: 1 }, { dishId: 9, count: 1 }] }) { bookmark } }'
      errors:
        - code: DISH_NOT_FOUND
          errors: [{ field: input.dishId }, { field: 'input.courses[1].dishId' }]
    - request: 'mutation { addBill(input: { guest: "Flo", courses: [{ dishId: 9, count: 1 }] }) { bookmark } }'
      errors: [{ code: DISH_NOT_FOUND, field: 'input.courses[0].dishId' }]
    - { list: 'bills(filter: { guest: { eq: "Flo" } })', ids: [] }

  children need the permission of their space:
    permissions: ['bills:write']
    request: 'mutation { addBill(input: { guest: "Gil", courses: [{ dishId: 1, count: 1 }] }) { bookmark } }'
    errors: [{ code: FORBIDDEN, permission: 'courses:write' }]

  children on another shard are refused:
    request: 'mutation { updateDish(input: { id: 3, title: "Chai", courses: { add: [{ billId: 3, count: 1 }] } }) { dish { title } } }'
    data: { updateDish: { dish: { title: Chai } } }
    except:
      sharded: { errors: [{ code: SEVERAL_SHARDS }] }
