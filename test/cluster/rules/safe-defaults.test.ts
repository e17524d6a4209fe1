import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { withOpenSpaces } from '../../../tools/testkit/open-spaces.js';
import { writeOperations } from '../../../tools/testkit/private-config.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { callerOf, startWithTokens, type Caller, type GatewayWithTokens } from '../../support/callers.js';
import { useCluster, withExactSettings } from '../../support/cluster.js';

/* What a caller is denied although no rule says so. */

const incompleteSpaces = parse(`
articles:
  read: { or: [{ is_public: { eq: true } }, { author: { claim: sub } }] }
  fields:
    - { name: id, type: unsigned }
    - { name: author, type: string }
    - { name: is_public, type: boolean }
  rows: [[1, ann, true], [2, ann, false]]
comments:
  fields:
    - { name: id, type: unsigned }
    - { name: article_id, type: unsigned, references: articles }
  rows: [[1, 2]]
tags:
  fields:
    - { name: id, type: unsigned }
`);

const otherSpaces = parse(`
forms:
  fields:
    - { name: id, type: unsigned }
    - { name: title, type: string }
  rows: [[1, Contact]]
messages:
  fields:
    - { name: id, type: unsigned }
    - { name: form_id, type: unsigned, references: forms }
    - { name: text, type: string }
  rows: [[1, 1, Secret]]
employees:
  fields:
    - { name: id, type: unsigned }
    - { name: login, type: string }
    - { name: salary, type: unsigned, is_nullable: true, permission: 'salaries:read' }
    - { name: phone, type: string, is_nullable: true, read: { login: { claim: sub } } }
    - { name: pin, type: string, is_nullable: true, read: false, permission: 'salaries:read', write: true }
  rows: [[1, ann, 900, '1'], [2, bob, 500, '2']]
posts:
  fields:
    - { name: id, type: unsigned }
    - { name: author, type: string, default: { claim: sub } }
    - { name: team, type: string, is_nullable: true, default: { claim: teams } }
    - { name: alias, type: string, is_nullable: true, default: { claim: sub }, write: true }
    - { name: text, type: string, default: none }
    - { name: signature, type: string, is_nullable: true, default: { claim: sub }, collation: unicode_ci }
  rows: [[1, ann], [2, bob]]
profiles:
  key: [user]
  fields:
    - { name: user, type: string, default: { claim: sub } }
    - { name: motto, type: string }
  rows: [[ann, Hello]]
badges:
  key: [user]
  write: true
  add: { permission: 'badges:grant' }
  fields:
    - { name: user, type: string, default: { claim: sub } }
holds:
  expires: until
  add: true
  update: { before: { seat: { ne: locked } } }
  remove: { holder: { claim: sub } }
  fields:
    - { name: id, type: unsigned }
    - { name: holder, type: string }
    - { name: seat, type: string, default: free }
    - { name: until, type: datetime, is_nullable: true }
  rows: [[1, ann, free, '2200-01-01T00:00:00Z'], [2, ann], [3, bob, locked, '2200-01-01T00:00:00Z']]
reviews:
  read: { not: { team: { claim: team } } }
  write: { not: { team: { claim: team } } }
  fields:
    - { name: id, type: unsigned }
    - { name: team, type: string }
  rows: [[1, red], [2, blue]]
`);

const operations = `
import { mutation, t } from 'employee-gateway';
const post = async ({ author }, db) => (await db.posts.add({ author })) !== null;
const options = { args: { author: t.string }, returns: t.boolean, writes: ['posts'], permission: [] };
export const postAs = mutation(options, post);
export const postAsAnyone = mutation({ ...options, rows: 'all' }, post);`;

const spaces = { ...incompleteSpaces, ...withOpenSpaces(otherSpaces) };
const cluster = useCluster({ names: ['a1'], adjust: withExactSettings({ spaces }) });
let gateway: GatewayWithTokens;
let ann: Caller;
let bob: Caller;

beforeAll(async () => {
  await waitForSchema(cluster());
  await writeOperations(cluster().definition.path, operations);
  const ANONYMOUS_PERMISSIONS = 'messages:write,forms:read,forms:write,posts:write,reviews:read';
  gateway = await startWithTokens(cluster(), { ANONYMOUS_PERMISSIONS });
  ann = await gateway.as({ sub: 'ann' });
  bob = await gateway.as({ sub: 'bob', teams: ['red', 'blue'] });
});
afterAll(() => gateway.stop());

