import { expect, test } from 'vitest';
import { createVisitorIdentity } from '../../../src/auth/visitors.js';
import { FakeRecords } from '../../support/fakes/fake-records.js';
import { declare } from '../../support/spaces.js';
import { startGateway } from '../http/gateway-under-test.js';

const spaces = declare({
  notes: {
    add: false,
    remove: { permission: 'notes:purge' },
    update: { not: { permission: 'notes:write' } },
    fields: [
      { name: 'id', type: 'unsigned' },
      { name: 'secret', type: 'string', is_nullable: true, read: false },
      { name: 'owner', type: 'string', is_nullable: true, read: { owner: { claim: 'sub' } } },
      { name: 'text', type: 'string' },
    ],
  },
});
const visitor = createVisitorIdentity('127.0.0.1', new Set(['notes:read', 'notes:write']));

test.each([
  [
    'mutation { addNote(input: { text: "a" }) { bookmark } }',
    /closed to all users: the rule spaces.notes.add matches no row$/,
  ],
  ['{ note(id: 1) { secret } }', /^Note.secret is closed to all users/],
  [
    '{ notes(filter: { owner: { eq: "a" } }) { totalCount } }',
    /closed to all users: .* must match every row/,
  ],
  ['mutation { removeNote(input: { id: 1 }) { bookmark } }', /needs a token .* sign in/],
  ['mutation { updateNote(input: { id: 1, text: "a" }) { bookmark } }', /needs a token/],
])('%s asks for a token only if a token can satisfy the rule', async (query, message) => {
  const rows = new FakeRecords(spaces, { notes: [[1, 's', 'ann', 't']] });
  await using gateway = await startGateway({ spaces, rows, authenticator: { identify: () => visitor } });
  expect((await gateway.post(query)).body.errors?.[0]?.message).toMatch(message);
});
