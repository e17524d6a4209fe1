# A cheer inherits from its shout, that from its lounge, and that from its studio. Studio 2 is archived.
# Ann moderates lounges 1, 2 and 4, and posts in lounge 3. Bob posts in all lounges. Cid only reads lounge 1.
spaces:
  studios:
    rules: { active: { is_archived: { eq: false } } }
    fields:
      - { name: id, type: unsigned }
      - { name: is_archived, type: boolean }
    rows: [[1, false], [2, true]]
  lounges:
    read: { lounge_seats: { login: { claim: sub } } }
    rules:
      postable: { studio: active, lounge_seats: { login: { claim: sub }, role: { ne: reader } } }
      moderated: { lounge_seats: { login: { claim: sub }, role: { eq: moderator } } }
      listed: { code: { ne: fourth } }
    write: true
    fields:
      - { name: id, type: unsigned }
      - { name: studio_id, type: unsigned, references: studios, default: 1 }
      - { name: code, type: string, unique: true, update: moderated }
      - { name: topic, type: string, is_nullable: true }
    rows: [[1, 1, first], [2, 1, second], [3, 1, third], [4, 2, fourth]]
  lounge_seats:
    read: { lounge: listed }
    write: true
    fields:
      - { name: id, type: unsigned }
      - { name: lounge_id, type: unsigned, references: lounges }
      - { name: login, type: string, index: true }
      - { name: role, type: string }
    rows:
      - [1, 1, ann, moderator]
      - [2, 2, ann, moderator]
      - [3, 3, ann, poster]
      - [4, 4, ann, moderator]
      - [5, 1, bob, poster]
      - [6, 2, bob, poster]
      - [7, 3, bob, poster]
      - [8, 4, bob, poster]
      - [9, 1, cid, reader]
  shouts:
    sharding_key: [id]
    read: { lounge: readable }
    rules: { answerable: { lounge: postable } }
    write: { or: [{ author: { claim: sub } }, { lounge: moderated }] }
    add: answerable
    fields:
      - { name: id, type: unsigned }
      - { name: lounge_id, type: unsigned, references: lounges, update: { lounge: moderated } }
      - { name: author, type: string, default: { claim: sub } }
      - { name: text, type: string, is_nullable: true }
      - { name: rank, type: unsigned, is_nullable: true, update: { lounge: moderated } }
      - { name: origin, type: string, is_nullable: true, update: false }
      - { name: is_pinned, type: boolean, is_nullable: true, write: { lounge: moderated } }
    rows: [[1, 1, bob], [2, 1, bob], [3, 3, bob], [4, 4, bob], [5, 1, bob], [6, 3, ann]]
  cheers:
    sharding_key: [id]
    read: { shout: readable }
    write: { shout: answerable, login: { claim: sub } }
    fields:
      - { name: id, type: unsigned }
      - { name: shout_id, type: unsigned, references: shouts }
      - { name: login, type: string, default: { claim: sub } }

