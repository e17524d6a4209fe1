// Tries every generated mutation as an admin of two organizations, and as an outsider.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { startTestGateway } from 'employee-gateway/testing';
import { listGeneratedMutations, withIds } from '../support/generated-mutations.mjs';

const gateway = await startTestGateway();
after(() => gateway.stop());

const operator = gateway.as('unrestricted');
const [ann, eve] = ['ann', 'eve'].map((sub) => gateway.as({ sub }));

// In each space, the row 1 belongs to Acme, and the row 2 to Bolt. Ann is an admin of both, and Eve of a third.
for (const id of [1, 2]) {
  await operator.request(`mutation @transaction {
    addOrganization(input: {
      id: ${id}, slug: "${id === 1 ? 'acme' : 'bolt'}", name: "Old"
      memberships: [{ id: ${id}, user: "bob" }, { id: ${id + 2}, user: "ann", role: ADMIN }]
      invitations: [{ id: ${id}, email: "kim@example.com" }]
      rooms: [{ id: ${id}, name: "Old" }]
      labels: [{ id: ${id}, name: "Old" }]
    }) { bookmark }
    addBooking(input: {
      id: ${id}, organizationId: ${id}, roomId: ${id}, bookedBy: "ann", title: "Old"
      startsAt: "2030-05-06T10:00:00Z", endsAt: "2030-05-06T11:00:00Z"
      bookingLabels: [{ id: ${id}, labelId: ${id}, organizationId: ${id} }]
      comments: [{ id: ${id}, author: "ann", text: "Old", attachments: [{ id: ${id}, name: "Old", content: "AA==" }] }]
    }) { bookmark }
    addPayment(input: { id: ${id}, bookingId: ${id}, reference: "pay_${id}", cents: 1 }) { bookmark }
    updateBooking(input: { id: ${id}, status: CANCELED }) { bookmark }
  }`);
}
await eve.request('mutation { foundOrganization(slug: "evil", name: "Evil") { id } }');

/** Resolves to ACCEPTED, or to the code of the error. The second mutation always fails, so nothing is applied. */
async function dryRun(user, { name, inputType }, input) {
  const transaction = `mutation ($input: ${inputType}!) @transaction {
    attempt: ${name}(input: $input) { bookmark }
    rollback: removeRoom(input: { id: 999 }) { bookmark }
  }`;
  const { code, errors } = await user.request(transaction, { input }).catch((error) => error);
  return errors[0].extensions.failed === 'rollback' ? 'ACCEPTED' : code;
}

// These two errors come only after the rules have allowed the write.
const allowed = /^(ACCEPTED|ROOM_IN_USE|BOOKING_LABEL_EXISTS)$/;
const refusal = /^CONSTRAINT_VIOLATED$|FORBIDDEN$|_NOT_FOUND$/;

/** True for what only custom code may do: add an organization, a membership or a booking, remove an organization, or write a payment. */
const isCustomOnly = ({ name }, input) =>
  /^removeOrganization|Payment/.test(name) || /"(slug|user|bookedBy|payments)":/.test(JSON.stringify(input));

for (const mutation of await listGeneratedMutations(operator)) {
  const expectOutcome = async (user, input, expected) => {
    const outcome = await dryRun(user, mutation, input);
    assert.match(outcome, expected, `${JSON.stringify(input)}: ${outcome}`);
  };

  void test(`${mutation.name} stays within one organization`, async () => {
    for (const template of mutation.inputs) {
      const { input, idCount } = withIds(template);
      const mixedInputs = Array.from({ length: idCount }, (_, boltAt) => withIds(template, boltAt).input);
      await Promise.all([
        // Within Acme the input is valid, so the refusals below are due to the organization.
        expectOutcome(ann, input, isCustomOnly(mutation, input) ? /FORBIDDEN$/ : allowed),
        expectOutcome(eve, input, refusal),
        ...(idCount > 1 ? mixedInputs.map((mixed) => expectOutcome(ann, mixed, refusal)) : []),
      ]);
    }
  });
}

void test('an outsider reads nothing', async () => {
  const lists = [
    'invitations',
    'rooms',
    'labels',
    'bookings',
    'payments',
    'bookingLabels',
    'comments',
    'attachments',
  ];
  const counts = await eve.request(`{ ${lists.map((list) => `${list} { totalCount }`).join(' ')} }`);
  for (const list of lists) assert.equal(counts[list].totalCount, 0, list);
  const others = await eve.request('{ organization(id: 1) { id } membership(id: 1) { id } }');
  assert.deepEqual(others, { organization: null, membership: null });
});
