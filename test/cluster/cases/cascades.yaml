spaces:
  boards:
    write: { is_locked: { eq: false } }
    fields:
      - { name: id, type: unsigned }
      - { name: is_locked, type: boolean }
    rows: [[1, false], [2, false], [3, true], [4, false]]
  cards:
    read: { is_hidden: { eq: false } }
    write: true
    fields:
      - { name: id, type: unsigned }
      - { name: board_id, type: unsigned, references: boards, on_remove: cascade }
      - { name: is_hidden, type: boolean }
      - { name: next_id, type: unsigned, is_nullable: true, references: cards, on_remove: cascade }
    rows:
      [
        [1, 1, true],
        [2, 4, false, 1],
        [3, 2, false],
        [4, 3, false],
        [5, 4, false, 6],
        [6, 4, false, 5],
        [7, 4, false],
        [8, 4, false, 7],
      ]
  pins:
    fields:
      - { name: id, type: unsigned }
      - { name: card_id, type: unsigned, is_nullable: true, references: cards, on_remove: set_null }
      - { name: board_id, type: unsigned, is_nullable: true, references: boards, on_remove: set_null }
      - { name: held_id, type: unsigned, is_nullable: true, references: cards }
    rows: [[1, 2, 1], [2, 3, null, 3]]
  crates:
    sharding_key: [id]
    fields:
      - { name: id, type: unsigned }
    rows: [[1], [2], [3]]
  bottles:
    sharding_key: [crate_id]
    key: [crate_id, slot]
    fields:
      - { name: crate_id, type: unsigned, references: crates, on_remove: cascade }
      - { name: slot, type: unsigned, max: 9 }
    rows: [[1, 1], [1, 2], [2, 1]]
  tags:
    fields:
      - { name: id, type: unsigned }
      - { name: crate_id, type: unsigned, references: crates, on_remove: cascade }
    rows: [[1, 3]]

cases:
  a cascade passes through levels and hidden rows, and clears references:
    - request: 'mutation { removeBoard(input: { id: 1 }) { board { id } } }'
      data: { removeBoard: { board: { id: '1' } } }
    - request: '{ card(id: 2) { id } pin(id: 1) { cardId boardId } }'
      data: { card: null, pin: { cardId: null, boardId: null } }

  a cycle ends, and rows of a list can depend on each other:
    - request: 'mutation { removeCards(input: { cards: [{ id: 5 }, { id: 7 }, { id: 8 }] }) { cards { id } } }'
      data: { removeCards: { cards: [{ id: '5' }, { id: '7' }, { id: '8' }] } }
    - { request: '{ card(id: 6) { id } }', data: { card: null } }

  a reference without on_remove stops the whole cascade:
    - request: 'mutation { removeBoard(input: { id: 2 }) { bookmark } }'
      errors: [{ code: BOARD_IN_USE, field: input.id, message: 'removed with it: see pins' }]
    - { request: '{ pin(id: 2) { card { id } } }', data: { pin: { card: { id: '3' } } } }

  the rule of the removed row comes first:
    - {
        request: 'mutation { removeBoard(input: { id: 3 }) { bookmark } }',
        errors: [{ code: BOARD_FORBIDDEN }],
      }
    - { request: '{ card(id: 4) { id } }', data: { card: { id: '4' } } }

  with shards, a cascade stays in the bucket of its row:
    - request: 'mutation { removeCrate(input: { id: 1 }) { crate { id } } }'
      data: { removeCrate: { crate: { id: '1' } } }
    - { list: bottles, ids: ['2:1'] }
    - request: 'mutation { removeCrate(input: { id: 3 }) { crate { id } } }'
      data: { removeCrate: { crate: { id: '3' } } }
      except:
        sharded: { errors: [{ code: CRATE_IN_USE }] }
