# `type: text`, `scale`, and the defaults of nullable fields.
spaces:
  quotations:
    sharding_key: [id]
    fields:
      - { name: id, type: unsigned }
      - { name: remark, type: text, default: '' }
      - { name: price, type: decimal, scale: 2, is_nullable: true, default: '1.50' }
      - { name: rank, type: unsigned, is_nullable: true, default: 3, index: true }
      - { name: is_open, type: boolean, is_nullable: true, default: false, write: false }
      - { name: day, type: date, is_nullable: true, default: now }
    rows:
      - [1, a, null, null, null, null]
      - [2, b, '1', 5, true, null]

cases:
  a stored null stays null:
    - request: '{ quotation(id: 1) { price rank isOpen day } }'
      data: { quotation: &nulls { price: null, rank: null, isOpen: null, day: null } }
    - list: 'quotations(filter: { remark: { eq: "a" }, rank: { isNull: true } })'
      ids: [1]
    - request: 'mutation { upsertQuotation(input: { id: 1, remark: "a" }) { quotation { price rank isOpen day } } }'
      data: { upsertQuotation: { quotation: *nulls } }
  an omitted field gets its default:
    - request: 'mutation { addQuotation(input: { id: 10 }) { quotation { remark price rank isOpen day } } }'
      data: { addQuotation: { quotation: { remark: '', price: '1.50', rank: 3, isOpen: false, day: $day } } }
    - request: 'mutation { upsertQuotation(input: { id: 11 }) { quotation { rank day } } }'
      data: { upsertQuotation: { quotation: { rank: 3, day: $otherDay } } }
  an explicit null is stored:
    - request: 'mutation { addQuotation(input: { id: 12, rank: null, day: null }) { quotation { rank day } } }'
      data: { addQuotation: { quotation: { rank: null, day: null } } }
    - request: 'mutation { updateQuotation(input: { id: 12, price: null }) { quotation { price } } }'
      data: { updateQuotation: { quotation: { price: null } } }
  a null in place of the default needs the write rule:
    request: 'mutation { addQuotation(input: { id: 13, isOpen: null }) { bookmark } }'
    errors: [{ code: FORBIDDEN }]
  a text keeps its lines and its ends:
    request: 'mutation { addQuotation(input: { id: 14, remark: " a\n\tb\n" }) { quotation { remark } } }'
    data: { addQuotation: { quotation: { remark: " a\n\tb\n" } } }
  further decimal places are refused:
    - request: 'mutation { addQuotation(input: { id: 15, price: "0.001" }) { bookmark } }'
      errors: [{ code: CONSTRAINT_VIOLATED, field: input.price, message: at most 2 decimal places }]
    - request: 'mutation { updateQuotation(input: { id: 2, increment: { price: "0.005" } }) { bookmark } }'
      errors: [{ code: CONSTRAINT_VIOLATED, constraint: price.scale }]
    - request: 'mutation { updateQuotation(input: { id: 2, price: "0.250" }) { quotation { price } } }'
      data: { updateQuotation: { quotation: { price: '0.25' } } }
  fewer decimal places are filled with zeros, as far as a decimal has digits:
    - request: 'mutation { addQuotation(input: { id: 16, price: 12 }) { quotation { price } } }'
      data: { addQuotation: { quotation: { price: '12.00' } } }
    - request: 'mutation { addQuotation(input: { id: 17, price: "99999999999999999999999999999999999999" }) { quotation { price } } }'
      data: { addQuotation: { quotation: { price: $long } } }
