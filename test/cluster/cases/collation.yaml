spaces:
  names:
    sharding_key: [id]
    fields:
      - { name: id, type: unsigned }
      - { name: text, type: string, index: true, collation: unicode_ci }
    rows:
      [
        [9, Anna],
        [8, Braun],
        [7, Café Noir],
        [6, Çelik],
        [5, Dahl],
        [4, große Straße],
        [3, Łukasz],
        [2, Ørn],
        [1, Ёлкин],
      ]
  authors:
    sharding_key: [id]
    fields:
      - { name: id, type: unsigned }
      - { name: name, type: string, index: true, collation: unicode_ci }
    rows: [[1, bo], [2, Al], [3, BO], [4, Cy], [5, Bø], [6, bo]]
  logins:
    unique: [[team, nick]]
    fields:
      - { name: id, type: unsigned }
      - { name: name, type: string, is_nullable: true, unique: true, collation: unicode_ci }
      - { name: team, type: unsigned, is_nullable: true }
      - { name: nick, type: string, is_nullable: true, collation: unicode_ci }
    rows: [[1, rené, 1, Ré], [2, zoë, null, null]]

cases:
  the order ignores case and accents: { list: names, orderedBy: { TEXT: [9, 8, 7, 6, 5, 4, 3, 2, 1] } }
  equal texts are in the order of their ids:
    list: authors
    orderedBy:
      { NAME: [2, 1, 3, 5, 6, 4], NAME DESC: [4, 6, 5, 3, 1, 2], 'NAME, ID DESC': [2, 6, 5, 3, 1, 4] }
  eq:
    - { list: 'names(filter: { text: { eq: "anna" } })', ids: [9] }
    - { list: 'authors(filter: { name: { eq: "BÖ" } })', ids: [1, 3, 5, 6] }
  eq ignores spaces at the ends, unless the space is of another program:
    list: 'names(filter: { text: { eq: " anna" } })'
    ids: [9]
    except: { existing: { ids: [] } }
  in:
    list: 'names(filter: { text: { in: ["ORN", "orn", "lukasz", "елкин"] } })'
    orderedBy: { TEXT: [3, 2, 1] }
  startsWith:
    - { list: 'names(filter: { text: { startsWith: "cafe" } })', orderedBy: { TEXT: [7] } }
    - { list: 'authors(filter: { name: { startsWith: "b" } })', ids: [1, 3, 5, 6] }
  contains:
    - { list: 'names(filter: { text: { contains: "STRASS" } })', orderedBy: { TEXT: [4] } }
    - { list: 'names(filter: { text: { contains: "ÁH" } })', orderedBy: { TEXT: [5] } }
    - { list: 'authors(filter: { name: { contains: "ó" } })', ids: [1, 3, 5, 6] }
  ranges and ne:
    - list: 'names(filter: { text: { gt: "braun", lte: "dahl", ne: "celik" } })'
      orderedBy: { TEXT: [7, 5] }
    - { list: 'authors(filter: { name: { gt: "al", lt: "c" } })', ids: [1, 3, 5, 6] }
  unique keys ignore case and accents:
    - request: 'mutation { addLogin(input: { id: 3, name: "RENE" }) { bookmark } }'
      errors: [{ code: LOGIN_EXISTS, field: input.name, id: '1' }]
    - request: 'mutation { addLogin(input: { id: 3, team: 1, nick: "RE" }) { bookmark } }'
      errors: [{ code: LOGIN_EXISTS, id: '1' }]
    - request: 'mutation { addLogins(input: { logins: [{ id: 3, name: "bo" }, { id: 4, name: "Bø" }] }) { bookmark } }'
      errors: [{ code: BAD_USER_INPUT, field: 'input.logins[1].name' }]
    - request: 'mutation { addLogin(input: { id: 3, team: 2, nick: "re" }) { login { nick } } }'
      data: { addLogin: { login: { nick: re } } }
  a row can change its own spelling, and expected is exact:
    - request: &rename 'mutation { updateLogin(input: { id: 2, name: "Zoë", expected: { name: "zoë" } }) { login { name } } }'
      data: { updateLogin: { login: { name: Zoë } } }
    - { request: *rename, errors: [{ code: LOGIN_CHANGED }] }
