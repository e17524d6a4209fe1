spaces:
  plates:
    fields:
      - { name: id, type: unsigned }
      - { name: plate_code, type: string, unique: true, pattern: '^[A-Z]+-\d+$' }
      - { name: issuer, type: string, is_nullable: true, pattern: '^[a-z]+$', default: { claim: office } }
      - { name: seal, type: varbinary, is_nullable: true, min: 2, max: 3 }
    rows: [[1, A-1], [2, B-2]]
  stickers:
    fields:
      - { name: id, type: unsigned }
      - { name: plate_id, type: unsigned, references: plates }
      - { name: year, type: string, pattern: '^\d{4}$' }
  slugs:
    fields:
      - { name: slug, type: string, pattern: '^[a-z-]+$' }

cases:
  a violation names the input and the constraint:
    request: 'mutation { addPlate(input: { id: 3, plateCode: "c3" }) { bookmark } }'
    errors:
      - code: BAD_USER_INPUT
        errors:
          - field: input.plateCode
            code: VIOLATED
            constraint: plate_code.pattern
            reason: does not have the required format

  each way to write checks the pattern:
    - request: 'mutation { updatePlate(input: { id: 1, plateCode: "a" }) { bookmark } }'
      errors: [{ code: BAD_USER_INPUT, message: input.plateCode must match }]
    - request: 'mutation { upsertPlate(input: { id: 1, plateCode: "a" }) { bookmark } }'
      errors: [{ code: BAD_USER_INPUT, message: input.plateCode must match }]
    - request: 'mutation { addPlates(input: { plates: [{ plateCode: "C-3" }, { plateCode: "a" }] }) { bookmark } }'
      errors: [{ code: BAD_USER_INPUT, message: 'input.plates[1].plateCode must match' }]
    - request: 'mutation { addPlate(input: { plateCode: "C-3", stickers: [{ year: "26" }] }) { bookmark } }'
      errors: [{ code: BAD_USER_INPUT, message: 'input.stickers[0].year must match' }]
    - request: 'mutation { addSlug(input: { slug: "No slug" }) { bookmark } }'
      errors: [{ code: BAD_USER_INPUT, message: input.slug must match }]

  a preset must match too:
    request: 'mutation { addPlate(input: { id: 4, plateCode: "D-4" }) { bookmark } }'
    claims: { office: North 1 }
    errors: [{ code: BAD_USER_INPUT, message: 'input was refused: issuer must match' }]

  a filter need not match:
    - { list: 'plates(filter: { plateCode: { startsWith: "B" } })', ids: [2] }

  min and max count bytes:
    - request: 'mutation { updatePlate(input: { id: 2, seal: "aGV5IQ==" }) { bookmark } }'
      errors: [{ code: BAD_USER_INPUT, message: input.seal must have 2 to 3 bytes }]
    - request: 'mutation { updatePlate(input: { id: 2, seal: "aA==" }) { bookmark } }'
      errors: [{ code: BAD_USER_INPUT, message: input.seal must have 2 to 3 bytes }]
    - request: 'mutation { updatePlate(input: { id: 2, seal: "aGV5", plateCode: "B-22" }) { plate { seal } } }'
      data: { updatePlate: { plate: { seal: aGV5 } } }
