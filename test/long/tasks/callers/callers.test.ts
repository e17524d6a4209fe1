import * as fc from 'fast-check';
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { z } from 'zod';
import { writeOperations } from '../../../../tools/testkit/private-config.js';
import { waitForSchema } from '../../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { startWithTokens, type Caller, type GatewayWithTokens } from '../../../support/callers.js';
import { useCluster, withSettings } from '../../../support/cluster.js';
import { scaleCases } from '../../../support/full-size.js';
import { TaskProbe } from '../../../support/task-probe.js';
import { operations, spaces } from './crm.js';

const cluster = useCluster({ names: ['a1'], adjust: withSettings({ spaces, isolation: 'serializable' }) });
const probe = TaskProbe.install();
let gateway: GatewayWithTokens;
/** Ann edits workspace 1, Rob only reads it, and Eve edits workspace 2. */
const logins = ['ann', 'rob', 'eve'] as const;
type Login = (typeof logins)[number];
let users: Record<Login, Caller>;

const lua = (chunk: string, ...args: unknown[]) => cluster().evaluate('a1', chunk, ...args);
const commit = (chunk: string, ...args: unknown[]) =>
  lua(`box.begin() ${chunk} require('replicaset.leadership').commit()`, ...args);
/** Leaves out the last field, which is a time. */
const listRows = async (space: string) =>
  z.array(z.array(z.unknown())).parse(
    await lua(
      `local width = ... == 'notes' and 3 or 6
        return box.space[...]:pairs():map(function(row) return row:totable(1, width) end):totable()`,
      space,
    ),
  );
const listColumn = async (space: string, position: number) =>
  (await listRows(space)).map((row) => row[position] ?? null);
const listFailures = () =>
  lua(`return box.space['records.tasks']:pairs():map(function(task) return task.failure.code end):totable()`);
const waitForTasks = () =>
  waitFor(
    'no task waits or runs',
    () =>
      lua(`return box.space['records.tasks']:pairs():all(function(task) return task.state == 'failed' end)`),
    { timeoutMs: 30_000 },
  );

const waitForFailure = () =>
  waitFor('an attempt has failed', () =>
    lua(`return box.space['records.tasks'].index[0]:min().failure ~= nil`),
  );

/** The contacts 1 to 3 are in workspace 1, and 4 is in workspace 2. Contact 3 is locked. Ann and Rob each have a note on contact 1. */
const reset = () =>
  commit(`
    for _, name in ipairs({'replies', 'notes', 'notices', 'contacts'}) do
      for _, row in ipairs(box.space[name]:pairs():totable()) do box.space[name]:delete(row.id) end
    end
    box.space.labels:delete({1, 'a'})
    for _, task in ipairs(box.space['records.tasks']:pairs():totable()) do box.space['records.tasks']:delete(task.id) end
    for id = 1, 2 do box.space.workspaces:replace({id}) end
    for id, member in ipairs({{1, 'ann', true}, {1, 'rob', false}, {2, 'eve', true}}) do box.space.members:replace({id, unpack(member)}) end
    for id = 1, 4 do box.space.contacts:insert({id, id < 4 and 1 or 2, id == 3, box.NULL, 'p' .. id, 'old'}) end
    for id, note in ipairs({{1, 'ann'}, {1, 'rob'}, {2, 'rob'}, {3, 'ann'}}) do box.space.notes:insert({id, unpack(note)}) end
    for id = 1, 2 do box.space.replies:insert({id, id}) end`);

beforeAll(async () => {
  await waitForSchema(cluster());
  await writeOperations(cluster().definition.path, operations);
  gateway = await startWithTokens(cluster());
  users = {
    ann: await gateway.as({ sub: 'ann', secret: 'no rule needs this' }),
    rob: await gateway.as({ sub: 'rob' }),
    eve: await gateway.as({ sub: 'eve' }),
  };
  await waitFor('the queue exists', () => lua(`return box.space['records.tasks'] ~= nil`));
});
afterAll(() => gateway?.stop());
beforeEach(async () => {
  probe.behave = () => {};
  await reset();
});

async function change(login: Login, action: string, { filter = {}, mutation = 'changeSelection' } = {}) {
  const query = `mutation ($filter: ContactFilter!) { ${mutation}(filter: $filter, action: "${action}") }`;
  const { errors = [] } = await users[login].post(query, { filter });
  await waitForTasks();
  return errors.map(({ extensions }) => extensions.code);
}

