without: plain

spaces:
  binders:
    fields:
      - { name: id, type: unsigned }
      - { name: title, type: string }
    rows: [[1, One], [2, Two], [3, Three]]
  leaflets:
    fields:
      - { name: id, type: unsigned }
      - { name: binder_id, type: unsigned, is_nullable: true, references: binders, on_remove: set_null }
      - { name: text, type: string }
      - { name: editor, type: string, is_nullable: true, on_update: { claim: login } }
    rows: [[1, 1, a, eve], [2, 2, b, eve], [3, 3, c, eve]]
  drawings:
    sharding_key: [id]
    fields:
      - { name: id, type: unsigned }
      - { name: size, type: unsigned, max: 100 }
      - {
          name: editor,
          type: string,
          max: 9,
          is_nullable: true,
          default: { claim: login },
          on_update: { claim: login },
        }
      - { name: desk, type: unsigned, max: 100, is_nullable: true, on_update: { claim: office.desk } }
    rows: [[1, 1, eve, 1], [2, 1, eve, 1], [3, 1, eve, 1]]

cases:
  an update stores the claims, and null for a missing or ambiguous claim:
    - &byAnn
      claims: &ann { login: ann, office: { desk: 7 } }
      request: &grow 'mutation { updateDrawing(input: { id: 1, increment: { size: 1 } }) { drawing { editor desk } } }'
      data: { updateDrawing: { drawing: { editor: ann, desk: 7 } } }
    - claims: { login: [ann, bob] }
      request: *grow
      data: { updateDrawing: { drawing: { editor: null, desk: null } } }
    - *byAnn
    - claims: { login: much-too-long }
      request: *grow
      errors: [{ code: BAD_USER_INPUT, message: editor }]
  an upsert stores the author, which a new row gets only from its default:
    - claims: *ann
      request: 'mutation { upsertDrawing(input: { id: 2, size: 2 }) { drawing { editor desk } } }'
      data: { upsertDrawing: { drawing: { editor: ann, desk: 7 } } }
    - claims: *ann
      request: 'mutation { upsertDrawing(input: { id: 4, size: 2 }) { drawing { editor desk } } }'
      data: { upsertDrawing: { drawing: { editor: ann, desk: null } } }
  a retry with a renewed token gets the first result:
    - claims: *ann
      request: &once 'mutation { updateDrawing(input: { id: 3, increment: { size: 1 }, idempotencyKey: "drawing" }) { drawing { size desk } } }'
      data: &first { updateDrawing: { drawing: { size: 2, desk: 7 } } }
    - { claims: { login: ann, office: { desk: 8 } }, request: *once, data: *first }
  set_null and a nested update replace the author:
    - claims: *ann
      request: 'mutation { removeBinder(input: { id: 1 }) { binder { id } } }'
      data: { removeBinder: { binder: { id: '1' } } }
    - request: 'mutation { removeBinder(input: { id: 2 }) { binder { id } } }'
      data: { removeBinder: { binder: { id: '2' } } }
    - claims: { login: bob }
      request: 'mutation { updateBinder(input: { id: 3, leaflets: { update: [{ id: 3, text: "d" }] } }) { binder { id } } }'
      data: { updateBinder: { binder: { id: '3' } } }
    - request: '{ leaflets { nodes { editor } } }'
      data: { leaflets: { nodes: [{ editor: ann }, { editor: null }, { editor: bob }] } }
