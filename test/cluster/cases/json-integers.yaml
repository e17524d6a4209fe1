without: plain
spaces:
  articles:
    fields:
      - { name: id, type: unsigned }
      - { name: attrs, type: map }
    derived:
      gtin: { from: attrs.gtin, type: integer }
      long_gtin: { from: attrs.gtin, type: decimal }
    rows:
      - [1, '{"gtin":4006381333931}']
      - [2, '{"gtin":1.5}']

cases:
  the error of an integer beyond 32 bits names the remedy:
    - request: '{ article(id: 1) { gtin } }'
      data: { article: { gtin: null } }
      errors:
        - code: INVALID_STORED_VALUE
          message: 'exceeds the 32 bits of an Int (to get such values, declare its type as decimal)'
    - request: '{ articles(filter: { longGtin: { eq: "4006381333931" } }) { nodes { longGtin } } }'
      data: { articles: { nodes: [{ longGtin: '4006381333931' }] } }
  the error of a fraction says that it is one:
    request: '{ article(id: 2) { gtin } }'
    data: { article: { gtin: null } }
    errors:
      - code: LIMIT_EXCEEDED
        message: 'is a fraction, or outside the range of the type integer: correct the number in JSON, or declare the type decimal'
