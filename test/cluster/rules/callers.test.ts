import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { configWith, startWithTokens, type Caller, type GatewayWithTokens } from '../../support/callers.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { startGateway } from '../../support/gateway.js';
import { articles, departments, tenants, withRows } from './typical-spaces.js';

/* Three typical declarations, and what the table of cases cannot ask. */

const spaces = withRows(
  { ...tenants, ...departments, ...articles },
  {
    projects: [
      [1, 'acme'],
      [2, 'bolt'],
      [3, 'acme'],
    ],
    departments: [
      [1, 'Sales'],
      [2, 'Research'],
      [3, 'Legal'],
    ],
    employees: [
      [1, 'ann', 1],
      [2, 'bob', 1],
      [3, 'cid', 2],
      [4, 'dan', null],
      [5, 'eve', 3],
      [6, 'fay', 3],
    ],
    articles: [
      [1, 'eve', true],
      [2, 'eve', false],
      [3, 'max', false],
    ],
  },
);

const operations = `
import { mutation, query, t } from 'employee-gateway';
const count = (_args, db) => db.projects.count();
export const ownCount = query({ returns: t.int, permission: [] }, count);
export const visibleCount = query({ returns: t.int, permission: [], rows: 'visible' }, count);
export const allCount = query({ returns: t.int, permission: [], rows: 'all' }, count);
export const twoCounts = query({ returns: t.int, permission: [] }, async (_args, db) =>
  (await db.projects.count()) + (await db.articles.count()));
export const completeCounts = query({ returns: t.int, permission: [] }, async (_args, db, { claims }) =>
  (await db.projects.count({ tenantId: { eq: claims.tenant } })) + (await db.articles.count({ isPublic: { eq: true } })));
export const tenant = query({ returns: t.json, permission: [] }, (_args, _db, { claims }) => claims.tenant);
const move = (rows) => mutation(
  { args: { id: t.id, to: t.string }, returns: t.row('projects'), writes: ['projects'], permission: [], ...rows },
  ({ id, to }, db) => db.projects.update(id, { tenantId: to }),
  ({ projects }) => projects[0],
);
export const [ownMove, allMove] = [move({}), move({ rows: 'all' })];
export const hire = mutation(
  { args: { login: t.string }, returns: t.boolean, writes: ['employees'], permission: [], rows: 'all' },
  ({ login }, db) => db.employees.add({ login }),
  () => true,
);`;

const cluster = useCluster({ names: ['a1'], adjust: withSettings({ spaces }) });
let gateway: GatewayWithTokens;
let hr: Caller;

beforeAll(async () => {
  await mkdir(join(cluster().directory, 'operations'));
  await writeFile(join(cluster().directory, 'operations/own.js'), operations);
  gateway = await startWithTokens(cluster());
  hr = await gateway.as({ sub: 'hr' }, 'employees:all');
  await waitFor(
    'the spaces are served',
    async () => (await hr.codesOf('{ project(id: 1) { id } employee(id: 1) { id } }')).length === 0,
  );
});
afterAll(() => gateway.stop());

async function idsOf(caller: Caller, list: string): Promise<readonly number[] | undefined> {
  const { data } = await caller.post<{ list: { nodes: { id: string }[] } }>(
    `{ list: ${list} { nodes { id } } }`,
  );
  return data?.list.nodes.map(({ id }) => Number(id));
}

describe('the typical declarations', () => {
  test('tenants that ask in the same moment each get their own, by id, list and count', async () => {
    const query =
      '{ a: project(id: 1) { id } b: project(id: 2) { id } projects(filter: { id: { lt: 4 } }) { totalCount nodes { id } } }';
    const [acme, bolt] = await Promise.all([gateway.as({ tenant: 'acme' }), gateway.as({ tenant: 'bolt' })]);
    const responses = await Promise.all(
      Array.from({ length: 40 }, (_, at) => (at % 2 === 0 ? acme : bolt).post(query)),
    );
    const expected = [
      { a: { id: '1' }, b: null, projects: { totalCount: 2, nodes: [{ id: '1' }, { id: '3' }] } },
      { a: null, b: { id: '2' }, projects: { totalCount: 1, nodes: [{ id: '2' }] } },
    ];
    expect(responses).toEqual(responses.map((_, at) => ({ data: expected[at % 2] })));
  });

  test('a new project has the tenant of its token, and no other', async () => {
    const caller = await gateway.as({ tenant: 'new' });
    expect(await caller.post('mutation { addProject(input: {}) { project { tenantId } } }')).toEqual({
      data: { addProject: { project: { tenantId: 'new' } } },
    });
    expect(await caller.codesOf('mutation { addProject(input: { tenantId: "acme" }) { bookmark } }')).toEqual(
      ['PROJECT_FORBIDDEN'],
    );
  });

  test('an employee sees the own department, and only HR writes', async () => {
    const ann = await gateway.as({ sub: 'ann' });
    expect(await idsOf(ann, 'employees')).toEqual([1, 2]);
    expect(await idsOf(await gateway.as({ sub: 'dan' }), 'employees')).toEqual([4]);
    expect(await idsOf(hr, 'employees')).toEqual([1, 2, 3, 4, 5, 6]);
    const update = 'mutation { updateEmployee(input: { id: 1, departmentId: 1 }) { bookmark } }';
    expect([await ann.codesOf(update), await hr.codesOf(update)]).toEqual([['FORBIDDEN'], []]);
  });

  test('articles are public or own, and only own ones are written', async () => {
    const max = await gateway.as({ sub: 'max' });
    expect(await idsOf(max, 'articles')).toEqual([1, 3]);
    const codes = await max.codesOf(
      `mutation { ${[1, 2, 3].map((id) => `a${id}: updateArticle(input: { id: ${id}, isPublic: false }) { bookmark }`).join(' ')} }`,
    );
    expect(codes).toEqual(['ARTICLE_FORBIDDEN', 'ARTICLE_NOT_FOUND']);
  });
});

