import { expect, test } from 'vitest';
import { findRulesWithoutIssuer } from '../../../src/auth/issuer-rules.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { declare } from '../../support/spaces.js';

const settings = { jwtIssuer: ['staff', 'partner'], jwtSharedSubjects: false };
const sub = { author: { claim: 'sub' } };
const iss = { issuer: { claim: 'iss' } };
const both = { ...sub, ...iss };
const fields = fieldsOf('id:unsigned author:string issuer:string');

/** Returns the refused rules. Each note belongs to a team. */
function findRefused(notes: object, teams: object = {}, given = settings): readonly string[] {
  const reference = { name: 'team_id', type: 'unsigned', references: 'teams' };
  const spaces = declare({
    teams: { fields, read: true, write: true, ...teams },
    notes: { fields: [...fields, reference], read: true, write: true, ...notes },
  });
  expect(spaces.flatMap(({ ruleMistakes }) => ruleMistakes)).toEqual([]);
  return findRulesWithoutIssuer(spaces, given).map((text) => text.replace(/^spaces\.|:.*/g, ''));
}

test.for([
  sub,
  { author: { claim: 'email' } },
  { or: [sub, iss] },
  { or: [both, sub] },
  { and: [sub, { or: [iss, { id: { eq: 1 } }] }] },
  { and: [sub, { not: iss }] },
  { not: sub },
  { team: sub },
  { and: [{ team: { notes: sub } }, { team: { notes: iss } }] },
])('%j is refused', (read) => {
  expect(findRefused({ read })).toEqual(['notes.read']);
});

test.for([
  both,
  { or: [{ id: { eq: 1 } }, both] },
  { and: [iss, { or: [sub, { team: sub }] }] },
  { ...sub, team: iss },
  { team: { notes: both } },
  { not: both },
  { author: { claim: 'tenant' } },
])('%j is accepted', (read) => {
  expect(findRefused({ read })).toEqual([]);
});

test('an inherited rule is refused in its heir too', () => {
  expect(findRefused({ read: { team: 'readable' } }, { read: sub })).toEqual(['notes.read', 'teams.read']);
});

test('a named rule counts where it is used', () => {
  const rules = { own: sub };
  expect(findRefused({ rules, add: 'own', remove: { and: ['own', iss] } })).toEqual(['notes.add']);
});

test('iss in read covers all rules of the space, and iss in write covers only writes', () => {
  const secret = { name: 'secret', type: 'string', read: sub, write: sub };
  const notes = { fields: [...fields, secret], remove: sub };
  expect(findRefused({ ...notes, read: iss, write: sub })).toEqual([]);
  expect(findRefused({ ...notes, write: iss })).toEqual(['notes.fields[3].read']);
});

test('iss in the changed row does not cover the stored row', () => {
  expect(findRefused({ update: { before: sub, after: iss } })).toEqual(['notes.update']);
  expect(findRefused({ update: { before: both, after: both } })).toEqual([]);
});

test('one issuer, or shared subjects, need no iss', () => {
  expect(findRefused({ read: sub }, {}, { ...settings, jwtIssuer: ['staff'] })).toEqual([]);
  expect(findRefused({ read: sub }, {}, { ...settings, jwtSharedSubjects: true })).toEqual([]);
});
