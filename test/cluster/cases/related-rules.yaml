spaces:
  clubs:
    read: { seats: { login: { claim: sub } } }
    write: true
    fields:
      - { name: id, type: unsigned }
      - { name: title, type: string }
    rows: [[1, Chess], [2, Rowing], [3, Choir]]
  seats:
    read: { or: [{ login: { claim: sub } }, { club: { seats: { login: { claim: sub } } } }] }
    write: { club: { seats: { login: { claim: sub }, is_chair: { eq: true } } } }
    fields:
      - { name: id, type: unsigned }
      - { name: login, type: string, index: true }
      - { name: club_id, type: unsigned, is_nullable: true, references: clubs }
      - { name: is_chair, type: boolean }
      - {
          name: fee,
          type: unsigned,
          is_nullable: true,
          read: { club: { seats: { login: { claim: sub }, is_chair: { eq: true } } } },
        }
    rows:
      - [1, ann, 1, true, 10]
      - [2, bob, 1, false, 20]
      - [3, bob, 2, true, 30]
      - [4, cid, 2, false, 40]
      - [5, dan, null, false, 50]
      - [6, eve, null, false, 60]
      - [7, fay, 3, true, 70]
      - [8, gus, 3, false, 80]
  baskets:
    read: &own { owner: { claim: sub } }
    write: *own
    fields:
      - { name: id, type: unsigned }
      - { name: owner, type: string, default: { claim: sub } }
  eggs:
    read: { basket: *own }
    add: { basket: *own, size: { lte: 3 } }
    write: true
    fields:
      - { name: id, type: unsigned }
      - { name: basket_id, type: unsigned, references: baskets }
      - { name: size, type: unsigned, max: 9 }

cases:
  the rule of a child sees its new parent, also in a transaction:
    - claims: &hen { sub: hen }
      request: 'mutation { addBasket(input: { eggs: [{ size: 1 }, { size: 2 }] }) { basket { eggs { totalCount } } } }'
      data: { addBasket: { basket: { eggs: { totalCount: 2 } } } }
    - claims: *hen
      request: 'mutation { addBasket(input: { eggs: [{ size: 1 }, { size: 4 }] }) { bookmark } }'
      errors: [{ code: EGG_FORBIDDEN, field: 'input.eggs[1]' }]
    - claims: *hen
      request: 'mutation @transaction { addBasket(input: { id: 70 }) { __typename } addEgg(input: { basketId: 70, size: 1 }) { egg { size } } }'
      data: { addBasket: { __typename: AddBasketPayload }, addEgg: { egg: { size: 1 } } }
    - claims: { sub: fox }
      request: 'mutation { updateBasket(input: { id: 70, eggs: { add: [{ size: 1 }] } }) { bookmark } }'
      errors: [{ code: BASKET_NOT_FOUND, errors: [{ field: input.id }] }]

  a rule follows relations, in which no other rule applies:
    - { claims: { sub: ann }, list: seats, ids: [1, 2], orderedBy: { LOGIN DESC: [2, 1] } }
    - { claims: { sub: bob }, list: clubs, ids: [1, 2] }
    - claims: { sub: ann }
      request: '{ a: seat(id: 2) { club { title } } b: seat(id: 3) { id } club(id: 2) { id } }'
      data: { a: { club: { title: Chess } }, b: null, club: null }
  null relates to nothing: { claims: { sub: dan }, list: seats, ids: [5] }
  a filter by a relation has the rule of the other space:
    - {
        claims: { sub: ann },
        list: 'seats(filter: { club: { seats: { login: { eq: "bob" } } } })',
        ids: [1, 2],
      }
    - { claims: { sub: cid }, list: 'clubs(filter: { seats: { login: { eq: "ann" } } })', ids: [] }
  the rule of a field follows relations:
    claims: { sub: bob }
    request: '{ seats { nodes { fee } } }'
    data: { seats: { nodes: [{ fee: null }, { fee: null }, { fee: 30 }, { fee: 40 }] } }
  a row cannot permit itself:
    - claims: { sub: gus }
      request: |
        mutation {
          a: updateSeat(input: { id: 8, isChair: true }) { bookmark }
          b: addSeats(input: { seats: [{ id: 11, login: "gus", clubId: 3, isChair: true }, { id: 12, login: "x", clubId: 3, isChair: false }] }) { bookmark }
          c: addSeat(input: { id: 13, login: "gus", clubId: 1, isChair: true }) { bookmark }
        }
      errors:
        - { code: SEAT_FORBIDDEN }
        - { code: SEAT_FORBIDDEN, errors: [{ code: FORBIDDEN }, { code: FORBIDDEN }] }
        - { code: SEAT_FORBIDDEN }
  relations are solved before the first change:
    - claims: { sub: fay }
      request: 'mutation { addSeat(input: { id: 14, login: "hal", clubId: 3, isChair: false, fee: 1 }) { seat { fee } } }'
      data: { addSeat: { seat: { fee: 1 } } }
    - claims: { sub: fay }
      request: 'mutation { removeSeats(input: { seats: [{ id: 7 }, { id: 14 }] }) { seats { login } } }'
      data: { removeSeats: { seats: [{ login: fay }, { login: hal }] } }
    - { claims: { sub: fay }, list: seats, ids: [] }
