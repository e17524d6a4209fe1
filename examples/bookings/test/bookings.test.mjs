// Run it with `node --test`.
import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import { after, beforeEach, test } from 'node:test';
import { startTestGateway } from 'employee-gateway/testing';

const gateway = await startTestGateway({ env: { MAIL_URL: '', PAYMENT_SECRET: '' } });
after(() => gateway.stop());

const userWith = (sub, email, isVerified = true) =>
  gateway.as({ sub, claims: { email, email_verified: isVerified } });
const [ann, bob, vic, kim] = ['ann', 'bob', 'vic', 'kim'].map((sub) => userWith(sub, `${sub}@example.com`));

const write = (user, mutation) => user.request(`mutation { ${mutation} { __typename } }`);
const refused = (user, mutation, code) => assert.rejects(write(user, mutation), { code });
const violates = (user, mutation, constraint) =>
  assert.rejects(write(user, mutation), ({ errors: [{ extensions }] }) => {
    assert.equal(extensions.errors?.[0].constraint, constraint);
    return true;
  });
const countOf = async (user, list) => (await user.request(`{ ${list} { totalCount } }`))[list].totalCount;
const book = (from, to) =>
  `book(roomId: 1, title: "Talk", startsAt: "2030-05-06T${from}:00Z", endsAt: "2030-05-06T${to}:00Z")`;
const attach = (bytes) =>
  `addAttachment(input: { commentId: 1, name: "a.png", content: "${Buffer.alloc(bytes).toString('base64')}" })`;

let bookingId;

// The memberships 1 to 3: Ann is the admin, Bob a member, Vic a viewer. Bob has a booking. Kim is outside.
beforeEach(async () => {
  await gateway.reset();
  await write(ann, 'foundOrganization(slug: "acme", name: "Acme")');
  await write(
    gateway.as('unrestricted'),
    `updateOrganization(input: {
      id: 1
      memberships: { add: [{ user: "bob" }, { user: "vic", role: VIEWER }] }
      rooms: { add: [{ name: "Attic" }, { name: "Cellar" }] }
    })`,
  );
  bookingId = (await bob.request(`mutation { ${book('10:00', '11:00')} { id } }`)).book.id;
});

void test('a slug has one format, however it is written', async () => {
  await violates(kim, 'foundOrganization(slug: "Not a slug", name: "Bolt")', 'slug.pattern');
  await violates(ann, 'updateOrganization(input: { id: 1, slug: "Not a slug" })', 'slug.pattern');
  await refused(kim, 'foundOrganization(slug: "acme", name: "Bolt")', 'ORGANIZATION_EXISTS');
  await refused(gateway.as('visitor'), 'foundOrganization(slug: "bolt", name: "Bolt")', 'FORBIDDEN');
});

void test('only the verified owner of an address sees and accepts its invitation, once', async () => {
  await write(ann, 'addInvitation(input: { organizationId: 1, email: "Kim@Example.com", role: VIEWER })');
  const others = [
    [bob, 'INVITATION_NOT_FOUND'],
    [userWith('eve', 'kim@example.com', false), 'EMAIL_NOT_VERIFIED'],
    [userWith('eve', '\u212Aim@example.com'), 'EMAIL_NOT_VERIFIED'],
  ];
  for (const [user, code] of others) {
    assert.equal(await countOf(user, 'invitations'), 0);
    await refused(user, 'acceptInvitation(id: 1)', code);
  }
  assert.deepEqual([await countOf(kim, 'invitations'), await countOf(kim, 'rooms')], [1, 0]);
  await write(kim, 'acceptInvitation(id: 1)');
  assert.deepEqual([await countOf(kim, 'invitations'), await countOf(kim, 'rooms')], [0, 2]);
  await refused(kim, book('12:00', '13:00'), 'BOOKING_FORBIDDEN');
  await refused(kim, 'acceptInvitation(id: 1)', 'INVITATION_NOT_FOUND');
});

void test('an invitee can decline, but cannot choose a role', async () => {
  await write(ann, 'addInvitation(input: { organizationId: 1, email: "kim@example.com" })');
  await refused(kim, 'updateInvitation(input: { id: 1, role: ADMIN })', 'INVITATION_FORBIDDEN');
  await write(kim, 'removeInvitation(input: { id: 1 })');
});

void test('members cannot promote themselves, and lose everything when they leave', async () => {
  await refused(bob, 'updateMembership(input: { id: 2, role: ADMIN })', 'MEMBERSHIP_FORBIDDEN');
  await refused(bob, 'removeMembership(input: { id: 3 })', 'MEMBERSHIP_FORBIDDEN');
  await refused(
    bob,
    'addInvitation(input: { organizationId: 1, email: "bob@example.com", role: ADMIN })',
    'INVITATION_FORBIDDEN',
  );
  await write(bob, 'removeMembership(input: { id: 2 })');
  await refused(bob, `updateBooking(input: { id: ${bookingId}, title: "Still mine" })`, 'BOOKING_NOT_FOUND');
  await refused(bob, book('12:00', '13:00'), 'ROOM_NOT_FOUND');
});

