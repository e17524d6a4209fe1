spaces:
  gazettes:
    sharding_key: [id]
    search: [name]
    fields:
      - { name: id, type: unsigned }
      - { name: name, type: string }
    rows: [[1, Rail Weekly], [2, World News]]
  stories:
    sharding_key: [id]
    search: [title, body]
    fields:
      - { name: id, type: unsigned }
      - { name: title, type: string }
      - { name: body, type: string, multiline: true, is_nullable: true }
      - { name: year, type: unsigned, index: true }
      - { name: gazette_id, type: unsigned, references: gazettes }
    rows:
      - [1, Night Train, "Sleeping cars,\nand a bar.", 2004, 1]
      - [2, The night, 'Tracks: 42 miles', 2001, 1]
      - [3, Nightly training, null, 2003, 1]
      - [4, A train, at NIGHT, 2002, 2]
      - [5, Crème brûlée, 'Große Straße in Łódź, l’été', 2005, 2]
      - [6, Ёлка, ΟΔΌΣ, 2006, 2]
      - [7, 東京の夜行列車, iPhone手机很好, 2007, 2]
      - [8, รถไฟกลางคืน, 夜 行, 2008, 2]
      - [9, Donaudampfschifffahrtsgesellschaftskapitän, null, 2009, 2]
  scribbles:
    sharding_key: [id]
    search: [text]
    fields:
      - { name: id, type: unsigned }
      - { name: text, type: string }
    rows: [[1, old words]]
  dossiers:
    search: [title, remark]
    fields:
      - { name: id, type: unsigned }
      - { name: title, type: string }
      - { name: remark, type: string, permission: 'remarks:read' }
    rows: [[1, open, secret]]
  diaries:
    read: { or: [{ owner: { claim: sub } }, { permission: 'diaries:all' }] }
    search: [text]
    write: true
    fields:
      - { name: id, type: unsigned }
      - { name: owner, type: string, index: true }
      - { name: text, type: string }
    rows: [[1, ann, dear diary], [2, bob, dear diary]]
  appraisals:
    search: [text]
    fields:
      - { name: id, type: unsigned }
      - { name: owner, type: string }
      - {
          name: text,
          type: string,
          read: { or: [{ owner: { claim: sub } }, { permission: 'appraisals:all' }] },
        }
    rows: [[1, ann, good], [2, bob, good]]
  lookups:
    search: [search]
    fields:
      - { name: id, type: unsigned }
      - { name: search, type: string, index: true }
    rows: [[1, red shoes], [2, shoes]]