const mutate = (caller: Caller, name: string, input: string) =>
  caller.codesOf(`mutation { ${name}(input: { ${input} }) { bookmark } }`);
const getVisitor = () => callerOf(new URL(bob.url).origin);

test('each space that lacks a rule is closed', async () => {
  expect(await bob.codesOf('{ tags { totalCount } }')).toEqual(['NOT_AVAILABLE']);
  expect(await mutate(bob, 'updateArticle', 'id: 1, author: "bob"')).toEqual(['NOT_AVAILABLE']);
  expect(await mutate(bob, 'removeComment', 'id: 1')).toEqual(['NOT_AVAILABLE']);
  const { errors } = await bob.post('{ comment(id: 1) { id } }');
  expect(errors?.[0]?.message).toMatch(/^comments is unavailable: ask the operator/);
});

test('the write permission alone adds rows, and neither updates nor removes them', async () => {
  const visitor = getVisitor();
  expect(await mutate(visitor, 'addMessage', 'formId: 1, text: "Hello"')).toEqual([]);
  for (const [name, input] of [
    ['updateMessage', 'id: 1, text: "Mine"'],
    ['updateMessages', 'messages: [{ id: 1, text: "Mine" }]'],
    ['removeMessage', 'id: 1'],
    ['removeMessages', 'messages: [{ id: 1 }]'],
    ['updateForm', 'id: 1, messages: { update: [{ id: 1, text: "Mine" }] }'],
    ['updateForm', 'id: 1, messages: { remove: [{ id: 1 }] }'],
  ] as const)
    expect([input, await mutate(visitor, name, input)]).toEqual([input, ['FORBIDDEN']]);
  expect(await bob.post('{ message(id: 1) { text } }')).toEqual({ data: { message: { text: 'Secret' } } });
});

describe('an update of a field', () => {
  test('needs the permission of the field, also for null, in an upsert and in a new row', async () => {
    expect(await mutate(bob, 'updateEmployee', 'id: 1, salary: 1')).toEqual(['FORBIDDEN']);
    expect(await mutate(bob, 'updateEmployee', 'id: 1, salary: null')).toEqual(['FORBIDDEN']);
    expect(await mutate(bob, 'upsertEmployee', 'id: 1, login: "ann", salary: 1')).toEqual(['FORBIDDEN']);
    expect(await mutate(bob, 'addEmployee', 'login: "eve", salary: 1')).toEqual(['FORBIDDEN']);
    expect(await mutate(bob, 'addEmployee', 'login: "eve", salary: null, phone: "3"')).toEqual([]);
    const payroll = await gateway.as({ sub: 'pam' }, 'salaries:read');
    expect(await mutate(payroll, 'updateEmployee', 'id: 2, salary: 600')).toEqual([]);
  });

  test('needs the read rule of the field', async () => {
    expect(await mutate(bob, 'updateEmployee', 'id: 1, phone: "9"')).toEqual(['EMPLOYEE_FORBIDDEN']);
    expect(await mutate(bob, 'upsertEmployee', 'id: 1, login: "ann", phone: "9"')).toEqual([
      'EMPLOYEE_FORBIDDEN',
    ]);
    expect(await mutate(bob, 'updateEmployee', 'id: 2, phone: "9"')).toEqual([]);
  });

  test('needs neither if the field has a write rule', async () => {
    expect(await mutate(bob, 'updateEmployee', 'id: 1, pin: "1234"')).toEqual([]);
  });
});