test('a claim with more than 500 values exceeds a limit, only where it is tested', async () => {
  const caller = await gateway.as({ sub: 'ann', tenant: Array.from({ length: 501 }, (_, at) => `t${at}`) });
  expect(await caller.codesOf('{ project(id: 1) { id } employee(id: 1) { id } }')).toEqual([
    'LIMIT_EXCEEDED',
  ]);
});

test('no rule applies where no token is needed', async () => {
  const open = await startGateway(cluster());
  onTestFinished(() => open.stop());
  expect(
    await open.ask('{ project(id: 2) { id } articles(filter: { id: { lt: 4 } }) { totalCount } }'),
  ).toEqual({
    project: { id: '2' },
    articles: { totalCount: 3 },
  });
});

test('the warning of a partial count names each space, unless the filter repeats the rule', async () => {
  const bolt = await gateway.as({ tenant: 'bolt' });
  using warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
  expect(await bolt.codesOf('{ twoCounts completeCounts }')).toEqual([]);
  expect(warn.mock.calls).toEqual([
    [expect.stringContaining('twoCounts counts only the projects')],
    [expect.stringContaining('twoCounts counts only the articles')],
  ]);
});

test("own operations have the rules and the claims of their caller, unless they declare rows: 'all'", async () => {
  const bolt = await gateway.as({ tenant: 'bolt' });
  using warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
  const all = await cluster().evaluate('a1', 'return box.space.projects:len()');
  expect(await bolt.post('{ ownCount again: ownCount visibleCount allCount tenant }')).toEqual({
    data: { ownCount: 1, again: 1, visibleCount: 1, allCount: all, tenant: 'bolt' },
  });
  expect(warn.mock.calls).toEqual([[expect.stringContaining('ownCount counts only the projects')]]);
  const codes = await bolt.codesOf(
    'mutation { a: ownMove(id: 1, to: "bolt") { id } b: ownMove(id: 2, to: "acme") { id } }',
  );
  expect(codes).toEqual(['PROJECT_NOT_FOUND', 'PROJECT_FORBIDDEN']);
  expect(await bolt.post('mutation { allMove(id: 1, to: "acme") { tenantId } }')).toEqual({
    data: { allMove: { tenantId: 'acme' } },
  });
  const { errors } = await bolt.post('mutation { hire(login: "cid") }');
  expect(errors?.[0]?.extensions).toMatchObject({ code: 'EMPLOYEE_EXISTS', id: null });
});

const omitRulesAndPresets = (key: string, value: unknown) =>
  ['read', 'write'].includes(key) || (key === 'default' && typeof value === 'object') ? undefined : value;

test('a node with rules refuses a gateway without them', async () => {
  const path = await configWith(cluster(), JSON.parse(JSON.stringify(spaces, omitRulesAndPresets)));
  const older = await startWithTokens(cluster(), { CLUSTER_CONFIG: path });
  onTestFinished(() => older.stop());
  const caller = await older.as({});
  const subscription = caller.subscribe('subscription { projectChanged { id } }');
  const requests = [
    '{ project(id: 1) { id } }',
    '{ projects { nodes { id } } }',
    '{ ownCount }',
    '{ departments(filter: { employees: { login: { eq: "ann" } } }) { nodes { id } } }',
    'mutation { removeProject(input: { id: 1 }) { bookmark } }',
  ];
  const responses = await Promise.all(requests.map((request) => caller.post(request)));
  for (const { errors } of responses) expect(errors?.[0]?.extensions.code).toBe('NODE_OUTDATED');
  expect(await waitFor('the subscription ends', () => subscription.events[0] ?? null)).toBe('NODE_OUTDATED');
  expect(await idsOf(caller, 'departments')).toEqual([1, 2, 3]);
  await subscription.stop();
});

