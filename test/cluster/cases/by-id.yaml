spaces:
  planets:
    sharding_key: [id]
    fields:
      - { name: id, type: unsigned }
      - { name: name, type: string }
      - { name: moons, type: unsigned, is_nullable: true }
    rows: [[1, Mercury, null], [2, Venus, 0], [3, Earth, 1], [4, Mars, 2]]
  accounts:
    sharding_key: [email]
    key: [email]
    fields:
      - { name: level, type: integer }
      - { name: email, type: string }
    rows: [[-1, ann@example.com], [2, 'a:b%']]
  slots:
    sharding_key: [day]
    key: [day, time]
    fields:
      - { name: day, type: unsigned }
      - { name: time, type: string }
      - { name: id, type: string }
    rows: [[7, '12:30', lunch], [7, '100%', all], [8, '12:30', talk]]

cases:
  a row is found by its id, given as a number or a text:
    request: '{ a: planet(id: 1) { id name moons } b: planet(id: "4") { id name moons } }'
    data: { a: { id: '1', name: Mercury, moons: null }, b: { id: '4', name: Mars, moons: 2 } }
  a missing row is null, beside the same row twice:
    request: '{ a: planet(id: 2) { name } none: planet(id: 999) { id } b: planet(id: 2) { moons } }'
    data: { a: { name: Venus }, none: null, b: { moons: 0 } }
  the id is a variable:
    request: 'query ($id: ID!) { planet(id: $id) { __typename name } }'
    variables: { id: '3' }
    data: { planet: { __typename: Planet, name: Earth } }
  an id that is no number is invalid:
    request: '{ planet(id: "x") { name } }'
    errors: [{ code: BAD_USER_INPUT, field: id }]
  a key of one text is the id as it is:
    request: '{ a: account(id: "ann@example.com") { id email level } b: account(id: "a:b%") { id } }'
    data: { a: { id: ann@example.com, email: ann@example.com, level: -1 }, b: { id: 'a:b%' } }
  a key is compared exactly:
    request: '{ account(id: "ANN@example.com") { id } }'
    data: { account: null }
  a composite id joins escaped values, and a field named id is id_:
    request: '{ a: slot(id: "7:12%3A30") { id day time id_ } b: slot(id: "7:100%25") { id_ } c: slot(id: "9:x") { id } }'
    data: { a: { id: '7:12%3A30', day: 7, time: '12:30', id_: lunch }, b: { id_: all }, c: null }
  a composite id needs all its parts:
    request: '{ slot(id: "7") { id } }'
    errors: [{ code: BAD_USER_INPUT, field: id }]
  a replica read finds the row:
    request: '{ planet(id: 3, read: { consistency: REPLICA }) { name } }'
    data: { planet: { name: Earth } }
  a linearizable read needs the role:
    request: '{ planet(id: 3, read: { consistency: LINEARIZABLE }) { name } }'
    data: { planet: { name: Earth } }
    except:
      plain: { errors: [{ code: NOT_AVAILABLE, message: read with LEADER }] }
  a named node answers for its shard, and the leader for another:
    request: '{ a: planet(id: 2, read: { node: "a1" }) { name } b: planet(id: 3, read: { node: "a1" }) { name } }'
    data: { a: { name: Venus }, b: { name: Earth } }
  an unknown node is invalid:
    request: '{ planets(read: { node: "c1" }) { nodes { id } } }'
    errors: [{ code: BAD_USER_INPUT }]
  a node is found by its nodeId, whatever its key is:
    - request: '{ planet(id: 3) { nodeId } account(id: "a:b%") { nodeId } slot(id: "7:12%3A30") { nodeId } }'
      data: { planet: { nodeId: $planet }, account: { nodeId: $account }, slot: { nodeId: $slot } }
    - request: |
        query ($planet: ID!, $account: ID!, $slot: ID!) {
          a: node(nodeId: $planet) { ...all } b: node(nodeId: $account) { ...all } c: node(nodeId: $slot) { ...all }
          none: node(nodeId: "Planet:999") { ...all }
        }
        fragment all on Node { __typename ... on Planet { name } ... on Account { level } ... on Slot { id_ } }
      data:
        a: { __typename: Planet, name: Earth }
        b: { __typename: Account, level: 2 }
        c: { __typename: Slot, id_: lunch }
        none: null
  entities are found in the order of their representations:
    request: 'query ($all: [_Any!]!) { _entities(representations: $all) { ... on Planet { name } ... on Slot { id_ } } }'
    variables:
      all:
        - { __typename: Planet, id: '4' }
        - { __typename: Slot, id: '8:12%3A30' }
        - { __typename: Planet, id: '999' }
        - { __typename: Planet, id: 1 }
    data: { _entities: [{ name: Mars }, { id_: talk }, null, { name: Mercury }] }
