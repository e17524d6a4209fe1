# Unique keys with `without_overlaps`. In a sharded cluster, each inn has its stays on one shard.
without: existing
spaces:
  stays:
    key: [inn, number]
    sharding_key: [inn]
    unique:
      - { fields: [inn, bed], without_overlaps: [first_day, last_day], where: { state: { ne: CANCELED } } }
    fields:
      - { name: inn, type: unsigned }
      - { name: number, type: unsigned }
      - { name: bed, type: string, is_nullable: true, collation: unicode_ci }
      - { name: first_day, type: date, is_nullable: true }
      - { name: last_day, type: date, is_nullable: true }
      - { name: state, type: string, values: [HELD, PAID, CANCELED], default: HELD }
    rows:
      - [1, 1, a, '2030-01-10', '2030-01-20', PAID]
      - [2, 1, a, '2030-01-10', null, HELD]
      - [2, 2, b, null, '2030-01-10', HELD]
      - [3, 1, a, '2030-01-10', '2030-01-20', HELD]
      - [3, 2, a, '2030-01-12', '2030-01-14', CANCELED]
      - [3, 3, b, '2030-01-12', '2030-01-14', HELD]
      - [4, 1, a, '2030-01-10', '2030-01-20', HELD]
      - [4, 2, a, '2030-01-20', '2030-01-30', PAID]
      - [5, 1, a, '2030-01-01', '2030-01-30', HELD]
      - [5, 2, a, '2030-02-01', '2030-02-02', HELD]
      - [5, 3, a, '2030-02-03', '2030-02-04', HELD]
  tax_bands:
    unique: [{ without_overlaps: [low, high] }]
    fields:
      - { name: id, type: unsigned }
      - { name: low, type: decimal }
      - { name: high, type: decimal, is_nullable: true }
    rows: [[1, '0', '10.5'], [2, '20', null]]
  radio_bands:
    unique: [{ without_overlaps: [low, high], where: { licensed_on: { is_null: false } } }]
    fields:
      - { name: id, type: unsigned }
      - { name: low, type: double }
      - { name: high, type: double }
      - { name: licensed_on, type: date, is_nullable: true }
    rows: [[1, 1, 9, '2030-01-01'], [2, 2, 3, null], [3, 4, 5, null]]
  surgeries:
    read: { doctor: { claim: sub } }
    write: { doctor: { claim: sub } }
    unique: [{ fields: [theater], without_overlaps: [starts_at, ends_at], where: { is_off: { eq: false } } }]
    fields:
      - { name: id, type: unsigned }
      - { name: doctor, type: string }
      - { name: theater, type: unsigned }
      - { name: starts_at, type: datetime }
      - { name: ends_at, type: datetime }
      - { name: is_off, type: boolean, default: false }
    rows: [[1, ann, 1, '2030-01-01T10:00:00Z', '2030-01-01T11:00:00Z']]
  docks:
    fields: [{ name: id, type: unsigned }, { name: name, type: string }]
    rows: [[1, north], [2, south], [3, west], [4, east]]
  moorings:
    unique:
      - { fields: [dock_id], without_overlaps: [bow, stern] }
      - { without_overlaps: [bow, stern], where: { dock_id: { is_null: true } } }
    fields:
      - { name: id, type: unsigned }
      - { name: dock_id, type: unsigned, is_nullable: true, references: docks, on_remove: set_null }
      - { name: bow, type: integer }
      - { name: stern, type: integer }
    rows:
      [
        [1, 1, -5, 5],
        [2, 2, 0, 10],
        [3, null, 5, 7],
        [4, 3, 0, 5],
        [5, 3, 5, 9],
        [6, null, 100, 200],
        [7, null, 300, 301],
        [8, 4, 150, 160],
      ]

