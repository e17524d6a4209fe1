// Tests what happens outside a user's request: reminders, holds, payments and the removal of an organization.
import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import { after, beforeEach, test } from 'node:test';
import { startTestGateway } from 'employee-gateway/testing';
import { startMailService } from '../support/mail-service.mjs';

const mail = await startMailService();
const gateway = await startTestGateway({ env: { MAIL_URL: mail.url, PAYMENT_SECRET: 'secret' } });
after(() => Promise.all([gateway.stop(), mail.stop()]));

const operator = gateway.as('unrestricted');
const [ann, bob, kim] = ['ann', 'bob', 'kim'].map((sub) =>
  gateway.as({ sub, claims: { email: `${sub}@example.com`, email_verified: true } }),
);
const accountant = gateway.as({ sub: 'amy', roles: ['accountant'] });

const minute = 60 * 1000;
const hour = 60 * minute;
const now = Date.now();
const slotIn = (hours) => {
  const [startsAt, endsAt] = [hours, hours + 1].map((offset) => new Date(now + offset * hour).toISOString());
  return `startsAt: "${startsAt}", endsAt: "${endsAt}"`;
};
const [freeRoom, paidRoom] = [1, 2];

const write = (user, mutation) => user.request(`mutation { ${mutation} { __typename } }`);
const close = (user) => user.request('mutation { closeOrganization(id: 1) }');
const countOf = async (user, list) => (await user.request(`{ ${list} { totalCount } }`))[list].totalCount;
const statusOf = async (id) => (await operator.request(`{ booking(id: ${id}) { status } }`)).booking?.status;
const refundsDue = async () => {
  const { payments } = await accountant.request(
    '{ payments(filter: { isRefundDue: { eq: true } }) { nodes { reference } } }',
  );
  return payments.nodes.map(({ reference }) => reference);
};

async function book(roomId, hours = 24) {
  const data = await bob.request(
    `mutation { book(roomId: ${roomId}, title: "Talk", ${slotIn(hours)}) { id } }`,
  );
  return Number(data.book.id);
}

const sign = (body, secret = 'secret') => createHmac('sha256', secret).update(body).digest('hex');
async function deliver(body, signature = sign(body)) {
  const url = new URL('/routes/payment', gateway.url);
  const response = await fetch(url, { method: 'POST', headers: { 'x-signature': signature }, body });
  return response.status;
}
const pay = (reference, bookingId, cents = 500) => deliver(JSON.stringify({ reference, bookingId, cents }));

async function runTasksAfter(milliseconds) {
  await gateway.advanceClock(milliseconds);
  return gateway.runTasks();
}

// Ann is the admin, Bob a member, and Kim has the invitation 2.
beforeEach(async () => {
  await gateway.reset();
  mail.reset();
  await write(ann, 'foundOrganization(slug: "acme", name: "Acme")');
  await write(
    ann,
    `updateOrganization(input: {
      id: 1
      rooms: { add: [{ name: "Attic" }, { name: "Hall", priceCents: 500 }] }
      invitations: { add: [{ email: "bob@example.com" }, { email: "kim@example.com" }] }
    })`,
  );
  await write(bob, 'acceptInvitation(id: 1)');
});

void test('a reminder is sent once, an hour before the booking, with its current title', async () => {
  const id = await book(freeRoom);
  await write(bob, `updateBooking(input: { id: ${id}, title: "Keynote" })`);
  assert.deepEqual(await runTasksAfter(22 * hour), []);
  await runTasksAfter(hour);
  assert.deepEqual(await runTasksAfter(hour), []);
  assert.deepEqual(
    mail.requests.map(({ body }) => [body.to, body.title]),
    [['bob@example.com', 'Keynote']],
  );
});

void test('a reminder that the mail service refuses is sent again, with the same key', async () => {
  await book(freeRoom);
  mail.status = 503;
  await assert.rejects(runTasksAfter(23 * hour), /The mail service responded with 503/);
  mail.status = 200;
  const [{ id }] = await runTasksAfter(minute);
  assert.deepEqual(
    mail.requests.map(({ key }) => key),
    [id, id],
  );
});

void test('no reminder is sent for a canceled, expired or past booking, or to a former member', async () => {
  await write(bob, `updateBooking(input: { id: ${await book(freeRoom)}, status: CANCELED })`);
  await book(paidRoom);
  await book(freeRoom, -5);
  await book(freeRoom, 48);
  assert.equal((await runTasksAfter(23 * hour)).length, 3);
  await write(ann, 'removeMembership(input: { id: 2 })');
  assert.equal((await runTasksAfter(24 * hour)).length, 1);
  assert.deepEqual(mail.requests, []);
});

void test('the reminder follows a booking that an operator has postponed', async () => {
  const id = await book(freeRoom);
  await write(operator, `removeBooking(input: { id: ${id} })`);
  await write(
    operator,
    `addBooking(input: { id: ${id}, organizationId: 1, roomId: 1, bookedBy: "bob", title: "Talk", ${slotIn(48)} })`,
  );
  await runTasksAfter(23 * hour);
  assert.equal(mail.requests.length, 0);
  await runTasksAfter(24 * hour);
  assert.equal(mail.requests.length, 1);
});

