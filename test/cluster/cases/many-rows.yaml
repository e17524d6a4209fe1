# Mutations of several rows. Each case changes its own rows.
spaces:
  tasks:
    fields:
      - { name: id, type: unsigned }
      - { name: title, type: string, unique: true }
      - { name: parent_id, type: unsigned, is_nullable: true, references: tasks }
    rows: [[1, one, null], [2, two, null]]
  parcels:
    sharding_key: [id]
    fields:
      - { name: id, type: unsigned }
      - { name: weight, type: unsigned, index: true }
      - { name: box_id, type: unsigned, is_nullable: true, references: parcels }
    rows:
      [
        [2, 1, null],
        [4, 1, null],
        [5, 1, null],
        [10, 1, null],
        [12, 1, null],
        [14, 1, 12],
        [20, 1, null],
        [21, 1, null],
        [22, 1, null],
      ]

cases:
  rows are added, updated and removed, and returned in their order:
    - request: 'mutation { addParcels(input: { parcels: [{ weight: 8 }, { weight: 7 }] }) { parcels { id weight } } }'
      data: { addParcels: { parcels: [{ id: $a, weight: 8 }, { id: $b, weight: 7 }] } }
      except:
        plain-sharded:
          {
            errors:
              [
                &noId { code: BAD_USER_INPUT, message: '"NewParcelInput" to include required field "id"' },
                *noId,
              ],
          }
    - request: |-
        mutation ($a: ID!, $b: ID!) {
          updateParcels(input: { parcels: [{ id: $b, weight: 9, expected: { weight: 7 } }, { id: $a, boxId: $b }] }) {
            parcels { weight boxId } } }
      data: { updateParcels: { parcels: [{ weight: 9, boxId: null }, { weight: 8, boxId: $b }] } }
    - request: 'mutation ($a: ID!, $b: ID!) { removeParcels(input: { parcels: [{ id: $b }, { id: $a }] }) { parcels { id } } }'
      data: { removeParcels: { parcels: [{ id: $b }, { id: $a }] } }
    - { list: 'parcels(filter: { weight: { gt: 6 } })', ids: [] }
  a new row can refer to an earlier one:
    request: 'mutation { addParcels(input: { parcels: [{ id: 31, weight: 1 }, { id: 33, weight: 1, boxId: 31 }] }) { parcels { box { id } } } }'
    data: { addParcels: { parcels: [{ box: null }, { box: { id: '31' } }] } }
  rows after a refused one are checked and can refer to it, and none is added:
    - request: 'mutation ($tasks: [NewTaskInput!]!) { addTasks(input: { tasks: $tasks }) { bookmark } }'
      variables:
        tasks: [{ id: 11, title: one }, { title: a, parentId: 11 }, { id: 1, title: b, parentId: 999 }]
      errors:
        - code: TASK_EXISTS
          errors:
            - { field: 'input.tasks[0].title', code: EXISTS }
            - { field: 'input.tasks[2].id', code: EXISTS }
            - { field: 'input.tasks[2].parentId', code: NOT_FOUND }
      # An existing space lists each taken value twice.
      except: { existing: { errors: [{ code: TASK_EXISTS, field: 'input.tasks[0].title' }] } }
    - { list: tasks, ids: [1, 2] }
  an update or a removal changes nothing if items fail, and names them:
    - request: |-
        mutation { updateParcels(input: { parcels: [
          { id: 2, weight: 2 }, { id: 4, weight: 2, expected: { weight: 5 } }, { id: 998, weight: 2 }] }) { bookmark } }
      errors: &items
        - code: PARCEL_CHANGED
          errors:
            - { field: 'input.parcels[1].expected', code: CHANGED }
            - { field: 'input.parcels[2].id', code: NOT_FOUND }
    - request: 'mutation { removeParcels(input: { parcels: [{ id: 2 }, { id: 4, expected: { weight: 5 } }, { id: 998 }] }) { bookmark } }'
      errors: *items
    - { request: '{ parcel(id: 2) { weight } }', data: { parcel: { weight: 1 } } }
  items are applied in order, so two rows cannot swap a unique value:
    request: 'mutation { updateTasks(input: { tasks: [{ id: 1, title: "two" }, { id: 2, title: "one" }] }) { bookmark } }'
    errors: [{ code: TASK_EXISTS, field: 'input.tasks[0].title' }]
  rows that refer to each other are removed together, unless another row refers to them:
    - request: 'mutation { updateParcels(input: { parcels: [{ id: 10, boxId: 12 }, { id: 12, boxId: 10 }] }) { bookmark } }'
      data: { updateParcels: { bookmark: $bookmark } }
    - request: 'mutation { removeParcels(input: { parcels: [{ id: 10 }, { id: 12 }] }) { bookmark } }'
      errors: [{ code: PARCEL_IN_USE, errors: [{ field: 'input.parcels[1].id', code: IN_USE }] }]
    - request: 'mutation { removeParcels(input: { parcels: [{ id: 12 }, { id: 14 }, { id: 10 }] }) { parcels { id } } }'
      data: { removeParcels: { parcels: [{ id: '12' }, { id: '14' }, { id: '10' }] } }
  rows of several shards are refused, with their groups:
    - request: 'mutation { addParcels(input: { parcels: [{ id: 40, weight: 1 }, { id: 41, weight: 1 }, { id: 42, weight: 1 }] }) { parcels { id } } }'
      data: { addParcels: { parcels: [{ id: '40' }, { id: '41' }, { id: '42' }] } }
      except: &groups
        sharded: { errors: [{ code: SEVERAL_SHARDS, groups: [[0, 2], [1]] }] }
    - request: 'mutation { updateParcels(input: { parcels: [{ id: 20, weight: 3 }, { id: 21, weight: 3 }, { id: 22, weight: 3 }] }) { parcels { id } } }'
      data: { updateParcels: &all { parcels: [{ id: '20' }, { id: '21' }, { id: '22' }] } }
      except: *groups
    - request: 'mutation { removeParcels(input: { parcels: [{ id: 20 }, { id: 21 }, { id: 22 }] }) { parcels { id } } }'
      data: { removeParcels: *all }
      except: *groups
  a list needs items, with different ids:
    - request: 'mutation { addParcels(input: { parcels: [] }) { bookmark } }'
      errors: [{ code: BAD_USER_INPUT, field: input.parcels }]
    - request: 'mutation { removeParcels(input: { parcels: [{ id: 5 }, { id: 5 }] }) { bookmark } }'
      errors: [{ code: BAD_USER_INPUT, field: 'input.parcels[1].id' }]
