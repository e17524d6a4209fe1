import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { decideRule } from '../../../src/records/model/rule.js';
import { declare } from '../../support/spaces.js';

const id = { name: 'id', type: 'unsigned' };

const declareWith = (keys: object, fieldKeys: object = {}) =>
  declare({
    teams: { fields: [id, { name: 'title', type: 'string' }] },
    notes: {
      ...keys,
      fields: [
        id,
        { name: 'owner', type: 'string', is_nullable: true, ...fieldKeys },
        { name: 'team_id', type: 'unsigned', references: 'teams' },
      ],
    },
  });

const mistakesOf = (keys: object, fieldKeys?: object) =>
  declareWith(keys, fieldKeys).flatMap(({ ruleMistakes }) => ruleMistakes);

test.each([
  [null, 'read: must be true, false, or a filter'],
  [{}, 'read: must be true, false, or a filter'],
  ['owner = $sub', 'read: must be true, false, or a filter'],
  [{ onwer: { claim: 'sub' } }, 'read.onwer: is unknown; use'],
  [{ owner: '$sub' }, 'read.owner: must be a condition'],
  [{ owner: {} }, 'read.owner: must be a condition'],
  [{ owner: { claim: '' } }, 'read.owner.claim: must be the name of a claim'],
  [{ owner: { eq: null } }, 'read.owner.eq: must be a value of type string'],
  [{ owner: { eq: { claim: 'sub' } } }, 'read.owner.eq: must be a value; for a claim, write owner:'],
  [{ owner: { equals: 'ann' } }, 'read.owner.equals: is unknown; use eq, in'],
  [{ team_id: { in: [1, 'x'] } }, 'read.team_id.in: must be a list'],
  [{ and: [] }, 'read.and: must be a list of at least one rule'],
  [{ or: [true, { permission: 'all' }] }, 'read.or[1].permission: must have the form'],
  [{ not: { team: { name: { eq: 'x' } } } }, 'read.not.team.name: is unknown; use'],
  [{ team: { notes: { team: { notes: {} } } } }, 'read.team.notes.team.notes: must be 3 relations deep'],
])('the rule %j has a mistake, only in its space', (read, start) => {
  expect(mistakesOf({ read })).toEqual([expect.stringContaining(`spaces.notes.${start}`)]);
});

test('mistakes in the rules and the preset of a field have its path', () => {
  expect(mistakesOf({}, { write: { owner: 1 }, default: { claims: 'sub' } })).toEqual([
    expect.stringContaining('spaces.notes.fields[1].write.owner: '),
    expect.stringContaining('spaces.notes.fields[1].default: '),
  ]);
});

test('whatever is written as a rule has a mistake, or opens no row by being empty', async () => {
  const words = [
    'and',
    'or',
    'owner',
    'team',
    'team_id',
    'eq',
    'in',
    'claim',
    'permission',
    '__proto__',
    'x',
  ];
  const values = [fc.constantFrom(null, '', 'sub', 'a:b', 1, false)];
  const anything = fc.anything({ key: fc.constantFrom(...words), values, maxKeys: 2, maxDepth: 4 });
  let valid = 0;
  await fc.assert(
    fc.property(anything, (read) => {
      const notes = declareWith({ read }).find(({ name }) => name === 'notes');
      const rule = notes?.rules.get('spaces.notes.read');
      expect(rule).toBeDefined();
      expect(decideRule(rule ?? true, new Set())).not.toBe(true);
      for (const mistake of notes?.ruleMistakes ?? []) expect(mistake).toMatch(/^spaces\.notes\.read\b/);
      valid += Number(notes?.ruleMistakes.length === 0);
    }),
    { numRuns: 300 },
  );
  expect(valid).toBeGreaterThan(3);
});