/** Stores a task while tasks are paused, and lets `meanwhile` act before it runs. */
async function enqueuePaused(meanwhile: () => Promise<unknown>, waitForEnd = waitForTasks): Promise<void> {
  await lua(`require('records.tasks.pause').begin()`);
  try {
    expect(await users.ann.codesOf('mutation { changeSelection(filter: {}, action: "remove") }')).toEqual([]);
    await meanwhile();
  } finally {
    await lua(`require('records.tasks.pause').finish()`);
  }
  await waitForEnd();
}

const editStoredArguments = (pattern: string, replacement: string) =>
  commit(
    `local task = box.space['records.tasks'].index[0]:min()
    local args, count = task.payload.each.args:gsub(...)
    assert(count == 1, task.payload.each.args)
    box.space['records.tasks']:update(task.id, {{'=', 'payload', {each = {args = args}}}})`,
    pattern,
    replacement,
  );

describe("a task with as: 'caller'", () => {
  test('removes nothing for a read-only member, tells the user so, and leaves no work for an operator', async () => {
    await change('rob', 'remove');
    expect(await listColumn('contacts', 0)).toEqual([1, 2, 3, 4]);
    expect((await listRows('notices')).map((row) => row.slice(1))).toEqual([['rob', 'remove 0 3']]);
    expect(await listFailures()).toEqual([]);
  });

  test('shows only what its caller sees, and writes in their name', async () => {
    await change('rob', 'tag');
    const seen = probe
      .listCalls('changeEach')
      .slice(-3)
      .map(({ input }) => input);
    expect(seen).toMatchObject([1, 1, 0].map((noteCount) => ({ phone: null, noteCount })));

    await change('ann', 'tag', { filter: { not: { notes: {} } } });
    expect(await listColumn('contacts', 3)).toEqual([null, 'p2 0', null, null]);
    expect(await listColumn('contacts', 5)).toEqual(['old', 'ann', 'old', 'old']);
    const lastChange = `return require('records.changes.log').last('contacts'):totable(8, 9)`;
    expect(await lua(lastChange)).toEqual(['ann', 'changeEach']);
  });

  test("passes its caller on to nested tasks, and inherits no rows: 'all'", async () => {
    await change('rob', 'nest');
    expect(await users.eve.codesOf('mutation { tagAsAdmin(id: 1) }')).toEqual([]);
    await change('eve', 'nest');
    expect(await listColumn('contacts', 3)).toEqual([null, null, null, 'nested']);
    expect(
      z
        .array(z.string())
        .parse(await listFailures())
        .toSorted(),
    ).toEqual([...Array(3).fill('CONTACT_FORBIDDEN'), 'CONTACT_NOT_FOUND']);
  });

  test('applies the writes of onDone once, also if it fails at first, and without rows', async () => {
    let failuresLeft = 1;
    probe.behave = ({ name }) => {
      if (name === 'onDone' && failuresLeft-- > 0) throw new Error('Not yet');
    };
    await change('ann', 'remove');
    await change('eve', 'remove', { filter: { id: { eq: 1 } } });
    expect(await listColumn('notices', 2)).toEqual(['remove 2 1', 'remove 0 0']);
  });

  test('sees the present rows, and stores no claim that nothing needs', async () => {
    await enqueuePaused(async () => {
      const stored = await lua(`return box.space['records.tasks'].index[0]:min().payload.each.args`);
      expect(stored).toContain('"claims":{"sub":"ann"}');
      await commit(`box.space.members:update(1, {{'=', 'can_edit', false}})`);
    });
    expect(await listColumn('notices', 2)).toEqual(['remove 0 3']);
  });

  test.each([
    { code: 'CALLER_EXPIRED', pattern: '"expiresAt":%d+', replacement: '"expiresAt":1' },
    { code: 'CALLER_OUTDATED', pattern: '"claims":%b{}', replacement: '"claims":{}' },
    { code: 'NO_CALLER', pattern: '^%[%b{},(.*)%]$', replacement: '%1' },
  ])('fails with $code, and writes nothing', async ({ code, pattern, replacement }) => {
    await enqueuePaused(() => editStoredArguments(pattern, replacement));
    expect([await listFailures(), await listColumn('contacts', 0)]).toEqual([[code], [1, 2, 3, 4]]);
  });

  test('writes nothing if its filter has a field that a release has removed', async () => {
    await enqueuePaused(
      () => editStoredArguments('"filter":{}', '"filter":{"formerTag":{"eq":"a"}}'),
      waitForFailure,
    );
    expect([await listFailures(), await listColumn('contacts', 0)]).toEqual([['TypeError'], [1, 2, 3, 4]]);
  });

  test('cannot be enqueued for a time after its expiry, and the error names the limit', async () => {
    expect((await users.ann.post('mutation { tagNextWeek }')).errors).toMatchObject([
      {
        message: expect.stringContaining('which last 24 hours: choose a time before 20'),
        extensions: { code: 'LIMIT_EXCEEDED', limit: 'callerLifetimeMs', max: 86_400_000 },
      },
    ]);
  });

  test('cannot be enqueued without a caller', async () => {
    await users.ann.post('mutation { startWithoutCaller }');
    await waitForTasks();
    expect([await listFailures(), await listColumn('contacts', 3)]).toEqual([
      ['TypeError'],
      [null, null, null, null],
    ]);
  });

  test('needs the permissions for its writes, unless the mutation declares a permission', async () => {
    expect(await change('ann', 'tag', { mutation: 'changeByDefault' })).toEqual([]);
    const roles = Object.keys(spaces).map((name) => `${name}:read`);
    const readOnly = await startWithTokens(cluster(), {
      JWT_ROLE_PERMISSIONS: `members:read=${roles.join()}`,
    });
    onTestFinished(() => readOnly.stop());
    const { errors } = await (
      await readOnly.as({ sub: 'ann' })
    ).post('mutation { changeByDefault(filter: {}, action: "remove") }');
    expect(errors?.[0]?.message).toBe('changeEach needs the permission contacts:write');
  });
});

