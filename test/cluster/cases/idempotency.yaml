# Each case has its own rows and keys. A reused key is noticed only within a shard, so the ids are even.
spaces:
  payments:
    sharding_key: [id]
    fields:
      - { name: id, type: unsigned }
      - { name: sum, type: unsigned, index: true }
    rows: [[2, 2], [4, 4], [6, 6], [8, 8], [10, 10], [12, 12]]
  refunds:
    sharding_key: [id]
    fields: [{ name: id, type: unsigned }]

cases:
  a repeated add returns its first result, and adds one row:
    - &add
      request: 'mutation { addPayment(input: { sum: 100, idempotencyKey: "add" }) { bookmark payment { id } } }'
      data: { addPayment: { bookmark: $bookmark, payment: { id: $id } } }
      except:
        plain-sharded:
          { errors: [{ code: BAD_USER_INPUT, message: '"AddPaymentInput" to include required field "id"' }] }
    - *add
    - request: '{ payments(filter: { sum: { eq: 100 } }) { totalCount } }'
      data: { payments: { totalCount: 1 } }
    - request: 'mutation { addPayment(input: { sum: 101, idempotencyKey: "add" }) { bookmark } }'
      errors: &reused [{ code: IDEMPOTENCY_KEY_REUSED }]
  a repeated update returns its first result, and leaves a later change:
    - &update
      request: 'mutation { updatePayment(input: { id: 2, sum: 3, expected: { sum: 2 }, idempotencyKey: "update" }) { payment { sum } } }'
      data: { updatePayment: { payment: { sum: 3 } } }
    - request: 'mutation { updatePayment(input: { id: 2, sum: 5 }) { payment { sum } } }'
      data: { updatePayment: { payment: { sum: 5 } } }
    - *update
    - { request: '{ payment(id: 2) { sum } }', data: { payment: { sum: 5 } } }
    - request: 'mutation { updatePayment(input: { id: 2, sum: 3, idempotencyKey: "update" }) { bookmark } }'
      errors: *reused
  a repeated removal returns the removed row:
    - &remove
      request: 'mutation { removePayment(input: { id: 4, idempotencyKey: "remove" }) { payment { sum } } }'
      data: { removePayment: { payment: { sum: 4 } } }
    - *remove
  a refusal is repeated, although the write would now succeed:
    - &refused
      request: 'mutation { removePayment(input: { id: 20, idempotencyKey: "refused" }) { bookmark } }'
      errors: [{ code: PAYMENT_NOT_FOUND }]
    - request: 'mutation { addPayment(input: { id: 20, sum: 20 }) { payment { id } } }'
      data: { addPayment: { payment: { id: '20' } } }
    - *refused
  expected is a part of a removal:
    - request: 'mutation { removePayment(input: { id: 6, expected: { sum: 7 }, idempotencyKey: "expected" }) { bookmark } }'
      errors: [{ code: PAYMENT_CHANGED }]
    - request: 'mutation { removePayment(input: { id: 6, expected: { sum: 6 }, idempotencyKey: "expected" }) { bookmark } }'
      errors: *reused
  a key of one space or operation is refused for another:
    - request: 'mutation { removePayment(input: { id: 998, idempotencyKey: "other" }) { bookmark } }'
      errors: [{ code: PAYMENT_NOT_FOUND }]
    - request: 'mutation { removeRefund(input: { id: 998, idempotencyKey: "other" }) { bookmark } }'
      errors: *reused
    - request: 'mutation { removePayments(input: { payments: [{ id: 998 }], idempotencyKey: "other" }) { bookmark } }'
      errors: *reused
  mutations of several rows are repeated, with the same items only:
    - &many
      request: |-
        mutation {
          addPayments(input: { payments: [{ sum: 200 }, { sum: 201 }], idempotencyKey: "add-many" }) { payments { id } }
          updatePayments(input: { payments: [{ id: 8, sum: 9 }, { id: 10, sum: 11, expected: { sum: 10 } }], idempotencyKey: "update-many" }) {
            payments { sum } }
          removePayments(input: { payments: [{ id: 12, expected: { sum: 12 } }], idempotencyKey: "remove-many" }) { payments { sum } }
        }
      data:
        addPayments: { payments: [{ id: $a }, { id: $b }] }
        updatePayments: { payments: [{ sum: 9 }, { sum: 11 }] }
        removePayments: { payments: [{ sum: 12 }] }
      except:
        plain-sharded:
          {
            errors:
              [
                &noId { code: BAD_USER_INPUT, message: '"NewPaymentInput" to include required field "id"' },
                *noId,
              ],
          }
    - *many
    - request: 'mutation { updatePayments(input: { payments: [{ id: 8, sum: 9 }, { id: 10, sum: 11 }], idempotencyKey: "update-many" }) { bookmark } }'
      errors: *reused
    - request: 'mutation { removePayments(input: { payments: [{ id: 12 }], idempotencyKey: "remove-many" }) { bookmark } }'
      errors: *reused