test('a mistake in a rule closes its space, also for relations, and no other', async () => {
  const path = await configWith(cluster(), {
    ...spaces,
    departments: { ...spaces['departments'], read: { titel: { claim: 'team' } } },
  });
  const mistaken = await startWithTokens(cluster(), { CLUSTER_CONFIG: path });
  onTestFinished(() => mistaken.stop());
  const caller = await mistaken.as({ tenant: 'bolt' }, 'employees:all');
  const requests = [
    '{ department(id: 1) { id } }',
    '{ departments { totalCount } }',
    '{ employee(id: 2) { department { id } } }',
    '{ employees(filter: { department: { title: { eq: "Sales" } } }) { nodes { id } } }',
    'mutation { addDepartment(input: { title: "New" }) { bookmark } }',
  ];
  for (const request of requests) expect(await caller.codesOf(request), request).toEqual(['NOT_AVAILABLE']);
  expect(await idsOf(caller, 'projects')).toEqual([2]);
});

const cursorOf = async (caller: Caller, list: string) =>
  (await caller.post<{ list: { changesCursor: string } }>(`{ list: ${list} { changesCursor } }`)).data?.list
    .changesCursor;

/** Resolves to the function that waits for a number of events. */
function follow(caller: Caller, one: string, selection: string, after: string | undefined) {
  const subscription = caller.subscribe(
    `subscription ($after: String) { ${one}Changed(after: $after) { ${selection} } }`,
    { after },
  );
  onTestFinished(() => subscription.stop());
  return (count: number) =>
    waitFor(`${count} events arrive`, () =>
      subscription.events.length >= count ? subscription.events : null,
    );
}

const write = (chunk: string) => cluster().evaluate('a1', chunk);

describe('subscriptions', () => {
  test('a row is added and removed as it becomes visible and hidden, and callers share no event', async () => {
    const [eve, max] = await Promise.all([gateway.as({ sub: 'eve' }), gateway.as({ sub: 'max' })]);
    const after = await cursorOf(eve, 'articles');
    const [ofEve, ofMax] = [eve, max].map((caller) =>
      follow(caller, 'article', 'kind id previous { author }', after),
    );
    await write(`local s = box.space.articles
      s:insert({10, 'eve', false}) s:replace({10, 'eve', true}) s:replace({10, 'eve', false}) s:delete(10) s:insert({11, 'eve', true})`);
    const [added, gone, last] = [
      ['ADDED', '10'],
      ['REMOVED', '10'],
      ['ADDED', '11'],
    ].map(([kind, id]) => ({ kind, id, previous: null }));
    const updated = { kind: 'UPDATED', id: '10', previous: { author: 'eve' } };
    expect(await ofEve?.(5)).toEqual([added, updated, updated, gone, last]);
    expect(await ofMax?.(3)).toEqual([added, gone, last]);
  });

  test('a change of a related row ends the subscriptions that it concerns, also later, and no others', async () => {
    const [ann, eve] = await Promise.all([gateway.as({ sub: 'ann' }), gateway.as({ sub: 'eve' })]);
    const before = await cursorOf(ann, 'employees');
    const ofAnn = follow(ann, 'employee', 'kind id', before);
    const ofEve = follow(eve, 'employee', 'kind id', await cursorOf(eve, 'employees'));
    await write("box.space.employees:insert({10, 'gus', 1}) box.space.departments:replace({1, 'Trade'})");
    expect(await ofAnn(1)).toEqual([{ kind: 'ADDED', id: '10' }]);
    await write("box.space.employees:replace({1, 'ann', 2}) box.space.employees:replace({6, 'fay', 1})");
    expect((await ofAnn(2))[1]).toBe('CURSOR_EXPIRED');
    expect(await ofEve(1)).toEqual([{ kind: 'REMOVED', id: '6' }]);
    expect(await follow(ann, 'employee', 'kind id', before)(1)).toEqual(['CURSOR_EXPIRED']);

    const reloaded = follow(ann, 'employee', 'kind id', await cursorOf(ann, 'employees'));
    await write('box.space.employees:delete(3)');
    expect(await reloaded(1)).toEqual([{ kind: 'REMOVED', id: '3' }]);
  });

  test('no removal is missed if the related row goes in the same transaction', async () => {
    await write(
      "box.space.departments:insert({4, 'Audit'}) box.space.employees:insert({20, 'hal', 4}) box.space.employees:insert({21, 'ida', 4})",
    );
    const hal = await gateway.as({ sub: 'hal' });
    const events = follow(hal, 'employee', 'kind id', await cursorOf(hal, 'employees'));
    await write(
      'box.atomic(function() box.space.employees:delete(21) box.space.employees:delete(20) box.space.departments:delete(4) end)',
    );
    expect(await events(1)).toEqual(['CURSOR_EXPIRED']);
  });
});
