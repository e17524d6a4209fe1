# `before` and `after` in the rule `update`.
without: plain
spaces:
  helpdesks:
    fields:
      - { name: id, type: unsigned }
      - { name: clerk, type: string }
    rows: [[1, ann], [2, bob]]
  complaints:
    sharding_key: [id]
    update: { before: { state: { eq: open }, desk: { clerk: { claim: sub } } } }
    write: true
    fields:
      - { name: id, type: unsigned }
      - { name: state, type: string, default: open }
      - { name: desk_id, type: unsigned, references: helpdesks, default: 1 }
    rows: [[1, open, 1], [2, open, 1]]
  petitions:
    write: { state: { ne: z } }
    update:
      or:
        - { permission: 'petitions:all' }
        - { before: { state: { eq: a } }, after: { state: { eq: b } } }
        - { before: { state: { eq: c } }, after: { state: { eq: d } } }
    fields:
      - { name: id, type: unsigned }
      - { name: state, type: string }
    rows: [[1, a], [2, a]]
  makeovers:
    update: { before: { eq: plain } }
    write: true
    fields:
      - { name: id, type: unsigned }
      - { name: before, type: string }
    rows: [[1, plain]]

cases:
  an open row can be closed, and is then fixed:
    - request: 'mutation { updateComplaint(input: { id: 1, state: "closed" }) { complaint { state } } }'
      claims: &ann { sub: ann }
      data: { updateComplaint: { complaint: { state: closed } } }
    - request: 'mutation { updateComplaint(input: { id: 1, state: "open" }) { bookmark } }'
      claims: *ann
      errors: &forbidden [{ code: COMPLAINT_FORBIDDEN, message: spaces.complaints.update }]
    - request: 'mutation { upsertComplaint(input: { id: 1, state: "open" }) { bookmark } }'
      claims: *ann
      errors: *forbidden
    - request: 'mutation { upsertComplaint(input: { id: 1 }) { bookmark } }'
      claims: *ann
      errors: *forbidden
    - request: 'mutation { upsertComplaint(input: { id: 9, state: "closed" }) { wasAdded } }'
      claims: *ann
      data: { upsertComplaint: { wasAdded: true } }
  a row can be handed over, but not taken:
    - request: &handOver 'mutation { updateComplaint(input: { id: 2, deskId: 2 }) { complaint { deskId } } }'
      claims: { sub: bob }
      errors: *forbidden
    - request: *handOver
      claims: *ann
      data: { updateComplaint: { complaint: { deskId: '2' } } }
  both states must match the same alternative:
    - request: 'mutation { updatePetition(input: { id: 1, state: "d" }) { bookmark } }'
      permissions: &ordinary ['petitions:read', 'petitions:write']
      errors: [{ code: PETITION_FORBIDDEN }]
    - request: 'mutation { updatePetition(input: { id: 1, state: "b" }) { petition { state } } }'
      permissions: *ordinary
      data: { updatePetition: { petition: { state: b } } }
  an alternative without before and after allows any change that write allows:
    - request: 'mutation { updatePetition(input: { id: 2, state: "d" }) { petition { state } } }'
      permissions: &privileged ['petitions:read', 'petitions:write', 'petitions:all']
      data: { updatePetition: { petition: { state: d } } }
    - request: 'mutation { updatePetition(input: { id: 2, state: "z" }) { bookmark } }'
      permissions: *privileged
      errors: [{ code: PETITION_FORBIDDEN }]
  a field named before keeps its meaning:
    request: 'mutation { updateMakeover(input: { id: 1, before: "fancy" }) { bookmark } }'
    errors: [{ code: MAKEOVER_FORBIDDEN }]
