import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { startWithTokens, type Caller, type GatewayWithTokens } from '../../support/callers.js';
import { useCluster, withSettings } from '../../support/cluster.js';

/* A chain of inherited rules in the features that test/cluster/cases/inherited-rules.yaml cannot reach. */

const id = { name: 'id', type: 'unsigned' };
const isMember = { memberships: { user: { claim: 'sub' } } };
const childOf = (parent: string, ...fields: readonly object[]) => ({
  read: { [parent]: 'readable' },
  write: { [parent]: 'writable' },
  fields: [
    id,
    { name: `${parent}_id`, type: 'unsigned', references: `${parent}s`, on_remove: 'cascade' },
    ...fields,
  ],
});

/** User `u<n>` is the member of organization n. */
const numbers = [1, 2, 3, 4, 5, 6];
const spaces = {
  organizations: { read: isMember, write: true, fields: [id], rows: numbers.map((number) => [number]) },
  memberships: {
    ...childOf('organization', { name: 'user', type: 'string', index: true }),
    rows: numbers.map((number) => [number, number, `u${number}`]),
  },
  bookings: childOf('organization'),
  comments: childOf('booking'),
  attachments: childOf('comment'),
};

const operations = `
import { mutation, query, t } from 'employee-gateway';
export const attachmentCount = query({ returns: t.int, permission: [], rows: 'visible' }, (_args, db) => db.attachments.count());
export const attach = mutation(
  { args: { commentId: t.id }, returns: t.int, writes: ['attachments'], permission: [] },
  ({ commentId }, db) => db.attachments.add({ commentId }),
  () => 1,
);`;

const cluster = useCluster({ names: ['a1'], adjust: withSettings({ spaces }) });
let gateway: GatewayWithTokens;

const waitUntilServed = (caller: Caller) =>
  waitFor(
    'the spaces are served',
    async () => (await caller.codesOf('{ attachments { changesCursor } }')).length === 0,
  );

beforeAll(async () => {
  await mkdir(join(cluster().directory, 'operations'));
  await writeFile(join(cluster().directory, 'operations/own.js'), operations);
  gateway = await startWithTokens(cluster(), { REQUEST_TIMEOUT_MS: '60000' });
  await waitUntilServed(await gateway.as({ sub: 'u1' }));
});
afterAll(() => gateway.stop());

const write = async (caller: Caller, mutation: string) =>
  expect(await caller.codesOf(`mutation { ${mutation} { bookmark } }`)).toEqual([]);

/** Adds a booking, a comment and an attachment, which all get the id `key`. */
const addChain = (organization: number, key: number) =>
  `addBooking(input: { id: ${key}, organizationId: ${organization}, comments: [{ id: ${key}, attachments: [{ id: ${key} }] }] })`;

function subscribe(caller: Caller, document: string) {
  const subscription = caller.subscribe(document);
  onTestFinished(() => subscription.stop());
  const { events } = subscription;
  return (count: number) => waitFor(`${count} events arrive`, () => (events.length >= count ? events : null));
}

test('children and the mutations of a transaction inherit from rows of the same write', async () => {
  const [member, outsider] = await Promise.all([gateway.as({ sub: 'u1' }), gateway.as({ sub: 'u2' })]);
  const transaction = `mutation @transaction {
    addBooking(input: { id: 11, organizationId: 1 }) { __typename }
    addComment(input: { id: 11, bookingId: 11 }) { __typename }
    addAttachment(input: { id: 11, commentId: 11 }) { __typename }
  }`;
  expect(await outsider.codesOf(transaction)).toContain('BOOKING_FORBIDDEN');
  expect(await outsider.codesOf(`mutation { ${addChain(1, 12)} { bookmark } }`)).toEqual([
    'BOOKING_FORBIDDEN',
  ]);
  expect(await member.codesOf(transaction)).toEqual([]);
  await write(member, addChain(1, 12));
  expect(await member.post('{ attachments { totalCount } }')).toEqual({
    data: { attachments: { totalCount: 2 } },
  });
});

test('a member of many organizations adds a hundred children with their own children in one write', async () => {
  const addOrganizations = `box.atomic(function()
    for id = 100, 299 do
      box.space.organizations:insert({id})
      box.space.memberships:insert({id, id, 'consultant'})
    end
  end)`;
  await cluster().evaluate('a1', addOrganizations);
  const comments = Array.from({ length: 100 }, (_, index) => {
    const key = 100 + index;
    return `{ id: ${key}, attachments: [{ id: ${key} }] }`;
  });
  const consultant = await gateway.as({ sub: 'consultant' });
  await write(
    consultant,
    `addBooking(input: { id: 100, organizationId: 100, comments: [${comments.join(' ')}] })`,
  );
});

