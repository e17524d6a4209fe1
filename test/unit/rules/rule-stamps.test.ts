import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Claims } from '../../../src/base/claims.js';
import { findSpace } from '../../../src/records/model/space.js';
import {
  decodeChangesCursor,
  decodeRuleStamp,
  encodeChangesCursor,
  inspectSignature,
} from '../../../src/records/query/position.js';
import { createRuleStamp, haveRulesChanged } from '../../../src/records/query/rule-stamps.js';
import { declare } from '../../support/spaces.js';

const id = { name: 'id', type: 'unsigned' };
const own = { owner: { claim: 'sub' } };
const shared = { is_shared: { eq: true } };
const ofTeam = { owner: { claim: 'teams' } };

interface Version {
  readonly read: object;
  readonly owner?: object;
  readonly permissions?: readonly string[];
  readonly claims?: Claims;
}

/** Returns the stamp of notes, which inherit the rule of their folders. */
function createStamp({ read, owner, permissions = [], claims = { sub: 'bob' } }: Version) {
  const spaces = declare({
    folders: {
      read,
      fields: [id, { name: 'owner', type: 'string', ...owner }, { name: 'is_shared', type: 'boolean' }],
    },
    notes: {
      read: { folder: 'readable' },
      fields: [id, { name: 'folder_id', type: 'unsigned', references: 'folders' }],
    },
  });
  expect(spaces.flatMap(({ ruleMistakes }) => ruleMistakes)).toEqual([]);
  const caller = { permissions: new Set(permissions), claims };
  return createRuleStamp(findSpace('notes', spaces), { spaces, caller });
}

const byAuthor = { author: { claim: 'sub' } };
const renamed = { read: byAuthor, owner: { name: 'author', renamed_from: 'owner' } };
const ownOrAll = { or: [own, { permission: 'notes:all' }] };
const teamMember = { sub: 'bob', teams: ['a'] };

test.for<[string, Version, Version]>([
  ['an inherited rule is narrowed', { read: { or: [own, shared] } }, { read: own }],
  ['a constant changes', { read: shared }, { read: { is_shared: { eq: false } } }],
  ['a rule is negated', { read: own }, { read: { not: own } }],
  [
    'a permission of the caller stops counting',
    { read: ownOrAll, permissions: ['notes:all'] },
    { read: own, permissions: ['notes:all'] },
  ],
  [
    'a claim of the caller stops counting',
    { read: { or: [own, ofTeam] }, claims: teamMember },
    { read: own, claims: teamMember },
  ],
])('the rules have changed if %s', ([, before, after]) => {
  expect(haveRulesChanged(createStamp(before), createStamp(after), [])).toBe(true);
});

test.for<[string, Version, Version]>([
  [
    'their parts are in another order',
    { read: { or: [own, { or: [shared, own] }] } },
    { read: { or: [shared, own] } },
  ],
  ['a field is renamed', { read: own }, renamed],
  ['a gateway does not know the rename yet', renamed, { read: own }],
  ['the former name is deleted', renamed, { read: byAuthor, owner: { name: 'author' } }],
  ['a permission that the caller lacks is added', { read: own }, { read: ownOrAll }],
  ['a claim that the caller lacks is added', { read: own }, { read: { or: [own, ofTeam] } }],
  ['another caller has made the cursor', { read: ownOrAll, permissions: ['notes:all'] }, { read: ownOrAll }],
])('the rules are unchanged if %s', ([, before, after]) => {
  expect(haveRulesChanged(createStamp(before), createStamp(after), [])).toBe(false);
});

test('a cursor keeps its positions, its stamp and its signature, and is base64url', async () => {
  const space = findSpace('notes', declare({ notes: { fields: [id] } }));
  const position = fc.record(
    { number: fc.integer({ min: 1 }), at: fc.maxSafeNat() },
    { noNullPrototype: true },
  );
  const namedPositions = fc.array(fc.tuple(fc.string({ minLength: 1 }), position), { minLength: 1 });
  const positions = fc.oneof(
    position,
    namedPositions.map((entries) => new Map(entries)),
  );
  const stamps = fc.array(fc.tuple(fc.string(), fc.array(fc.string()))).map((entries) => new Map(entries));
  const property = fc.property(positions, stamps, (given, stamp) => {
    const cursor = encodeChangesCursor(space, given, { stamp, secret: 'secret' });
    expect(cursor).toMatch(/^[\w-]+$/);
    expect(decodeChangesCursor(space, cursor)).toEqual(given);
    expect(decodeRuleStamp(cursor)).toEqual(stamp);
    expect([inspectSignature(cursor, 'secret'), inspectSignature(cursor, 'other')]).toEqual([
      'valid',
      'invalid',
    ]);
  });
  await fc.assert(property);
});
