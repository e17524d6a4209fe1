# In a sharded cluster, venues and their halls and recitals are spread over both shards.
spaces:
  halls:
    sharding_key: [id]
    fields:
      - { name: id, type: unsigned }
      - { name: venue, type: unsigned, immutable: true }
      - { name: currency, type: string, values: [EUR, USD], default: EUR, immutable: true }
      - { name: title, type: string, is_nullable: true }
    rows: [[1, 1, EUR], [2, 1, EUR], [3, 2, EUR], [4, 2, USD], [5, 1, EUR]]
  recitals:
    sharding_key: [id]
    checks:
      ends_after_start: { ends: { gt: { field: starts } } }
      confirmed_has_no_hold: { or: [{ state: { ne: CONFIRMED } }, { hold: { is_null: true } }] }
      not_unlucky: { not: { hold: { in: [13, 17] } } }
    fields:
      - { name: id, type: unsigned }
      - { name: venue, type: unsigned }
      - { name: currency, type: string, values: [EUR, USD], default: EUR }
      - { name: hall_id, type: unsigned, is_nullable: true, references: halls, same: [venue, currency] }
      - name: state
        type: string
        values: [HELD, CONFIRMED, CANCELED]
        default: HELD
        transitions: { HELD: [CONFIRMED, CANCELED], CONFIRMED: [CANCELED] }
      - { name: starts, type: unsigned, default: 1 }
      - { name: ends, type: integer, is_nullable: true }
      - { name: hold, type: unsigned, is_nullable: true }
    rows:
      - [1, 1, EUR, 1, HELD, 1, 2]
      - [2, 1, EUR, 1, HELD, 1, 2]
      - [3, 1, EUR, 1, HELD, 1, 2, 5]
      - [4, 1, EUR, 1, HELD, 1, 2]
      - [5, 1, EUR, 5, HELD, 1, 2]
      - [6, 1, EUR, 1, CANCELED, 1, 2]
  offers:
    checks:
      covers_cost: { price: { gte: { field: cost } } }
      is_not_free: { price: { gt: 0 } }
    fields:
      - { name: id, type: unsigned }
      - { name: price, type: decimal, is_nullable: true }
      - { name: cost, type: decimal, permission: 'offers:costs' }
      - { name: pin, type: string, is_nullable: true, immutable: true, read: { permission: 'offers:pins' } }
      - { name: note, type: string, is_nullable: true }
    rows: [[1, '10.00', '8.50', '1234']]
  crews:
    fields:
      - { name: id, type: unsigned }
    rows: [[1], [2]]
  shifts:
    checks:
      staffed_if_open: { or: [{ is_open: { eq: false } }, { crew_id: { is_null: false } }] }
    fields:
      - { name: id, type: unsigned }
      - { name: crew_id, type: unsigned, is_nullable: true, references: crews, on_remove: set_null }
      - { name: is_open, type: boolean }
    rows: [[1, 1, true], [2, 2, false]]