void test('an organization keeps an admin, also if two admins demote each other at once', async () => {
  await refused(ann, 'removeMembership(input: { id: 1 })', 'MEMBERSHIP_FORBIDDEN');
  await refused(ann, 'updateMembership(input: { id: 1, role: MEMBER })', 'MEMBERSHIP_FORBIDDEN');
  await violates(ann, 'updateMembership(input: { id: 2, user: "kim" })', 'user.immutable');
  await write(ann, 'updateMembership(input: { id: 2, role: ADMIN })');
  const results = await Promise.allSettled([
    write(ann, 'updateMembership(input: { id: 2, role: MEMBER })'),
    write(bob, 'updateMembership(input: { id: 1, role: MEMBER })'),
  ]);
  assert.deepEqual(results.map(({ status }) => status).toSorted(), ['fulfilled', 'rejected']);
});

void test('of 20 simultaneous bookings of one slot, one succeeds', async () => {
  const attempts = Array.from({ length: 20 }, (_, index) =>
    write(index % 2 ? ann : bob, book('11:00', '12:00')),
  );
  const failures = (await Promise.allSettled(attempts)).filter(({ status }) => status === 'rejected');
  assert.deepEqual(
    failures.map(({ reason }) => reason.code),
    Array(19).fill('BOOKING_EXISTS'),
  );
  assert.equal(await countOf(vic, 'bookings'), 2);
});

void test('no change of a booking makes an overlap', async () => {
  await refused(ann, book('10:30', '11:30'), 'BOOKING_EXISTS');
  await violates(ann, book('13:00', '12:00'), 'ends_at.after_start');
  await write(ann, book('12:00', '13:00'));
  await refused(
    bob,
    `updateBooking(input: { id: ${bookingId}, endsAt: "2030-05-06T18:00:00Z" })`,
    'BOOKING_EXISTS',
  );
  await violates(bob, `updateBooking(input: { id: ${bookingId}, roomId: 2 })`, 'room_id.immutable');
  await refused(vic, `updateBooking(input: { id: ${bookingId}, status: CANCELED })`, 'BOOKING_FORBIDDEN');
  await write(bob, `updateBooking(input: { id: ${bookingId}, status: CANCELED })`);
  await write(ann, book('10:30', '11:30'));
  await violates(bob, `updateBooking(input: { id: ${bookingId}, status: CONFIRMED })`, 'status.transitions');
});

void test('a comment and its attachments belong to their author', async () => {
  await refused(
    vic,
    `addComment(input: { bookingId: ${bookingId}, author: "ann", text: "Forged" })`,
    'COMMENT_FORBIDDEN',
  );
  await write(vic, `addComment(input: { bookingId: ${bookingId}, text: "May I listen?" })`);
  await refused(vic, 'updateComment(input: { id: 1, author: "ann" })', 'COMMENT_FORBIDDEN');
  await refused(ann, 'updateComment(input: { id: 1, author: "ann" })', 'COMMENT_FORBIDDEN');
  await refused(ann, attach(1), 'ATTACHMENT_FORBIDDEN');
  await refused(vic, attach(65_537), 'BAD_USER_INPUT');
  await write(vic, attach(65_536));
  assert.deepEqual([await countOf(bob, 'attachments'), await countOf(kim, 'attachments')], [1, 0]);
});

void test('a client that chooses the largest id does not use up the ids of others', async () => {
  await write(ann, `addLabel(input: { id: "${Number.MAX_SAFE_INTEGER}", organizationId: 1, name: "Last" })`);
  await write(ann, 'addLabel(input: { organizationId: 1, name: "Next" })');
});

void test('without MAIL_URL, a reminder completes without a mail', async () => {
  const [startsAt, endsAt] = [10, 20].map((minutes) => new Date(Date.now() + minutes * 60_000).toISOString());
  await write(ann, `book(roomId: 2, title: "Soon", startsAt: "${startsAt}", endsAt: "${endsAt}")`);
  const attempts = await gateway.runTasks();
  assert.deepEqual([attempts[0].name, attempts[0].error], ['sendReminder', null]);
});

void test('without PAYMENT_SECRET, the webhook refuses even an event that is signed with an empty secret', async () => {
  const body = JSON.stringify({ reference: 'pay_1', bookingId: Number(bookingId), cents: 0 });
  const headers = { 'x-signature': createHmac('sha256', '').update(body).digest('hex') };
  const response = await fetch(new URL('/routes/payment', gateway.url), { method: 'POST', headers, body });
  assert.equal(response.status, 500);
  assert.equal(await countOf(gateway.as('unrestricted'), 'payments'), 0);
});
