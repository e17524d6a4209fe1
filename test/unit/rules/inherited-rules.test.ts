import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { matchSpaces } from '../../../src/admin/release/access/matches.js';
import { findWidenings } from '../../../src/admin/release/access/widenings.js';
import { decideRule } from '../../../src/records/model/rule.js';
import { findSpace, type Space } from '../../../src/records/model/space.js';
import { everyRow } from '../../../src/records/query/filter.js';
import { Access } from '../../../src/records/store/access.js';
import { declare } from '../../support/spaces.js';

const id = { name: 'id', type: 'unsigned' };
const referenceTo = (name: string) => ({ name: `${name}_id`, type: 'unsigned', references: `${name}s` });
const user = { name: 'user', type: 'string' };
const isMember = { memberships: { user: { claim: 'sub' } } };
const isAdmin = { memberships: { user: { claim: 'sub' }, is_admin: { eq: true } } };
const inheritFrom = (name: string) => ({ read: { [name]: 'readable' }, write: { [name]: 'writable' } });

const chain = {
  organizations: { read: isMember, write: isAdmin, fields: [id] },
  memberships: {
    ...inheritFrom('organization'),
    fields: [id, referenceTo('organization'), user, { name: 'is_admin', type: 'boolean' }],
  },
  bookings: { ...inheritFrom('organization'), fields: [id, referenceTo('organization')] },
  comments: { ...inheritFrom('booking'), fields: [id, referenceTo('booking'), user] },
  attachments: { ...inheritFrom('comment'), fields: [id, referenceTo('comment')] },
};

/** Declares the chain with other values for some keys of its spaces. */
function declareChain(changes: Readonly<Record<string, object>> = {}): readonly Space[] {
  const entries = Object.entries(chain).map(([name, space]) => [name, { ...space, ...changes[name] }]);
  return declare(Object.fromEntries(entries));
}

/** Declares `level0s` to `level<last>s`. Each space has two references to the previous space. */
function declareLevels(last: number, read: unknown): readonly Space[] {
  const spaces: Record<string, object> = {
    level0s: { read: { user: { claim: 'sub' } }, fields: [id, user] },
  };
  for (let level = 1; level <= last; level += 1) {
    const reference = { type: 'unsigned', references: `level${level - 1}s` };
    const references = ['left_id', 'right_id'].map((name) => ({ ...reference, name }));
    spaces[`level${level}s`] = { read, fields: [id, ...references] };
  }
  return declare(spaces);
}

const listMistakes = (spaces: readonly Space[]) => spaces.flatMap(({ ruleMistakes }) => ruleMistakes);

function buildFilter(spaces: readonly Space[], path: string, ...permissions: readonly string[]) {
  const caller = { subject: 'ann', permissions: new Set(permissions), claims: { sub: 'ann' } };
  const [, spaceName = ''] = path.split('.');
  return new Access({ spaces }, caller).getRuleFilter(findSpace(spaceName, spaces), path);
}

test('the nodes get the same filters for inherited rules as for rules that are written out', () => {
  const read = { booking: { organization: isMember } };
  const write = { booking: { organization: { and: [isMember, isAdmin] } } };
  const writtenOut = declareChain({ comments: { read, write } });
  for (const path of ['spaces.comments.read', 'spaces.comments.write', 'spaces.attachments.read'])
    expect(buildFilter(declareChain(), path)).toEqual(buildFilter(writtenOut, path));
});

test('a permission that opens all organizations opens the whole chain without a lookup', () => {
  const organizations = { read: { or: [{ permission: 'organizations:all' }, isMember] } };
  const buildForSupport = (comments: object) =>
    buildFilter(declareChain({ organizations, comments }), 'spaces.attachments.read', 'organizations:all');
  expect(buildForSupport({})).toBe(everyRow);

  // Here a comment can lack its booking.
  const nullable = { fields: [id, { ...referenceTo('booking'), is_nullable: true }] };
  expect(buildForSupport(nullable)).toHaveProperty('$related');
  expect(buildForSupport({ sharding_key: ['id'] })).toHaveProperty('$related');
});

test('each row of a space that is open on purpose is readable, and each readable row is writable', () => {
  const spaces = declare({
    organizations: { read: true, write: true, fields: [id] },
    bookings: {
      read: { user: { claim: 'sub' }, organization: 'readable' },
      write: true,
      fields: [id, referenceTo('organization'), user],
    },
    comments: { ...inheritFrom('booking'), fields: [id, referenceTo('booking')] },
  });
  expect(buildFilter(spaces, 'spaces.bookings.read')).toEqual({ user: { eq: 'ann' } });
  expect(buildFilter(spaces, 'spaces.comments.write')).toEqual(buildFilter(spaces, 'spaces.comments.read'));
});