cases:
  an immutable field can be repeated, but not changed:
    - request: 'mutation { updateHall(input: { id: 1, venue: 1, title: "Large" }) { hall { venue title } } }'
      data: { updateHall: { hall: { venue: 1, title: Large } } }
    - request: 'mutation { updateHall(input: { id: 1, venue: 2 }) { bookmark } }'
      errors:
        - code: CONSTRAINT_VIOLATED
          message: input.venue cannot be changed
          constraint: venue.immutable
          field: input.venue
          errors:
            [{ field: input.venue, code: VIOLATED, reason: cannot be changed, constraint: venue.immutable }]
    - request: 'mutation { updateHall(input: { id: 1, increment: { venue: 1 } }) { bookmark } }'
      errors: [{ code: CONSTRAINT_VIOLATED, field: input.increment.venue }]
    - request: 'mutation { upsertHall(input: { id: 1, venue: 2 }) { bookmark } }'
      errors: [{ code: CONSTRAINT_VIOLATED, constraint: venue.immutable }]
    - request: '{ hall(id: 1) { venue } }'
      data: { hall: { venue: 1 } }

  a reference leads to a row with the same values, on this shard or another:
    - request: 'mutation { updateRecital(input: { id: 1, hallId: 2 }) { recital { hallId } } }'
      data: { updateRecital: { recital: { hallId: '2' } } }
    - request: 'mutation { updateRecital(input: { id: 1, hallId: 3 }) { bookmark } }'
      errors: &otherVenue
        - code: CONSTRAINT_VIOLATED
          message: input.hallId must refer to a row with the same venue and currency
          constraint: hall_id.same
    - request: 'mutation { updateRecital(input: { id: 1, hallId: 4, venue: 2 }) { bookmark } }'
      errors: *otherVenue
    - request: 'mutation { updateRecital(input: { id: 1, venue: 2 }) { bookmark } }'
      errors: [{ code: CONSTRAINT_VIOLATED, message: input.venue must be the same as that of the hall }]
    - request: 'mutation { updateRecital(input: { id: 1, hallId: 4, venue: 2, currency: USD }) { recital { venue } } }'
      data: { updateRecital: { recital: { venue: 2 } } }
    - request: 'mutation { updateRecital(input: { id: 1, hallId: null, venue: 9 }) { recital { venue } } }'
      data: { updateRecital: { recital: { venue: 9 } } }

  a missing row is not found, and is no mismatch:
    request: 'mutation { addRecital(input: { id: 20, venue: 1, hallId: 99 }) { bookmark } }'
    errors:
      - code: HALL_NOT_FOUND
        errors: [{ field: input.hallId, code: NOT_FOUND, reason: does not exist }]

  a child has the same values as its parent:
    - request: 'mutation { addHall(input: { id: 30, venue: 7, recitals: [{ id: 30, venue: 7 }, { id: 32, venue: 8 }] }) { bookmark } }'
      errors: [{ code: CONSTRAINT_VIOLATED, field: 'input.recitals[1].venue' }]
    - request: 'mutation { addHall(input: { id: 30, venue: 7, recitals: [{ id: 30, venue: 7 }] }) { hall { venue } } }'
      data: { addHall: { hall: { venue: 7 } } }

  same needs the permission to read the referenced space:
    permissions: ['recitals:read', 'recitals:write']
    request: 'mutation { updateRecital(input: { id: 5, venue: 2 }) { bookmark } }'
    errors: [{ code: FORBIDDEN, permission: 'halls:read' }]

  a value changes only along its transitions, and can be repeated:
    - request: &confirm 'mutation { updateRecital(input: { id: 2, state: CONFIRMED }) { recital { state } } }'
      data: &confirmed { updateRecital: { recital: { state: CONFIRMED } } }
    - { request: *confirm, data: *confirmed }
    - request: 'mutation { updateRecital(input: { id: 2, state: HELD }) { bookmark } }'
      errors: &noTransition [{ code: CONSTRAINT_VIOLATED, constraint: state.transitions }]
    - request: 'mutation { upsertRecital(input: { id: 6, venue: 1, state: HELD }) { bookmark } }'
      errors: *noTransition

  a new row starts at the default:
    - request: 'mutation { addRecital(input: { id: 22, venue: 1, state: CONFIRMED }) { bookmark } }'
      errors: [{ code: CONSTRAINT_VIOLATED, message: input.state must be HELD in a new row }]
    - request: 'mutation { upsertRecital(input: { id: 22, venue: 1, state: CONFIRMED }) { bookmark } }'
      errors: *noTransition
    - request: |
        mutation @transaction {
          addRecital(input: { id: 22, venue: 1 }) { recital { state } }
          updateRecital(input: { id: 22, state: CONFIRMED }) { recital { state } }
        }
      data: { addRecital: { recital: { state: HELD } }, updateRecital: { recital: { state: CONFIRMED } } }

  a check compares the given values with the stored ones, and marks a given input:
    - request: 'mutation { updateRecital(input: { id: 3, starts: 2 }) { bookmark } }'
      errors:
        - code: CONSTRAINT_VIOLATED
          message: input.starts must meet the condition ends > starts
          constraint: ends_after_start
    - request: 'mutation { updateRecital(input: { id: 3, increment: { ends: -1 } }) { bookmark } }'
      errors: [{ code: CONSTRAINT_VIOLATED, field: input.increment.ends }]
    - request: 'mutation { updateRecital(input: { id: 3, state: CONFIRMED }) { bookmark } }'
      errors:
        - code: CONSTRAINT_VIOLATED
          message: input.state must meet the condition state != CONFIRMED or hold is null
    - request: 'mutation { updateRecital(input: { id: 3, state: CONFIRMED, hold: null }) { recital { state } } }'
      data: *confirmed

  a comparison with null passes, also below not:
    - request: 'mutation { updateRecital(input: { id: 4, starts: 9, ends: null }) { recital { starts hold } } }'
      data: { updateRecital: { recital: { starts: 9, hold: null } } }
    - request: 'mutation { updateRecital(input: { id: 4, hold: 13 }) { bookmark } }'
      errors: [{ code: CONSTRAINT_VIOLATED, message: 'must meet the condition not (hold in (13, 17))' }]

  all violations of all rows are listed, and nothing is added:
    - request: |
        mutation {
          addRecitals(input: { recitals: [{ id: 40, venue: 1 }, { id: 42, venue: 1, ends: 0, hold: 17 }, { id: 44, venue: 1, hallId: 3 }] }) { bookmark }
        }
      errors:
        - code: CONSTRAINT_VIOLATED
          errors:
            - field: input.recitals[1].ends
              code: VIOLATED
              reason: must meet the condition ends > starts
              constraint: ends_after_start
            - field: input.recitals[1].hold
              code: VIOLATED
              reason: must meet the condition not (hold in (13, 17))
              constraint: not_unlucky
            - field: input.recitals[2].hallId
              code: VIOLATED
              reason: must refer to a row with the same venue and currency
              constraint: hall_id.same
    - request: '{ recital(id: 40) { id } }'
      data: { recital: null }

  a constraint on a hidden field needs its permission, because trials would reveal the field:
    - permissions: &clerk ['offers:read', 'offers:write']
      request: 'mutation { updateOffer(input: { id: 1, price: "9" }) { bookmark } }'
      errors: &needsCosts [{ code: FORBIDDEN, permission: 'offers:costs' }]
    - permissions: *clerk
      request: 'mutation { updateOffer(input: { id: 1, price: null }) { bookmark } }'
      errors: *needsCosts
    - permissions: *clerk
      request: 'mutation { updateOffer(input: { id: 1, increment: { price: "-1" } }) { bookmark } }'
      errors: *needsCosts
    - permissions: *clerk
      request: 'mutation { upsertOffer(input: { id: 1, price: "9", cost: "1" }) { bookmark } }'
      errors: *needsCosts
    - permissions: *clerk
      request: 'mutation { updateOffer(input: { id: 1, pin: "0000" }) { bookmark } }'
      errors: [{ code: FORBIDDEN, permission: 'offers:pins' }]
    - permissions: *clerk
      request: 'mutation { updateOffer(input: { id: 1, note: "Open" }) { offer { note } } }'
      data: { updateOffer: { offer: { note: Open } } }
    - request: 'mutation { updateOffer(input: { id: 1, price: "8.49" }) { bookmark } }'
      errors: [{ code: CONSTRAINT_VIOLATED, constraint: covers_cost }]
    - request: 'mutation { updateOffer(input: { id: 1, price: "8.5" }) { offer { price } } }'
      data: { updateOffer: { offer: { price: '8.5' } } }

  set_null does not clear a reference that a check needs:
    - request: 'mutation { removeCrew(input: { id: 1 }) { bookmark } }'
      errors: [{ code: CREW_IN_USE, message: the constraint staffed_if_open of shifts forbids clearing }]
    - request: 'mutation { removeCrew(input: { id: 2 }) { crew { id } } }'
      data: { removeCrew: { crew: { id: '2' } } }
    - request: '{ shifts { nodes { crewId } } }'
      data: { shifts: { nodes: [{ crewId: '1' }, { crewId: null }] } }