cases:
  a full page gives way to earlier rows, also among equal values:
    - { list: 'stories(filter: { search: "night" }, orderBy: { field: YEAR })', ids: [2, 4, 3, 1] }
    - list: 'stories(filter: { search: "night" }, orderBy: { field: GAZETTE_ID, thenBy: { field: YEAR } })'
      ids: [2, 3, 1, 4]
    - request: '{ stories(filter: { search: "night" }, orderBy: { field: GAZETTE_ID, thenBy: { field: ID, direction: DESC } }, first: 1) { nodes { id } } }'
      data: { stories: { nodes: [{ id: '3' }] } }

  an apostrophe can be left out:
    - { list: 'stories(filter: { search: "lete creme" })', ids: [5] }
    - { list: 'stories(filter: { search: "ete creme" })', ids: [5] }

  all words must occur, in any field, the last as a beginning:
    - list: 'stories(filter: { search: "night tra" })'
      ids: [1, 2, 4]
      orderedBy: { YEAR: [2, 4, 1], 'YEAR DESC': [1, 4, 2] }
    - { list: 'stories(filter: { search: "train night" })', ids: [1, 4] }
    - { list: 'stories(filter: { search: "night" })', ids: [1, 2, 3, 4] }
    - { list: 'stories(filter: { search: "rain" })', ids: [] }
    - { list: 'stories(filter: { search: "cars-and 42" })', ids: [] }
    - { list: 'stories(filter: { search: "42, (tracks)" })', ids: [2] }
  a last word that a symbol has ended is no prefix:
    - { list: 'stories(filter: { search: "n++" })', ids: [] }
    - { list: 'stories(filter: { search: "night#" })', ids: [1, 2, 4] }
    - { list: 'stories(filter: { search: "night tra." })', ids: [] }
    - { list: 'stories(filter: { search: "night™" })', ids: [1, 2, 4] }
    - { list: 'stories(filter: { search: "nigh " })', ids: [1, 2, 3, 4] }
  case and accents are ignored:
    - { list: 'stories(filter: { search: "CREME brulee" })', ids: [5] }
    - { list: 'stories(filter: { search: "grosse lodz l''ete STRASS" })', ids: [5] }
    - { list: 'stories(filter: { search: "елка οδος" })', ids: [6] }
    - { list: 'stories(filter: { search: "níght ＴＲＡＩＮ" })', ids: [1, 4] }
  any part of a text without spaces is found:
    - { list: 'stories(filter: { search: "夜行列車 東京" })', ids: [7] }
    - { list: 'stories(filter: { search: "夜行" })', ids: [7] }
    - { list: 'stories(filter: { search: "夜" })', ids: [7, 8] }
    - { list: 'stories(filter: { search: "車 iphone 手机" })', ids: [7] }
    - { list: 'stories(filter: { search: "京東" })', ids: [] }
    - { list: 'stories(filter: { search: "กลางคืน" })', ids: [8] }
  a long word is compared to its end:
    - { list: 'stories(filter: { search: "donaudampfschifffahrtsgesellschaftskap" })', ids: [9] }
    - { list: 'stories(filter: { search: "donaudampfschifffahrtsgesellschaftsrat" })', ids: [] }
  a blank search is ignored, and one without a word finds nothing:
    - { list: 'gazettes(filter: { search: " " })', ids: [1, 2] }
    - { list: 'gazettes(filter: { not: { search: "" } })', ids: [1, 2] }
    - { list: 'gazettes(filter: { search: "?!" })', ids: [] }
  it combines with other conditions:
    - { list: 'stories(filter: { search: "night", year: { gt: 2002 } })', ids: [1, 3] }
    - { list: 'stories(filter: { and: [{ search: "nig" }, { search: "trai" }] })', ids: [1, 3, 4] }
    - {
        list: 'stories(filter: { or: [{ search: "bar" }, { search: "miles" }, { year: { eq: 2006 } }] })',
        ids: [1, 2, 6],
      }
    - { list: 'stories(filter: { search: "night", not: { search: "train" } })', ids: [2] }
  it works in relations:
    - list: 'stories(filter: { search: "train", gazette: { search: "rail" } })'
      ids: [1, 3]
    - request: '{ gazette(id: 2) { stories(filter: { search: "night" }) { totalCount nodes { id } } } }'
      data: { gazette: { stories: { totalCount: 1, nodes: [{ id: '4' }] } } }
  it follows writes:
    - request: 'mutation { updateScribble(input: { id: 1, text: "new words" }) { scribble { id } } }'
      data: { updateScribble: { scribble: { id: '1' } } }
    - { list: 'scribbles(filter: { search: "new words" })', ids: [1] }
    - { list: 'scribbles(filter: { search: "old" })', ids: [] }
    - request: 'mutation { removeScribble(input: { id: 1 }) { scribble { id } } }'
      data: { removeScribble: { scribble: { id: '1' } } }
    - { list: 'scribbles(filter: { search: "words" })', ids: [] }
  it needs the permissions of all its fields:
    - request: '{ dossiers(filter: { search: "secret" }) { totalCount } }'
      permissions: ['dossiers:read']
      errors: [{ code: FORBIDDEN, permission: 'remarks:read' }]
    - list: 'dossiers(filter: { search: "secret" })'
      permissions: ['dossiers:read', 'remarks:read']
      ids: [1]
  it finds no hidden row:
    list: 'diaries(filter: { search: "dear" })'
    permissions: ['diaries:read']
    claims: { sub: bob }
    ids: [2]
  it is refused where a rule hides one of its fields:
    - request: '{ appraisals(filter: { not: { search: "good" } }) { totalCount } }'
      permissions: ['appraisals:read']
      claims: { sub: bob }
      errors: [{ code: FORBIDDEN }]
    - list: 'appraisals(filter: { search: "good" })'
      permissions: ['appraisals:read', 'appraisals:all']
      ids: [1, 2]
  its name gives way to a field:
    - { list: 'lookups(filter: { search: { eq: "shoes" } })', ids: [2] }
    - { list: 'lookups(filter: { search_: "shoes" })', ids: [1, 2] }
  a long search is refused:
    request: 'query ($text: String) { stories(filter: { search: $text }) { totalCount } }'
    variables:
      text: night night night night night night night night night night night night night night night night night night night night night night night night night night night night night night night night night night train
    errors: [{ code: BAD_USER_INPUT, message: 200 characters }]
  it works with groups and offsets:
    request: '{ stories(filter: { search: "night" }, offset: 1, first: 2) { nodes { id } groups { count sum { year } } } }'
    data: { stories: { nodes: [{ id: '2' }, { id: '3' }], groups: [{ count: 4, sum: { year: '8010' } }] } }