test('readable and writable are mistakes if the related space lacks their rule', () => {
  const spaces = declare({
    organizations: { add: false, update: false, remove: false, fields: [id] },
    bookings: { ...inheritFrom('organization'), fields: [id, referenceTo('organization')] },
  });
  expect(listMistakes(spaces)).toEqual([
    expect.stringMatching(
      /^spaces.bookings.read.organization: .* no read rule; give organizations that rule$/,
    ),
    expect.stringMatching(
      /^spaces.bookings.write.organization: .* no write rule; give organizations that rule$/,
    ),
  ]);
});

test('a cycle is a mistake that names its rules, and closes each space that depends on it', () => {
  const spaces = declareChain({ organizations: { read: { memberships: 'readable' } } });
  expect(findSpace('memberships', spaces).ruleMistakes[0]).toBe(
    'spaces.memberships.read.organization: makes a rule inherit itself (spaces.memberships.read -> ' +
      'spaces.organizations.read -> spaces.memberships.read); write out the conditions in one of these rules',
  );
  expect(spaces.filter(({ ruleMistakes }) => ruleMistakes.length === 0)).toEqual([]);
});

test.each([
  [{ read: { parent: 'readable' } }, '(spaces.folders.read -> spaces.folders.read)'],
  [{ read: { not: { folders: 'writable' } }, write: true }, '(spaces.folders.read -> spaces.folders.read)'],
  [{ write: { parent: 'writable' } }, '(spaces.folders.write -> spaces.folders.write)'],
  [{ read: 'readable' }, 'spaces.folders.read: must name the relation to inherit from'],
  [{ read: { or: ['writable'] } }, 'spaces.folders.read.or[0]: must name the relation to inherit from'],
  [{ read: { parent_id: 'readable' } }, 'to inherit a rule, write parent: readable'],
  [{ read: { parent: 'writeable' } }, 'spaces.folders.read.parent: must be readable, writable, true'],
  [{ read: { user: { claim: 'sub' } }, write: { parent: 'readable' }, add: { parent: 'writable' } }, null],
])('the rules %j of a space that refers to itself have the mistake %s', (rules, mistake) => {
  const parent = { name: 'parent_id', type: 'unsigned', is_nullable: true, references: 'folders' };
  const spaces = declare({ folders: { ...rules, fields: [id, parent, user] } });
  expect(listMistakes(spaces)).toEqual(mistake === null ? [] : [expect.stringContaining(mistake)]);
});

test('a mistake closes the spaces that inherit it, and their error names the original place', () => {
  const spaces = declareChain({ bookings: { write: { not: { owner: { claim: 'sub' } } } } });
  const closed = spaces.filter(({ ruleMistakes }) => ruleMistakes.length > 0);
  expect(closed.map(({ name }) => name)).toEqual(['attachments', 'bookings', 'comments']);
  expect(() => buildFilter(spaces, 'spaces.attachments.read')).toThrow(
    'attachments is unavailable: config.yaml has an invalid rule at spaces.bookings.write.not.owner',
  );
});

const left = { left: 'readable' };

test.each([
  { read: left, last: 8, problem: 'must be 8 relations deep at most' },
  { read: { or: [left, { right: 'readable' }] }, last: 6, problem: 'must have 500 parts at most' },
  {
    read: { not: { not: { or: [{ and: [{ or: [{ not: { not: left } }] }] }] } } },
    last: 4,
    problem: 'must be nested 32 levels deep at most',
  },
])('a rule $problem with the rules that it inherits', ({ read, last, problem }) => {
  expect(listMistakes(declareLevels(last, read))).toEqual([]);
  // Forty levels would never end if a rule beyond the limit were expanded further.
  const spaces = declareLevels(40, read);
  const path = `spaces.level${last + 1}s.read`;
  expect(listMistakes(spaces)).toContainEqual(expect.stringContaining(`${path}: ${problem}`));
  expect(findSpace('level40s', spaces).ruleMistakes).toEqual([
    `${path}: is invalid, and spaces.level40s.read inherits it`,
  ]);
});