void test('an unpaid hold blocks its room for 15 minutes, and cannot be confirmed or extended', async () => {
  const [held, free] = [await book(paidRoom), await book(freeRoom)];
  await assert.rejects(write(bob, `updateBooking(input: { id: ${held}, status: CONFIRMED })`), {
    code: 'CONSTRAINT_VIOLATED',
  });
  await assert.rejects(
    write(bob, `updateBooking(input: { id: ${held}, holdUntil: null })`),
    /holdUntil|hold_until/,
  );
  await gateway.advanceClock(14 * minute);
  await assert.rejects(book(paidRoom), { code: 'BOOKING_EXISTS' });
  await gateway.advanceClock(minute);
  assert.deepEqual([await statusOf(held), await statusOf(free)], [undefined, 'TENTATIVE']);
  await book(paidRoom);
});

void test('a payment confirms its hold once, however often it is delivered', async () => {
  const id = await book(paidRoom);
  const statuses = await Promise.all(Array.from({ length: 10 }, () => pay('pay_1', id)));
  assert.deepEqual(statuses, Array(10).fill(200));
  await gateway.advanceClock(hour);
  assert.equal(await statusOf(id), 'CONFIRMED');
  assert.deepEqual([await countOf(bob, 'payments'), await countOf(kim, 'payments')], [1, 0]);

  await write(bob, `updateBooking(input: { id: ${id}, status: CANCELED })`);
  assert.equal(await pay('pay_1', id), 200);
  assert.equal(await statusOf(id), 'CANCELED');
  await write(bob, `removeBooking(input: { id: ${id} })`);
  assert.equal(await pay('pay_1', id), 200);
  assert.deepEqual([await countOf(accountant, 'payments'), await refundsDue()], [1, []]);
});

void test('an event with an invalid signature or body changes nothing', async () => {
  const id = await book(paidRoom);
  const body = JSON.stringify({ reference: 'pay_1', bookingId: id, cents: 500 });
  for (const signature of ['', 'not hex', sign(body).slice(2), sign(body, 'guess'), sign(`${body} `)])
    assert.equal(await deliver(body, signature), 401);
  for (const invalid of ['', 'null', '{}', body.replace(':500', ':-500')])
    assert.equal(await deliver(invalid), 400);
  assert.deepEqual([await statusOf(id), await countOf(accountant, 'payments')], ['TENTATIVE', 0]);
});

void test('a payment that confirms nothing is recorded for a refund', async () => {
  const [paid, canceled, expired] = [
    await book(paidRoom),
    await book(paidRoom, 25),
    await book(paidRoom, 26),
  ];
  await pay('too little', paid, 499);
  await pay('accepted', paid);
  await pay('second', paid);
  await write(bob, `updateBooking(input: { id: ${canceled}, status: CANCELED })`);
  await pay('canceled', canceled);
  await gateway.advanceClock(15 * minute);
  await pay('late', expired);
  assert.deepEqual(await refundsDue(), ['too little', 'second', 'canceled', 'late']);
});

void test('only an admin closes an organization, and then no user can add to it', async () => {
  const id = await book(paidRoom);
  await assert.rejects(close(kim), { code: 'ORGANIZATION_NOT_FOUND' });
  await assert.rejects(close(bob), { code: 'ORGANIZATION_FORBIDDEN' });
  assert.deepEqual(await gateway.runTasks(), []);

  await close(ann);
  await assert.rejects(close(ann), { code: 'ORGANIZATION_NOT_FOUND' });
  await assert.rejects(book(freeRoom), { code: 'ROOM_NOT_FOUND' });
  await assert.rejects(write(kim, 'acceptInvitation(id: 2)'), { code: 'INVITATION_NOT_FOUND' });
  for (const mutation of [
    'addRoom(input: { organizationId: 1, name: "Cellar" })',
    `addComment(input: { bookingId: ${id}, text: "Wait" })`,
  ])
    await assert.rejects(write(ann, mutation), { code: /_NOT_FOUND$|_FORBIDDEN$/ });
  await pay('closed', id);
  assert.deepEqual(await refundsDue(), ['closed']);
});

void test('the steps remove more than one transaction can, and leave other organizations alone', async () => {
  await write(kim, 'foundOrganization(slug: "bolt", name: "Bolt")');
  await write(kim, 'addRoom(input: { organizationId: 2, name: "Attic" })');
  await write(kim, `book(roomId: 3, title: "Talk", ${slotIn(24)})`);
  const booking = (hours) =>
    `{ organizationId: 1, roomId: 1, bookedBy: "bob", title: "Talk", ${slotIn(hours)} }`;
  for (let batch = 0; batch < 3; batch += 1) {
    const bookings = Array.from({ length: 70 }, (_, index) => booking(24 + 70 * batch + index));
    await write(operator, `addBookings(input: { bookings: [${bookings.join(' ')}] })`);
  }

  // The attachments of this booking exceed the 4 MiB of a cascade.
  await write(bob, `addComment(input: { bookingId: ${await book(paidRoom)}, text: "Photos" })`);
  const content = Buffer.alloc(65_536).toString('base64');
  const attach = `addAttachment(input: { commentId: 1, name: "a.png", content: "${content}" })`;
  for (let count = 0; count < 70; count += 1) await write(bob, attach);

  await close(ann);
  await gateway.runTasks();
  for (const list of ['organizations', 'memberships', 'rooms', 'bookings'])
    assert.equal(await countOf(operator, list), 1, list);
  for (const list of ['invitations', 'comments', 'attachments'])
    assert.equal(await countOf(operator, list), 0, list);
});
