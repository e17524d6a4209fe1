import { expect, test } from 'vitest';
import { t } from '../../../src/extensions/api.js';
import { parseCustomOperation } from '../../../src/extensions/declaration.js';
import { spaces } from '../../support/spaces.js';

function listProblems(root: 'Query' | 'Mutation', args: object): readonly string[] {
  const declaration = { args, returns: t.nullable(t.int), ...(root === 'Mutation' && { writes: [] }) };
  const given = { root, name: 'edit', origin: new Error(), place: 'a.ts:1', declaration, run: () => null };
  const parsed = parseCustomOperation(given, { spaces });
  return Array.isArray(parsed) ? parsed : [];
}

const phone = t.nullable(t.string);
const profile = t.input('Profile', { phone });

test.each([
  ['phone', { phone }],
  ['tags', { tags: t.nullable(t.list(t.string)) }],
  ['profile.phone', { profile }],
  ['profile.phone', { profile: t.optional(profile) }],
  ['profiles.phone', { profiles: t.list(t.nullable(profile)) }],
  ['user.profile.phone', { user: t.input('User', { profile }) }],
])('a mutation refuses t.nullable for %s, and a query takes it', (path, args) => {
  expect(listProblems('Mutation', args)).toEqual([
    expect.stringMatching(`^a.ts:1: edit.args.${path}: must not be t.nullable .* use t.optional`),
  ]);
  expect(listProblems('Query', args)).toEqual([]);
});

test.each([
  { phone: t.optional(t.string) },
  { phone: t.optional(phone) },
  { phone: t.nullable(t.optional(t.string)) },
  { phones: t.list(phone) },
])('a mutation takes an argument that is never null unless the client says so: %#', (args) => {
  expect(listProblems('Mutation', args)).toEqual([]);
});