test('the former name of a renamed space inherits like the present name', () => {
  const spaces = declareChain({ comments: { renamed_from: 'notes' } });
  expect(listMistakes(spaces)).toEqual([]);
  expect(buildFilter(spaces, 'spaces.notes.read')).toEqual(buildFilter(spaces, 'spaces.comments.read'));
});

const listWidenings = (before: readonly Space[], after: readonly Space[]) =>
  findWidenings(matchSpaces(before, after, []));

test('a mistake that closes a space is no widening of it', () => {
  const withMistake = declareChain({ attachments: { read: undefined, write: { comment: 'writeable' } } });
  expect(listWidenings(declareChain(), withMistake)).toEqual([]);
});

test('a wider rule widens each rule that inherits it', () => {
  const withField = { fields: [id, referenceTo('comment'), { ...user, write: { comment: 'writable' } }] };
  const before = declareChain({ attachments: withField });
  const after = declareChain({ attachments: withField, bookings: { write: { organization: 'readable' } } });
  expect(listWidenings(before, after)).toEqual([
    'attachments: its rules can let more rows be added, updated, removed',
    'attachments.user: its write rule can let more users set it',
    'bookings: its rules can let more rows be added, updated, removed',
    'comments: its rules can let more rows be added, updated, removed',
  ]);
  expect(listWidenings(after, before)).toEqual([]);
});

test('an end of the expiry widens the rules that lead into its space', () => {
  const times = ['until', 'since'].map((name) => ({ name, type: 'datetime', is_nullable: true }));
  const declareExpiry = (space: string, expires?: string) => {
    const fields = [id, referenceTo(space === 'comments' ? 'booking' : 'comment'), ...times];
    return declareChain({ [space]: { fields, ...(expires !== undefined && { expires }) } });
  };
  const before = declareExpiry('comments', 'until');
  const widening = 'comments: rules no longer treat its rows as missing after the time in until';
  expect(listWidenings(before, declareExpiry('comments'))).toContain(widening);
  expect(listWidenings(before, declareExpiry('comments', 'since'))).toContain(widening);
  expect(listWidenings(before, declareExpiry('comments', 'until'))).toEqual([]);
  // No rule leads to the attachments.
  expect(listWidenings(declareExpiry('attachments', 'until'), declareExpiry('attachments'))).toEqual([]);
});

test('neither a rename nor inheriting what was written out widens a rule', () => {
  const writtenOut = declareChain({ comments: { read: { booking: { organization: isMember } } } });
  expect(listWidenings(writtenOut, declareChain())).toEqual([]);

  const { bookings, ...others } = chain;
  const reference = { ...referenceTo('stay'), renamed_from: 'booking_id' };
  const renamed = declare({
    ...others,
    stays: { ...bookings, renamed_from: 'bookings' },
    comments: { ...inheritFrom('stay'), fields: [id, reference, user] },
  });
  expect(listMistakes(renamed)).toEqual([]);
  expect(listWidenings(declareChain(), renamed).filter((line) => line.includes('rule'))).toEqual([]);
});

const generateRule = (leaves: readonly object[]) =>
  fc.letrec<{ rule: object }>((tie) => ({
    rule: fc.oneof(
      { maxDepth: 3 },
      fc.constantFrom(...leaves),
      fc.record({ not: tie('rule') }),
      fc.record({ and: fc.tuple(tie('rule'), tie('rule')) }),
      fc.record({ or: fc.tuple(tie('rule'), tie('rule')) }),
    ),
  })).rule;

test('writable holds exactly if both rules of the related space do', async () => {
  const permissions = ['a:x', 'b:x', 'c:x'];
  const leaves = permissions.map((permission) => ({ permission }));
  const ownRule = generateRule(leaves);
  const inheritingRule = generateRule([
    ...leaves,
    { organization: 'readable' },
    { organization: 'writable' },
  ]);

  await fc.assert(
    fc.property(
      fc.record({ read: ownRule, write: ownRule }),
      fc.record({ read: inheritingRule, write: inheritingRule }),
      fc.subarray(permissions),
      (organizations, bookings, given) => {
        const spaces = declareChain({ organizations, bookings });
        fc.pre(listMistakes(spaces).length === 0);
        const rules = new Map(spaces.flatMap((space) => [...space.rules]));
        const decide = (path: string) => decideRule(rules.get(`spaces.${path}`) ?? false, new Set(given));
        expect(decide('attachments.read')).toBe(decide('bookings.read'));
        expect(decide('attachments.write')).toBe(decide('bookings.read') && decide('bookings.write'));
      },
    ),
  );
});