const count = async (login: Login, filter: string, variables = '') => {
  const { data, errors } = await users[login].post(
    `query ${variables} { countSelection(filter: ${filter}) }`,
  );
  return errors?.[0]?.message ?? data?.['countSelection'];
};

describe('t.filter', () => {
  test('selects like the list, with its permissions', async () => {
    expect(await count('ann', '{}')).toBe(3);
    expect(await count('ann', '{ notes: { author: { eq: "rob" } } }')).toBe(0);
    expect(await count('ann', '{ editedAt: { gt: "2026-01-01T00:00:00Z" }, id: { in: [1, 2] } }')).toBe(0);
    expect(await count('rob', '{ phone: { eq: "p1" } }')).toMatch(/^ContactFilter.phone /);
  });

  test.each([
    ['{ tag: null }', '', 'filter.tag'],
    ['{ tag: {} }', '', 'filter.tag'],
    ['{ tag: { contains: "" } }', '', 'filter.tag.contains'],
    ['{ tag: { startsWith: " " } }', '', 'filter.tag.startsWith'],
    ['{ or: [{ notes: { id: { eq: null } } }] }', '', 'filter.or[0].notes.id.eq'],
    ['{ tag: { eq: $tag } }', '($tag: String)', 'filter.tag'],
    ['{ tag: { eq: $tag, ne: "a" } }', '($tag: String)', 'filter.tag.eq'],
    ['{ notes: $notes }', '($notes: NoteFilter)', 'filter.notes'],
  ])('refuses %s, which lacks a value', async (filter, variables, path) => {
    expect(await count('ann', filter, variables)).toContain(`${path} has no value`);
  });

  test.each([{ notes: {} }, { not: { noteCount: { gt: 1 } } }])(
    'cannot reach a bypassed space by %j',
    async (filter) => {
      expect(await change('ann', 'tag', { filter, mutation: 'changeBypassing' })).toEqual(['FORBIDDEN']);
    },
  );
});

describe("rows: { all: ['notes'] }", () => {
  test('widens neither other spaces nor a rule that inherits from notes', async () => {
    expect(await users.ann.post('{ countBypassing }')).toEqual({ data: { countBypassing: [3, 4, 1] } });
  });

  test("moves a colleague's notes, but only to a contact that the caller sees", async () => {
    expect(await users.ann.codesOf('mutation { moveNotes(from: 1, to: 4) }')).toEqual(['CONTACT_NOT_FOUND']);
    expect(await users.ann.post('mutation { moveNotes(from: 1, to: 3) }')).toEqual({
      data: { moveNotes: 2 },
    });
  });

  test.each([
    { login: 'ann', contacts: [2, 3, 4], notes: [2, 2, 2, 3] },
    { login: 'rob', contacts: [1, 2, 3, 4], notes: [1, 1, 2, 3] },
  ] as const)(
    'lets a task of $login move the notes of only those contacts that it may remove',
    async ({ login, contacts, notes }) => {
      expect(await change(login, '', { mutation: 'mergeSelection' })).toEqual([]);
      expect([await listColumn('contacts', 0), await listColumn('notes', 1), await listFailures()]).toEqual([
        contacts,
        notes,
        [],
      ]);
    },
  );

  test('in a task needs a permission, and a filter that does not depend on notes', async () => {
    expect(await change('ann', '', { mutation: 'mergeByDefault' })).toEqual(['INTERNAL_SERVER_ERROR']);
    expect(await change('ann', '', { mutation: 'mergeSelection', filter: { noteCount: { gt: 1 } } })).toEqual(
      ['FORBIDDEN'],
    );
  });
});

