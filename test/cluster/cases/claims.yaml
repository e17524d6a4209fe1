# How claims are found in a token, and compared with fields.
spaces:
  profiles:
    sharding_key: [id]
    read: &own { login: { claim: sub } }
    indexes: [[login, age]]
    write: true
    fields:
      - { name: id, type: unsigned }
      - { name: login, type: string, index: true }
      - { name: age, type: unsigned }
    rows: [[1, yilmaz, 30], [2, yılmaz, 40], [5, José, 70], [6, Nguyễn, 80]]
  badges:
    read: { or: [{ profile: *own }, { holder: { claim: sub } }] }
    write: true
    fields:
      - { name: id, type: unsigned }
      - { name: profile_id, type: unsigned, references: profiles }
      - { name: holder, type: string }
    rows: [[1, 1, nobody], [2, 2, nobody], [3, 5, yilmaz], [4, 5, yılmaz]]
  lockers:
    sharding_key: [id]
    fields:
      - { name: id, type: unsigned }
      - { name: login, type: string }
      - { name: code, type: unsigned, read: *own }
    rows: [[1, yilmaz, 11], [2, yılmaz, 22]]
  pinboards:
    sharding_key: [id]
    read: { team: { claim: 'https://app.example.com/app_metadata.team.ids' } }
    indexes: [[team, title]]
    write: true
    fields:
      - { name: id, type: unsigned }
      - { name: team, type: unsigned, index: true }
      - { name: title, type: string }
    rows: [[1, 1, b], [2, 200, a], [3, 201, c]]

cases:
  a claim does not match another spelling:
    - { claims: &dotted { sub: yilmaz }, list: profiles, ids: [1], orderedBy: { AGE: [1] } }
    - { claims: &dotless { sub: yılmaz }, list: profiles, ids: [2] }
    - { claims: *dotless, list: badges, ids: [2, 4] }
    - claims: *dotted
      request: '{ own: profile(id: 1) { id } other: profile(id: 2) { id } lockers { nodes { code } } }'
      data: { own: { id: '1' }, other: null, lockers: { nodes: [{ code: 11 }, { code: null }] } }
    - claims: *dotted
      request: 'mutation { updateProfile(input: { id: 2, age: 1 }) { bookmark } }'
      errors: [{ code: PROFILE_NOT_FOUND }]
  a claim ignores neither case nor accents:
    - { claims: { sub: JOSE }, list: profiles, ids: [] }
    - { claims: { sub: Nguyễn }, list: profiles, ids: [6] }
    - { claims: { sub: Nguyen }, request: '{ profile(id: 6) { id } }', data: { profile: null } }
  a claim with 200 values is compared in the same way:
    - claims:
        {
          'https://app.example.com/app_metadata':
            {
              team.ids:
                [
                  1,
                  2,
                  3,
                  4,
                  5,
                  6,
                  7,
                  8,
                  9,
                  10,
                  11,
                  12,
                  13,
                  14,
                  15,
                  16,
                  17,
                  18,
                  19,
                  20,
                  21,
                  22,
                  23,
                  24,
                  25,
                  26,
                  27,
                  28,
                  29,
                  30,
                  31,
                  32,
                  33,
                  34,
                  35,
                  36,
                  37,
                  38,
                  39,
                  40,
                  41,
                  42,
                  43,
                  44,
                  45,
                  46,
                  47,
                  48,
                  49,
                  50,
                  51,
                  52,
                  53,
                  54,
                  55,
                  56,
                  57,
                  58,
                  59,
                  60,
                  61,
                  62,
                  63,
                  64,
                  65,
                  66,
                  67,
                  68,
                  69,
                  70,
                  71,
                  72,
                  73,
                  74,
                  75,
                  76,
                  77,
                  78,
                  79,
                  80,
                  81,
                  82,
                  83,
                  84,
                  85,
                  86,
                  87,
                  88,
                  89,
                  90,
                  91,
                  92,
                  93,
                  94,
                  95,
                  96,
                  97,
                  98,
                  99,
                  100,
                  101,
                  102,
                  103,
                  104,
                  105,
                  106,
                  107,
                  108,
                  109,
                  110,
                  111,
                  112,
                  113,
                  114,
                  115,
                  116,
                  117,
                  118,
                  119,
                  120,
                  121,
                  122,
                  123,
                  124,
                  125,
                  126,
                  127,
                  128,
                  129,
                  130,
                  131,
                  132,
                  133,
                  134,
                  135,
                  136,
                  137,
                  138,
                  139,
                  140,
                  141,
                  142,
                  143,
                  144,
                  145,
                  146,
                  147,
                  148,
                  149,
                  150,
                  151,
                  152,
                  153,
                  154,
                  155,
                  156,
                  157,
                  158,
                  159,
                  160,
                  161,
                  162,
                  163,
                  164,
                  165,
                  166,
                  167,
                  168,
                  169,
                  170,
                  171,
                  172,
                  173,
                  174,
                  175,
                  176,
                  177,
                  178,
                  179,
                  180,
                  181,
                  182,
                  183,
                  184,
                  185,
                  186,
                  187,
                  188,
                  189,
                  190,
                  191,
                  192,
                  193,
                  194,
                  195,
                  196,
                  197,
                  198,
                  199,
                  200,
                ],
            },
        }
      list: pinboards
      ids: [1, 2]
      orderedBy: { TITLE: [2, 1] }
  the name of a claim can have dots at each level:
    claims: { 'https://app.example.com/app_metadata': { team: { ids: 201 } } }
    list: pinboards
    ids: [3]
