# A chain of five spaces. Ann chairs guild 1, Bob is a member of both guilds, and Cid chairs guild 2.
spaces:
  guilds:
    read: { or: [{ permission: 'guilds:all' }, { guild_members: { login: { claim: sub } } }] }
    write: { guild_members: { login: { claim: sub }, is_chair: { eq: true } } }
    fields:
      - { name: id, type: unsigned }
      - { name: motto, type: string, read: { fairs: writable }, write: false }
    rows: [[1, one], [2, two], [3, three]]
  guild_members:
    read: { guild: readable }
    write: { guild: writable }
    fields:
      - { name: id, type: unsigned }
      - { name: guild_id, type: unsigned, references: guilds }
      - { name: login, type: string, index: true }
      - { name: is_chair, type: boolean }
    rows:
      [
        [1, 1, ann, true],
        [2, 1, bob, false],
        [3, 2, bob, false],
        [4, 2, cid, true],
        [5, 3, dan, true],
        [6, 3, eve, false],
      ]
  fairs:
    sharding_key: [id]
    read: { guild: readable }
    write: { guild: writable }
    fields:
      - { name: id, type: unsigned }
      - { name: guild_id, type: unsigned, references: guilds }
    rows: [[1, 1], [2, 2], [3, 3]]
  stalls:
    sharding_key: [id]
    read: { fair: readable }
    write: { fair: writable }
    fields:
      - { name: id, type: unsigned }
      - { name: fair_id, type: unsigned, is_nullable: true, references: fairs }
    rows: [[1, 1], [2, 1], [3, 2], [4, null], [5, 3]]
  wares:
    sharding_key: [id]
    read: { stall: readable }
    write: { stall: writable }
    fields:
      - { name: id, type: unsigned }
      - { name: stall_id, type: unsigned, references: stalls }
      - { name: title, type: string }
      - { name: cost, type: unsigned, is_nullable: true, read: { stall: writable } }
    rows:
      [
        [1, 1, red hat, 10],
        [2, 2, blue hat, 20],
        [3, 3, red hat, 30],
        [4, 4, red hat, 40],
        [5, 5, pot, 50],
        [6, 1, pot, 60],
      ]
  # Eight relations, which are the limit, with `not`, `and` and a list among them.
  ware_tags:
    read: { ware: { and: [readable, { not: writable }] } }
    write: true
    fields:
      - { name: id, type: unsigned }
      - { name: ware_id, type: unsigned, references: wares }
      - { name: tag_sheet_id, type: unsigned, references: tag_sheets }
    rows: [[1, 1, 1], [2, 3, 2]]
  tag_sheets:
    read: { ware_tags: readable }
    write: true
    fields: [{ name: id, type: unsigned }]
    rows: [[1], [2], [3]]
  tag_prints:
    read: { tag_sheet: readable }
    write: true
    fields:
      - { name: id, type: unsigned }
      - { name: tag_sheet_id, type: unsigned, references: tag_sheets }
    rows: [[1, 1], [2, 2], [3, 3]]
  tag_scans:
    read: { tag_print: readable }
    write: true
    fields:
      - { name: id, type: unsigned }
      - { name: tag_print_id, type: unsigned, references: tag_prints }
    rows: [[1, 1], [2, 2], [3, 3]]

cases:
  a chain of inherited rules decides on lists and on rows by id:
    - { claims: &ann { sub: ann }, list: wares, ids: [1, 2, 6] }
    - { claims: &bob { sub: bob }, list: wares, ids: [1, 2, 3, 6] }
    - { claims: &cid { sub: cid }, list: guildMembers, ids: [3, 4] }
    - { claims: { sub: nobody }, list: wares, ids: [] }
    - claims: *ann
      request: '{ a: ware(id: 1) { stall { fair { guild { id } } } } b: ware(id: 3) { id } c: ware(id: 4) { id } }'
      data: { a: { stall: { fair: { guild: { id: '1' } } } }, b: null, c: null }
  nested lists, groups, a search and filters by a relation follow the chain:
    - claims: *cid
      request: '{ guilds { nodes { fairs { nodes { stalls { nodes { wares { totalCount nodes { id } } } } } } } } }'
      data:
        {
          guilds:
            {
              nodes:
                [
                  {
                    fairs:
                      {
                        nodes: [{ stalls: { nodes: [{ wares: { totalCount: 1, nodes: [{ id: '3' }] } }] } }],
                      },
                  },
                ],
            },
        }
    - claims: *ann
      request: '{ wares { groups(by: [STALL_ID]) { count } } }'
      data: { wares: { groups: [{ count: 2 }, { count: 1 }] } }
    - { claims: *ann, list: 'wares(filter: { search: "red" })', ids: [1] }
    - { claims: *bob, list: 'wares(filter: { stall: { fair: { guild: { id: { eq: 2 } } } } })', ids: [3] }
    - {
        claims: *ann,
        list: 'guilds(filter: { fairs: { stalls: { wares: { title: { eq: "pot" } } } } })',
        ids: [1],
      }
  the filter of a client still has three relations at most:
    claims: *ann
    request: '{ wares(filter: { stall: { fair: { guild: { guildMembers: {} } } } }) { totalCount } }'
    errors: [{ code: BAD_USER_INPUT }]
  the permissions of related spaces are not needed, and those in their rules count:
    - { claims: *ann, permissions: ['wares:read'], list: wares, ids: [1, 2, 6] }
    - claims: { sub: nobody }
      permissions: ['wares:read', 'guilds:all']
      list: 'wares(filter: { title: { eq: "red hat" } })'
      ids: [1, 3]
  the rule of a field inherits, also from a list:
    - claims: *ann
      request: '{ ware(id: 1) { cost } guild(id: 1) { motto } }'
      data: { ware: { cost: 10 }, guild: { motto: one } }
    - claims: *bob
      request: '{ ware(id: 1) { cost } guild(id: 1) { motto } }'
      data: { ware: { cost: null }, guild: { motto: null } }
  a rule of eight relations combines readable and writable:
    - { claims: *bob, list: tagScans, ids: [1, 2] }
    - { claims: *ann, list: tagScans, ids: [] }
    - {
        claims: *bob,
        list: 'tagScans(filter: { tagPrint: { tagSheet: { wareTags: { wareId: { eq: 3 } } } } })',
        ids: [2],
      }
  a write needs a writable row before and after the change:
    - claims: *bob
      request: |
        mutation {
          a: updateWare(input: { id: 1, title: "x" }) { bookmark }
          b: addWare(input: { id: 20, stallId: 1, title: "x" }) { bookmark }
          c: removeWare(input: { id: 5 }) { bookmark }
        }
      errors:
        - { code: WARE_FORBIDDEN, message: spaces.wares.read and spaces.wares.write }
        - { code: WARE_FORBIDDEN }
        - { code: WARE_NOT_FOUND }
    - claims: *ann
      request: 'mutation { updateWare(input: { id: 1, stallId: 3 }) { bookmark } }'
      errors: [{ code: WARE_FORBIDDEN }]
  a removed membership hides the end of the chain:
    - claims: &dan { sub: dan }
      request: 'mutation { addWare(input: { id: 21, stallId: 5, title: "pan" }) { ware { title } } }'
      data: { addWare: { ware: { title: pan } } }
    - { claims: &eve { sub: eve }, list: 'wares(filter: { id: { lt: 30 } })', ids: [5, 21] }
    - claims: *dan
      request: 'mutation { removeGuildMember(input: { id: 6 }) { __typename } }'
      data: { removeGuildMember: { __typename: RemoveGuildMemberPayload } }
    - { claims: *eve, list: wares, ids: [] }
