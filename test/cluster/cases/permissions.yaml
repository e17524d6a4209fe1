spaces:
  offices:
    fields:
      - { name: id, type: unsigned }
      - { name: city, type: string, unique: true }
    rows: [[1, Oslo]]
  clerks:
    sharding_key: [id]
    fields:
      - { name: id, type: unsigned }
      - { name: wage, type: unsigned, index: true, permission: 'wages:read' }
      - { name: office_id, type: unsigned, references: offices }
    rows: [[1, 500, 1], [2, 400, 1], [3, 300, 1]]

cases:
  a read needs the permission of its space:
    - permissions: ['offices:read', 'clerks:write']
      request: '{ clerk(id: 1) { id } }'
      errors: [{ code: FORBIDDEN, permission: 'clerks:read' }]
    - { permissions: [], list: clerks, errors: [{ code: FORBIDDEN, permission: 'clerks:read' }] }
  a private field and a forbidden relation are null, and the rest is served:
    permissions: ['clerks:read']
    request: '{ clerk(id: 1) { id wage office { city } } }'
    data: { clerk: { id: '1', wage: null, office: null } }
    errors:
      - { code: FORBIDDEN, permission: 'wages:read', path: [clerk, wage] }
      - { code: FORBIDDEN, permission: 'offices:read', path: [clerk, office] }
  a forbidden list of a relation is null:
    permissions: ['offices:read']
    request: '{ office(id: 1) { city clerks { totalCount } } }'
    data: { office: { city: Oslo, clerks: null } }
    errors: [{ code: FORBIDDEN, permission: 'clerks:read', path: [office, clerks] }]
  a private field filters and orders with its permission:
    permissions: ['clerks:read', 'wages:read']
    list: 'clerks(filter: { wage: { gte: 400 } })'
    orderedBy: { WAGE: [2, 1] }
  without it, at no level:
    - permissions: &public ['clerks:read', 'clerks:write', 'offices:read']
      list: 'clerks(filter: { or: [{ not: { wage: { gt: 400 } } }] })'
      errors: &private [{ code: FORBIDDEN, permission: 'wages:read' }]
    - { permissions: *public, list: 'offices(filter: { clerks: { wage: { gt: 400 } } })', errors: *private }
    - {
        permissions: *public,
        list: 'clerks(orderBy: { field: OFFICE_ID, thenBy: { field: WAGE } })',
        errors: *private,
      }
    - permissions: *public
      request: 'mutation { removeClerk(input: { id: 1, expected: { wage: 1 } }) { bookmark } }'
      errors: *private
  a filter by a relation needs the permission of the other space:
    permissions: ['clerks:read']
    list: 'clerks(filter: { office: {} })'
    errors: [{ code: FORBIDDEN, permission: 'offices:read' }]
  a write needs the permission of its space:
    permissions: ['offices:read']
    request: 'mutation { addOffice(input: { city: "Rome" }) { bookmark } }'
    errors: [{ code: FORBIDDEN, permission: 'offices:write' }]
  a private field is updated only with its permission:
    permissions: *public
    request: 'mutation { updateClerk(input: { id: 3, wage: 350 }) { clerk { id } } }'
    errors: *private
  the row that has a taken value is named only to a client that may read it:
    - permissions: ['offices:write']
      request: &taken 'mutation { addOffice(input: { city: "Oslo" }) { bookmark } }'
      errors: [{ code: OFFICE_EXISTS, field: input.city, id: null }]
    - { request: *taken, errors: [{ code: OFFICE_EXISTS, field: input.city, id: '1' }] }