cases:
  a range cannot overlap another with the same values, and its end is exclusive:
    - request: 'mutation { addStay(input: { inn: 1, number: 2, bed: "A", firstDay: "2030-01-19", lastDay: "2030-01-21" }) { bookmark } }'
      errors:
        - code: STAY_EXISTS
          message: 'Stay 1:1 overlaps the range from firstDay to lastDay for the same inn and bed: choose a free range'
          id: '1:1'
          field: input.firstDay
          constraint: first_day.without_overlaps
    - request: |
        mutation { addStays(input: { stays: [
          { inn: 1, number: 2, bed: "a", firstDay: "2030-01-20", lastDay: "2030-01-21" }
          { inn: 1, number: 3, bed: "a", firstDay: "2030-01-09", lastDay: "2030-01-10" }
          { inn: 1, number: 4, bed: "b", firstDay: "2030-01-10", lastDay: "2030-01-20" }
          { inn: 1, number: 5, bed: "a", firstDay: "2030-01-10", lastDay: "2030-01-20", state: CANCELED }
        ] }) { __typename } }
      data: { addStays: { __typename: AddStaysPayload } }
    - request: |
        mutation { addStays(input: { stays: [
          { inn: 1, number: 6, bed: "c", firstDay: "2030-01-01", lastDay: "2030-01-09" }
          { inn: 1, number: 7, bed: "c", firstDay: "2030-01-02", lastDay: "2030-01-03" }
        ] }) { bookmark } }
      errors: [{ code: STAY_EXISTS, field: 'input.stays[1].firstDay' }]

  a null bound is open, and a null in another field equals nothing:
    - request: 'mutation { addStay(input: { inn: 2, number: 3, bed: "a", firstDay: "2040-01-01", lastDay: "2040-01-02" }) { bookmark } }'
      errors: [{ code: STAY_EXISTS, id: '2:1' }]
    - request: 'mutation { addStay(input: { inn: 2, number: 3, bed: "b", firstDay: "2020-01-01", lastDay: "2020-01-02" }) { bookmark } }'
      errors: [{ code: STAY_EXISTS, id: '2:2' }]
    - request: 'mutation { addStay(input: { inn: 2, number: 3, bed: "a", lastDay: "2030-01-11" }) { bookmark } }'
      errors: [{ code: STAY_EXISTS, id: '2:1', field: input.lastDay }]
    - request: 'mutation { addStays(input: { stays: [{ inn: 2, number: 3, bed: "a", lastDay: "2030-01-10" }, { inn: 2, number: 4 }, { inn: 2, number: 5 }] }) { stays { id } } }'
      data: { addStays: { stays: [{ id: '2:3' }, { id: '2:4' }, { id: '2:5' }] } }

  the error of an update names the input that was sent:
    - request: 'mutation { updateStay(input: { id: "3:2", state: PAID }) { bookmark } }'
      errors: [{ code: STAY_EXISTS, id: '3:1', field: input.state }]
    - request: 'mutation { upsertStay(input: { inn: 3, number: 3, bed: "a" }) { bookmark } }'
      errors: [{ code: STAY_EXISTS, id: '3:1', field: input.bed }]
    - request: 'mutation { updateTaxBand(input: { id: 1, increment: { high: "9.6" } }) { bookmark } }'
      errors: [{ code: TAX_BAND_EXISTS, id: '2', field: input.increment.high }]
    - request: 'mutation { updateStay(input: { id: "3:1", lastDay: "2030-01-25" }) { stay { id } } }'
      data: { updateStay: { stay: { id: '3:1' } } }

  a range must end after its start, if its row matches the condition:
    - request: 'mutation { addStay(input: { inn: 6, number: 1, bed: "a", firstDay: "2030-01-02", lastDay: "2030-01-02" }) { bookmark } }'
      errors: [{ code: CONSTRAINT_VIOLATED, constraint: last_day.after_start, field: input.lastDay }]
    - request: 'mutation { addTaxBand(input: { low: 12, high: 11 }) { bookmark } }'
      errors: [{ code: CONSTRAINT_VIOLATED, message: 'input.high must meet the condition high > low' }]
    - request: 'mutation { addStay(input: { inn: 6, number: 1, firstDay: "2030-01-02", lastDay: "2030-01-02", state: CANCELED }) { stay { id } } }'
      data: { addStay: { stay: { id: '6:1' } } }

  two rows can swap their ranges in a batch, and in a transaction:
    - request: |
        mutation { updateStays(input: { stays: [
          { id: "4:1", firstDay: "2030-01-20", lastDay: "2030-01-30" }
          { id: "4:2", firstDay: "2030-01-10", lastDay: "2030-01-20" }
        ] }) { stays { firstDay } } }
      data: { updateStays: { stays: [{ firstDay: '2030-01-20' }, { firstDay: '2030-01-10' }] } }
    - request: |
        mutation @transaction {
          addStay(input: { inn: 4, number: 3, bed: "a", firstDay: "2030-01-21", lastDay: "2030-01-22" }) { stay { id } }
          removeStay(input: { id: "4:1" }) { stay { id } }
        }
      data: { addStay: { stay: { id: '4:3' } }, removeStay: { stay: { id: '4:1' } } }

  an overlap that a later step removes hides no other overlap:
    request: |
      mutation @transaction {
        a: updateStay(input: { id: "5:2", firstDay: "2030-01-02", lastDay: "2030-01-03" }) { bookmark }
        b: updateStay(input: { id: "5:3", firstDay: "2030-01-10", lastDay: "2030-01-11" }) { bookmark }
        c: updateStay(input: { id: "5:2", firstDay: "2030-03-01", lastDay: "2030-03-02" }) { bookmark }
      }
    errors:
      - { code: TRANSACTION_ABORTED }
      - { code: STAY_EXISTS, id: '5:1', field: input.firstDay, path: [b] }
      - { code: TRANSACTION_ABORTED }

  a key needs no other field:
    - request: 'mutation { addTaxBand(input: { low: "10.49", high: 11 }) { bookmark } }'
      errors: [{ code: TAX_BAND_EXISTS, message: 'TaxBand 1 overlaps the range from low to high: choose' }]
    - request: 'mutation { addTaxBand(input: { id: 10, low: "-3", high: "0.00" }) { taxBand { id } } }'
      data: { addTaxBand: { taxBand: { id: '10' } } }

  rows that do not match hide no earlier range:
    - request: 'mutation { addRadioBand(input: { low: 6, high: 7, licensedOn: "2030-02-02" }) { bookmark } }'
      errors: [{ code: RADIO_BAND_EXISTS, id: '1' }]
    - request: 'mutation { addRadioBand(input: { id: 10, low: 9, high: 9.5, licensedOn: "2030-02-02" }) { radioBand { id } } }'
      data: { addRadioBand: { radioBand: { id: '10' } } }

  a hidden row prevents an overlap, and is not named:
    - request: 'mutation { addSurgery(input: { doctor: "bob", theater: 1, startsAt: "2030-01-01T11:30:00+01:00", endsAt: "2030-01-01T12:00:00Z" }) { bookmark } }'
      claims: { sub: bob }
      errors: [{ code: SURGERY_EXISTS, id: null, message: Another Surgery overlaps }]
    - request: 'mutation { upsertSurgery(input: { id: 7, doctor: "bob", theater: 1, startsAt: "2030-01-01T09:00:00Z", endsAt: "2030-01-01T10:00:00.001Z" }) { bookmark } }'
      claims: { sub: bob }
      errors: [{ code: SURGERY_EXISTS, id: null }]
    - request: 'mutation { upsertSurgery(input: { id: 7, doctor: "ann", theater: 1, startsAt: "2030-01-01T09:00:00Z", endsAt: "2030-01-01T10:00:00.001Z" }) { bookmark } }'
      claims: { sub: ann }
      errors: [{ code: SURGERY_EXISTS, id: '1' }]

  children are tested after the last one:
    - request: 'mutation { updateDock(input: { id: 3, moorings: { add: [{ bow: 20, stern: 30 }, { bow: 8, stern: 10 }] } }) { bookmark } }'
      errors: [{ code: MOORING_EXISTS, id: '5', field: 'input.moorings.add[1].bow' }]
    - request: 'mutation { updateDock(input: { id: 3, moorings: { update: [{ id: 4, bow: 5, stern: 9 }, { id: 5, bow: 0, stern: 5 }] } }) { dock { id } } }'
      data: { updateDock: { dock: { id: '3' } } }

  set_null cannot make an overlap:
    - request: 'mutation { removeDock(input: { id: 2 }) { bookmark } }'
      errors: [{ code: DOCK_IN_USE, message: 'the constraint unique[1] of moorings forbids' }]
    - request: 'mutation { removeDock(input: { id: 1 }) { dock { id } } }'
      data: { removeDock: { dock: { id: '1' } } }

  an overlap that a later step removes does not hide that of set_null:
    request: |
      mutation @transaction {
        a: updateMooring(input: { id: 7, bow: 110, stern: 120 }) { bookmark }
        b: removeDock(input: { id: 4 }) { bookmark }
        c: updateMooring(input: { id: 7, bow: 400, stern: 410 }) { bookmark }
      }
    errors:
      - { code: TRANSACTION_ABORTED }
      - { code: MOORING_EXISTS, id: null, field: input.id, path: [b] }
      - { code: TRANSACTION_ABORTED }