describe('a preset', () => {
  test('takes only a value of its claim, which no collation widens', async () => {
    const { errors } = await bob.post('mutation { addPost(input: { author: "ann" }) { bookmark } }');
    expect(errors).toMatchObject([
      {
        message: expect.stringContaining('author takes only the claim sub of the token'),
        extensions: { code: 'POST_FORBIDDEN', guardedFields: ['input.author'] },
      },
    ]);
    expect(await mutate(bob, 'addPost', 'signature: "BÖB"')).toEqual(['POST_FORBIDDEN']);
    expect(await mutate(bob, 'upsertPost', 'id: 90, author: "ann"')).toEqual(['POST_FORBIDDEN']);
    expect(await mutate(bob, 'addPost', 'team: "green"')).toEqual(['POST_FORBIDDEN']);
    expect(await mutate(getVisitor(), 'addPost', 'author: "ann"')).toEqual(['POST_FORBIDDEN']);
    expect(await mutate(bob, 'upsertPost', 'id: 91, signature: null')).toEqual([]);
    expect(await mutate(bob, 'addPost', 'author: "bob", team: "blue", alias: "ann"')).toEqual([]);
  });

  test('is neither given away nor taken over by an update', async () => {
    expect(await mutate(bob, 'updatePost', 'id: 2, author: "ann"')).toEqual(['POST_FORBIDDEN']);
    expect(await mutate(bob, 'updatePost', 'id: 1, author: "bob"')).toEqual(['POST_FORBIDDEN']);
    expect(await mutate(bob, 'updatePost', 'id: 2, author: "bob", team: "red"')).toEqual([]);
    expect(await mutate(bob, 'updatePost', 'id: 2, team: "blue"')).toEqual([]);
    expect(await mutate(bob, 'updatePost', 'id: 2, team: null')).toEqual(['POST_FORBIDDEN']);
    expect(await mutate(bob, 'upsertPost', 'id: 1, text: "Edited"')).toEqual([]);
  });

  test('in a key takes another value only by an add rule', async () => {
    expect(await mutate(bob, 'addProfile', 'user: "eve", motto: "Hi"')).toEqual(['PROFILE_FORBIDDEN']);
    expect(await mutate(bob, 'upsertProfile', 'user: "eve", motto: "Hi"')).toEqual(['PROFILE_FORBIDDEN']);
    expect(await mutate(bob, 'upsertProfile', 'user: "ann", motto: "Hi"')).toEqual([]);
    const granter = await gateway.as({ sub: 'gil' }, 'badges:grant');
    expect(await mutate(granter, 'addBadge', 'user: "eve"')).toEqual([]);
  });

  test('restricts custom code, unless the code bypasses the rules', async () => {
    expect(await bob.codesOf('mutation { postAs(author: "ann") }')).toEqual(['POST_FORBIDDEN']);
    expect(await bob.codesOf('mutation { postAs(author: "bob") }')).toEqual([]);
    expect(await bob.codesOf('mutation { postAsAnyone(author: "ann") }')).toEqual([]);
  });
});

test('making a row expire sooner needs the right to remove it', async () => {
  const setTime = (caller: Caller, id: number, year: number) =>
    mutate(caller, 'updateHold', `id: ${id}, until: "${year}-01-01T00:00:00Z"`);
  const { errors } = await bob.post(
    'mutation { upsertHold(input: { id: 1, holder: "ann", until: "2000-01-01T00:00:00Z" }) { bookmark } }',
  );
  expect(errors?.[0]?.message).toContain('to expire sooner by until, it must match spaces.holds.remove');
  expect(await setTime(bob, 1, 2199)).toEqual(['HOLD_FORBIDDEN']);
  expect(await setTime(bob, 2, 2300)).toEqual(['HOLD_FORBIDDEN']);
  expect(await mutate(bob, 'updateHold', 'id: 1, holder: "bob", until: "2199-01-01T00:00:00Z"')).toEqual([
    'HOLD_FORBIDDEN',
  ]);
  // The declared cases of the update still apply.
  expect(await setTime(bob, 3, 2199)).toEqual(['HOLD_FORBIDDEN']);

  expect(await setTime(bob, 1, 2200)).toEqual([]);
  expect(await setTime(bob, 1, 2201)).toEqual([]);
  expect(await setTime(ann, 1, 2199)).toEqual([]);
  expect(await mutate(bob, 'updateHold', 'id: 1, until: null')).toEqual([]);
});

describe('not of a claim', () => {
  const query = '{ reviews { nodes { team } } }';

  test('admits the other rows', async () => {
    const reviewer = await gateway.as({ sub: 'rob', team: 'red' });
    expect(await reviewer.post(query)).toEqual({ data: { reviews: { nodes: [{ team: 'blue' }] } } });
  });

  test.each([undefined, null, '', [[]], 7, { name: 'red' }])(
    'admits no row if the claim is %j',
    async (team) => {
      const caller = team === undefined ? getVisitor() : await gateway.as({ sub: 'rob', team });
      expect(await caller.post(query)).toEqual({ data: { reviews: { nodes: [] } } });
    },
  );

  test('admits no write without the claim', async () => {
    expect(await mutate(bob, 'addReview', 'team: "red"')).toEqual(['REVIEW_FORBIDDEN']);
  });
});