test("a taken key does not reveal the label of another tenant's contact", async () => {
  const label = 'contactId: 1, name: "a", rank: 1';
  const add = `mutation { addLabel(input: { ${label} }) { bookmark } }`;
  const upsert = `mutation { upsertLabel(input: { ${label} }) { bookmark } }`;
  expect([await users.ann.codesOf(add), await users.rob.codesOf(add)]).toEqual([[], ['LABEL_EXISTS']]);
  for (const mutation of [add, upsert]) {
    const { errors } = await users.eve.post(mutation);
    expect(errors?.[0]?.extensions.code).toBe('CONTACT_NOT_FOUND');
    expect(JSON.stringify(errors)).not.toContain('EXISTS');
  }
});

test('touch: false keeps times and authors, also in rows whose reference a removal clears', async () => {
  await users.ann.post('mutation { startBackfill }');
  await waitForTasks();
  expect((await listRows('contacts')).map((row) => [row[3], row[5]])).toEqual(
    [1, 2, 3].map(() => ['filled', 'old']),
  );
  const hasTime = `for _, name in ipairs({'contacts', 'notes'}) do
    for _, row in box.space[name]:pairs() do if row.edited_at ~= nil then return true end end
  end return false`;
  expect([await listColumn('notes', 1), await lua(hasTime)]).toEqual([[1, 1, 2, null], false]);
});

const filters: fc.Arbitrary<object> = fc.letrec((tie) => ({
  filter: fc.oneof(
    { maxDepth: 2 },
    fc.constantFrom(
      {},
      { isLocked: { eq: false } },
      { notes: {} },
      { notes: { author: { eq: 'rob' } } },
      { noteCount: { gt: 1 } },
      { id: { gte: 2 } },
    ),
    fc.record({ not: tie('filter') }),
    fc.record({ or: fc.array(tie('filter'), { minLength: 1, maxLength: 2 }) }),
  ),
})).filter;

/** What the caller achieves with the list and the generated mutations. Resolves to the number of refusals. */
async function changeByHand(login: Login, action: string, filter: object): Promise<string> {
  type Page = { contacts: { nodes: { id: string; phone: string | null; noteCount: number }[] } };
  const listing =
    'query ($filter: ContactFilter) { contacts(filter: $filter) { nodes { id phone noteCount } } }';
  const nodes = (await users[login].post<Page>(listing, { filter })).data?.contacts.nodes ?? [];
  let failed = 0;
  for (const { id, phone, noteCount } of nodes) {
    const write =
      action === 'remove'
        ? `removeContact(input: { id: ${id} })`
        : `updateContact(input: { id: ${id}, tag: "${phone} ${noteCount}" })`;
    failed += (await users[login].codesOf(`mutation { ${write} { bookmark } }`)).length;
  }
  return `${action} ${nodes.length - failed} ${failed}`;
}

test('a task changes exactly the rows that its caller could change by hand', async () => {
  const cases = fc.record({
    login: fc.constantFrom(...logins),
    action: fc.constantFrom('tag', 'remove'),
    mutation: fc.constantFrom('changeSelection', 'changeBypassing', 'changeInBypassingTask'),
    filter: filters,
  });
  const property = fc.property(cases, async ({ login, action, mutation, filter }) => {
    await reset();
    const untouched = await listRows('contacts');
    const notice = await changeByHand(login, action, filter);
    const byHand = await listRows('contacts');
    await reset();
    const isRefused = mutation === 'changeBypassing' && JSON.stringify(filter).includes('note');
    expect(await change(login, action, { filter, mutation })).toEqual(isRefused ? ['FORBIDDEN'] : []);
    expect(await listRows('contacts')).toEqual(isRefused ? untouched : byHand);
    expect(await listColumn('notices', 2)).toEqual(isRefused ? [] : [notice]);
  });
  await fc.assert(property, { numRuns: scaleCases(80), seed: 82 });
});