cases:
  a named rule includes the read rule of its space, and restricts nothing by itself:
    - { claims: &cid { sub: cid }, list: loungeSeats, ids: [1, 5, 9] }
    - { claims: &bob { sub: bob }, list: loungeSeats, ids: [1, 2, 3, 5, 6, 7, 9] }
    - { claims: *bob, list: lounges, ids: [1, 2, 3, 4] }
    - { claims: *cid, list: studios, ids: [1, 2] }
  a named rule is inherited over three spaces:
    - claims: *bob
      request: 'mutation { addCheer(input: { id: 1, shoutId: 1 }) { cheer { login } } }'
      data: { addCheer: { cheer: { login: bob } } }
    - claims: *bob
      request: 'mutation { addCheer(input: { id: 2, shoutId: 4 }) { bookmark } }'
      errors: [{ code: CHEER_FORBIDDEN }]
    - claims: *cid
      request: |
        mutation {
          a: addCheer(input: { id: 3, shoutId: 1 }) { bookmark }
          b: addShout(input: { id: 20, loungeId: 1 }) { bookmark }
        }
      errors: [{ code: CHEER_FORBIDDEN }, { code: SHOUT_FORBIDDEN }]
  the update rule of a field does not apply to a new row, also in an upsert:
    claims: *bob
    request: |
      mutation {
        addShout(input: { id: 21, loungeId: 1, rank: 1, origin: "web" }) { shout { rank } }
        upsertShout(input: { id: 22, loungeId: 1, rank: 2, origin: "web" }) { wasAdded }
      }
    data: { addShout: { shout: { rank: 1 } }, upsertShout: { wasAdded: true } }
  the update rule of a field applies to each update that gives the field, and a refusal names the field:
    - claims: *bob
      request: 'mutation { updateShout(input: { id: 1, text: "edited" }) { shout { text } } }'
      data: { updateShout: { shout: { text: edited } } }
    - claims: *bob
      request: |
        mutation {
          moved: updateShout(input: { id: 1, loungeId: 2 }) { bookmark }
          unchanged: updateShout(input: { id: 1, loungeId: 1 }) { bookmark }
          upsertShout(input: { id: 1, loungeId: 2 }) { bookmark }
          updateShouts(input: { shouts: [{ id: 1, loungeId: 2 }] }) { bookmark }
          cleared: updateShout(input: { id: 1, rank: null }) { bookmark }
          incremented: updateShout(input: { id: 1, increment: { rank: 1 } }) { bookmark }
        }
      errors:
        - &moved { code: SHOUT_FORBIDDEN, message: spaces.shouts.fields.lounge_id.update }
        - *moved
        - *moved
        - *moved
        - &ranked { code: SHOUT_FORBIDDEN, message: spaces.shouts.fields.rank.update }
        - *ranked
  a refusal lists the inputs with rules of their own, and says to leave them out:
    claims: *bob
    request: |
      mutation {
        a: updateShout(input: { id: 1, loungeId: 1, text: "form" }) { bookmark }
        b: updateShouts(input: { shouts: [{ id: 1, loungeId: 1, increment: { rank: 1 } }] }) { bookmark }
        c: addShout(input: { id: 23, loungeId: 1, isPinned: false }) { bookmark }
        d: updateLounge(input: { id: 1, shouts: { add: [{ id: 26, isPinned: false }] } }) { bookmark }
      }
    errors:
      - code: SHOUT_FORBIDDEN
        message: leave loungeId out of the input
        field: input
        errors: [{ field: input, code: FORBIDDEN, reason: is not allowed }]
        guardedFields: [input.loungeId]
      - {
          code: SHOUT_FORBIDDEN,
          guardedFields: ['input.shouts[0].loungeId', 'input.shouts[0].increment.rank'],
        }
      - { code: SHOUT_FORBIDDEN, message: leave isPinned out of the input, guardedFields: [input.isPinned] }
      - { code: SHOUT_FORBIDDEN, guardedFields: ['input.shouts.add[0].isPinned'] }
  the update rule of a field applies to a child:
    claims: *bob
    request: 'mutation { updateLounge(input: { id: 1, shouts: { update: [{ id: 2, rank: 1 }] } }) { bookmark } }'
    errors: [*ranked]
  a row must match the update rule of a field before and after the change:
    - claims: &ann { sub: ann }
      request: |
        mutation {
          a: updateShout(input: { id: 6, loungeId: 1 }) { bookmark }
          b: updateShout(input: { id: 5, loungeId: 3, author: "ann" }) { bookmark }
        }
      errors: [*moved, *moved]
    - claims: *ann
      request: 'mutation { updateShout(input: { id: 5, loungeId: 2 }) { shout { loungeId } } }'
      data: { updateShout: { shout: { loungeId: '2' } } }
  a hidden row is missing, whatever its fields allow:
    claims: *cid
    request: 'mutation { updateShout(input: { id: 3, loungeId: 1 }) { bookmark } }'
    errors: [{ code: SHOUT_NOT_FOUND }]
  the key by which an upsert finds its row is no update of that field:
    - claims: *bob
      request: 'mutation { upsertLounge(input: { by: CODE, code: "first", topic: "x" }) { lounge { id topic } } }'
      data: { upsertLounge: { lounge: { id: '1', topic: x } } }
    - claims: *bob
      request: 'mutation { upsertLounge(input: { id: 1, code: "first", topic: "y" }) { bookmark } }'
      errors: [{ code: LOUNGE_FORBIDDEN, message: 'send an update instead, without code' }]
  a field that no update may give is refused before the execution:
    claims: *ann
    request: 'mutation { updateShout(input: { id: 1, origin: null }) { bookmark } }'
    errors:
      - code: FORBIDDEN
        message: the rule spaces.shouts.fields.origin.update matches no row
        rule: 'spaces.shouts.fields[5].update'
