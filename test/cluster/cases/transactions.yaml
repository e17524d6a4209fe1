spaces:
  purses:
    sharding_key: [id]
    fields:
      - { name: id, type: unsigned }
      - { name: coins, type: unsigned, max: 100, index: true }
    rows: [[2, 10], [4, 10], [6, 10], [8, 10], [10, 10], [11, 10], [12, 10]]
  slips:
    sharding_key: [purse_id]
    key: [purse_id, label]
    fields:
      - { name: purse_id, type: unsigned, references: purses }
      - { name: label, type: string }

cases:
  all mutations are applied once, and later ones see the earlier:
    - request: &pay |
        mutation @transaction {
          a: updatePurse(input: { id: 2, increment: { coins: -3 }, idempotencyKey: "pay" }) { purse { coins } bookmark }
          b: addPurses(input: { purses: [{ id: 20, coins: 3, slips: [{ label: "x" }] }, { id: 22, coins: 0 }] }) { purses { id } }
          skipped: removePurse(input: { id: 2 }) @skip(if: true) { bookmark }
          ... on Mutation { c: upsertSlips(input: { slips: [{ purseId: 20, label: "x" }, { purseId: 22, label: "y" }] }) { wasAdded bookmark } }
        }
      data: &paid
        a: { purse: { coins: 7 }, bookmark: $bookmark }
        b: { purses: [{ id: '20' }, { id: '22' }] }
        c: { wasAdded: [false, true], bookmark: $bookmark }
    - { request: *pay, data: *paid }

  a rejection undoes the others:
    - request: |
        mutation @transaction {
          a: updatePurse(input: { id: 4, increment: { coins: 11 } }) { bookmark }
          b: updatePurses(input: { purses: [{ id: 8, coins: 1 }, { id: 6, increment: { coins: -11 } }] }) { bookmark }
          c: removePurse(input: { id: 98 }) { bookmark }
        }
      data: { a: null, b: null, c: null }
      errors:
        - { code: TRANSACTION_ABORTED, path: [a], failed: b }
        - code: PURSE_OUT_OF_RANGE
          path: [b]
          message: coins must be at least 0 and at most 100
          errors: [{ field: 'input.purses[1].increment.coins' }]
        - { code: TRANSACTION_ABORTED, path: [c] }
    - { list: 'purses(filter: { id: { in: [4, 6, 8] }, coins: { eq: 10 } })', ids: [4, 6, 8] }

  an invalid input stops the others:
    - request: |
        mutation @transaction {
          a: updatePurse(input: { id: 12, coins: 1, idempotencyKey: "one" }) { bookmark }
          b: updatePurse(input: { id: 12, coins: 101 }) { bookmark }
          c: updatePurse(input: { id: 12, coins: 2, idempotencyKey: "two" }) { bookmark }
        }
      errors:
        - { code: TRANSACTION_ABORTED }
        - { code: BAD_USER_INPUT, field: input.coins }
        - { code: BAD_USER_INPUT, field: input.idempotencyKey }
    - { request: '{ purse(id: 12) { coins } }', data: { purse: { coins: 10 } } }

  other mutations are refused:
    permissions: ['purses:read', 'purses:write', 'cluster:manage']
    request: 'mutation @transaction { removePurse(input: { id: 12 }) { bookmark } transferLeadership(to: "a1") { __typename } }'
    errors: [{ code: GRAPHQL_VALIDATION_FAILED, message: 'send transferLeadership in a request of its own' }]

  rows of several shards are refused:
    - request: 'mutation @transaction { a: removePurse(input: { id: 10 }) { __typename } b: removePurse(input: { id: 11 }) { __typename } }'
      data: { a: { __typename: RemovePursePayload }, b: { __typename: RemovePursePayload } }
      except:
        sharded: { errors: [{ code: SEVERAL_SHARDS }, { code: SEVERAL_SHARDS }] }
    - { list: 'purses(filter: { id: { in: [10, 11] } })', ids: [], except: { sharded: { ids: [10, 11] } } }