const readAll = async (caller: Caller) => {
  const { data } = await caller.post('{ attachmentCount attachmentHistory { nodes { kind } } }');
  const url = caller.url.replace('/graphql', '/export/attachments.jsonl?columns=id');
  const exported = await fetch(url, { headers: caller.headers });
  return { ...data, exported: await exported.text() };
};

test('custom operations, the export and the history show only the rows of the organization', async () => {
  const member = await gateway.as({ sub: 'u3' }, 'history:view');
  const outsider = await gateway.as({ sub: 'nobody' }, 'history:view');
  await write(member, addChain(3, 31));

  expect(await readAll(member)).toEqual({
    attachmentCount: 1,
    attachmentHistory: { nodes: [{ kind: 'ADDED' }] },
    exported: expect.stringMatching(/^\{"id":"?31"?\}\n$/),
  });
  expect(await readAll(outsider)).toEqual({
    attachmentCount: 0,
    attachmentHistory: { nodes: [] },
    exported: '',
  });

  const attach = 'mutation { attach(commentId: 31) }';
  expect([await member.codesOf(attach), await outsider.codesOf(attach)]).toEqual([
    [],
    ['ATTACHMENT_FORBIDDEN'],
  ]);
});

test('a subscription follows a chain that comes and goes, and ends with the membership', async () => {
  const [member, other] = await Promise.all([gateway.as({ sub: 'u4' }), gateway.as({ sub: 'u2' })]);
  const { data } = await member.post<{ attachments: { changesCursor: string } }>(
    '{ attachments { changesCursor } }',
  );
  const after = data?.attachments.changesCursor;
  const events = subscribe(member, `subscription { attachmentChanged(after: "${after}") { kind id } }`);

  await write(other, addChain(2, 21));
  await write(member, addChain(4, 41));
  await write(member, addChain(4, 42));
  await events(2);
  await write(other, 'removeBooking(input: { id: 21 })');
  await write(member, 'removeBooking(input: { id: 41 })');
  await events(3);
  await write(member, 'removeMembership(input: { id: 4 })');
  expect(await events(4)).toEqual([
    { kind: 'ADDED', id: '41' },
    { kind: 'ADDED', id: '42' },
    { kind: 'REMOVED', id: '41' },
    'CURSOR_EXPIRED',
  ]);
});

test('a live query gains and loses attachments with a membership', async () => {
  const [owner, guest] = await Promise.all([gateway.as({ sub: 'u5' }), gateway.as({ sub: 'guest' })]);
  await write(owner, addChain(5, 51));
  const results = subscribe(guest, 'query @live { attachments { nodes { id } } }');
  await results(1);
  await write(owner, 'addMembership(input: { id: 50, organizationId: 5, user: "guest" })');
  await results(2);
  await write(owner, 'removeMembership(input: { id: 50 })');
  expect(await results(3)).toEqual([{ nodes: [] }, { nodes: [{ id: '51' }] }, { nodes: [] }]);
});

/** Organization 6 gets 25,000 bookings with two comments each, and each comment an attachment. */
const fill = `local first = ...
  -- Tarantool 3 ends a fiber that has not yielded for a second.
  local fiber = require('fiber')
  if fiber.set_slice ~= nil then fiber.set_slice(math.huge) end
  box.atomic(function()
    for id = first, first + 2499 do
      box.space.bookings:insert({id, 6})
      for child_id = 2 * id, 2 * id + 1 do
        box.space.comments:insert({child_id, id})
        box.space.attachments:insert({child_id, child_id})
      end
    end
  end)`;

const countSteps = `
  local pages = records.pages
  rawset(_G, 'steps', 0)
  records.pages = function(...)
    local reply = pages(...)
    for _, answer in ipairs(reply.answers or {}) do steps = steps + answer.examined end
    return reply
  end`;

test('the count of a large organization does not repeat its planning for every few rows', async () => {
  for (let first = 1_000; first < 26_000; first += 2_500) await cluster().evaluate('a1', fill, first);
  await cluster().evaluate('a1', countSteps);
  const member = await gateway.as({ sub: 'u6' });
  expect(await member.post('{ attachments { totalCount } }')).toEqual({
    data: { attachments: { totalCount: 50_000 } },
  });
  expect(await cluster().evaluate('a1', 'return steps')).toBeLessThan(500_000);
});
