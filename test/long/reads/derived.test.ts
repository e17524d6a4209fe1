import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { type Caller, type GatewayWithTokens, startWithTokens } from '../../support/callers.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { insertRows } from '../../support/insert-rows.js';

/* Derived fields and walks on enough rows for scans in blocks. The boss of a worker has half of that worker's id. */

const workerCount = 2 ** 14 - 1;
const isCaller = { id: { claim: 'sub' } };
const boss = { is_nullable: true, tree: true, inverse: 'reports' };
const spaces = {
  teams: { fields: fieldsOf('id:unsigned title:string', { title: { collation: 'unicode_ci', max: 1_000 } }) },
  workers: {
    fields: fieldsOf('id:unsigned team_id:unsigned pay:unsigned boss_id:unsigned', {
      team_id: { references: 'teams' },
      pay: { read: { or: [isCaller, { ancestors: isCaller }] } },
      boss_id: { ...boss, references: 'workers' },
    }),
    derived: { title: { from: 'team.title' }, size: { count: 'descendants' } },
  },
  links: {
    fields: fieldsOf('id:unsigned boss_id:unsigned', { boss_id: { ...boss, references: 'links' } }),
    derived: { level: { count: 'ancestors' }, size: { count: 'descendants' } },
  },
};
const cluster = useCluster({ names: ['a1'], adjust: withSettings({ spaces }) });
let gateway: GatewayWithTokens;
let head: Caller;

beforeAll(async () => {
  await waitForSchema(cluster());
  const insert = (space: string, last: number, row: string) =>
    insertRows(cluster(), { space, first: 1, last, row });
  await insert('teams', 3, `{id, ({'b', 'C', 'Ä'})[id]:rep(450)}`);
  await insert(
    'workers',
    workerCount,
    '{id, 1 + math.floor(id / 6000), 1, id > 1 and math.floor(id / 2) or box.NULL}',
  );
  await insert('links', 1_002, '{id, id > 1 and id - 1 or box.NULL}');
  gateway = await startWithTokens(cluster(), { REQUEST_TIMEOUT_MS: '60000' });
  head = await gateway.as({ sub: '1' }, 'history:view');
});
afterAll(() => gateway.stop());

test('long strings with a collation are sorted and filtered', async () => {
  const { data } = await head.post(`{
    workers(first: 1, filter: { title: { ne: "${'B'.repeat(450)}" } }, orderBy: { field: TITLE }) { totalCount nodes { id } }
  }`);
  expect(data).toEqual({ workers: { totalCount: workerCount - 5_999, nodes: [{ id: '12000' }] } });
});

test.each([0, 1, 4, 10])('a worker on level %d sees exactly the subtree', async (level) => {
  const id = 2 ** level;
  const size = 2 ** (14 - level) - 1;
  const caller = await gateway.as({ sub: String(id) });
  const { data } = await caller.post(`{
    worker(id: ${id}) { size descendants { totalCount } }
    workers { groups { count sum { pay } } byPay: groups(by: [PAY], orderBy: { by: PAY, direction: DESC }, first: 1) { count } }
  }`);
  expect(data).toEqual({
    worker: { size: size - 1, descendants: { totalCount: size - 1 } },
    workers: { groups: [{ count: workerCount, sum: { pay: String(size) } }], byPay: [{ count: size }] },
  });
});

test("a lead's sum and pages by pay examine few rows", async () => {
  const countExamined = `local answers = require('records.read.answers')
    local build = answers.build
    rawset(_G, 'examined', 0)
    answers.build = function(...) local answer = build(...) examined = examined + answer.examined return answer end`;
  await cluster().evaluate('a1', countExamined);
  const lead = await gateway.as({ sub: '1500' });
  const query = `{
    up: workers(orderBy: { field: PAY }) { nodes { pay } groups { sum { pay } } }
    down: workers(orderBy: { field: PAY, direction: DESC }) { nodes { pay } }
  }`;
  expect(await lead.codesOf(query)).toEqual([]);
  expect(await cluster().evaluate('a1', 'return examined')).toBeLessThan(workerCount / 8);
});

test('a walk of 1,000 levels is complete, and a deeper walk fails', async () => {
  const { data } = await head.post(
    '{ a: link(id: 1001) { level ancestors { totalCount } } b: link(id: 2) { size } }',
  );
  expect(data).toEqual({ a: { level: 1_000, ancestors: { totalCount: 1_000 } }, b: { size: 1_000 } });
  for (const selection of [
    'link(id: 1002) { level }',
    'link(id: 1002) { ancestors { totalCount } }',
    'link(id: 1) { size }',
  ]) {
    const { errors } = await head.post(`{ ${selection} }`);
    expect(errors, selection).toMatchObject([{ extensions: { code: 'LIMIT_EXCEEDED', limit: 'treeDepth' } }]);
  }
});

test('a stored cycle ends each walk', async () => {
  await cluster().evaluate('a1', 'box.space.links:insert({2001, 2002}) box.space.links:insert({2002, 2001})');
  expect(await head.codesOf('{ link(id: 2001) { level } }')).toEqual(['LIMIT_EXCEEDED']);
  expect(
    await head.codesOf('{ link(id: 2001) { ancestors { totalCount } descendants { totalCount } } }'),
  ).toEqual([]);
});

test('past versions have null, and the filter of a subscription is refused', async () => {
  const after = await waitFor('the changes are recorded', async () => {
    const { data } = await head.post<{ links: { changesCursor: string } }>('{ links { changesCursor } }');
    return data?.links.changesCursor;
  });
  const changes = head.subscribe(
    `subscription { linkChanged(after: "${after}") { link { level } previous { level } } }`,
  );
  onTestFinished(() => changes.stop());
  const filtered = head.subscribe('subscription { linkChanged(filter: { level: { eq: 1 } }) { id } }');
  onTestFinished(() => filtered.stop());
  await head.post('mutation { updateLink(input: { id: 1002, bossId: 1 }) { bookmark } }');

  await waitFor('both events', () => changes.events.length > 0 && filtered.events.length > 0);
  expect(changes.events).toEqual([{ link: { level: 1 }, previous: { level: null } }]);
  expect(filtered.events).toEqual(['BAD_USER_INPUT']);
  const { data } = await head.post(
    '{ linkHistory(id: 1002, first: 1) { nodes { before { level } after { level } } } }',
  );
  expect(data).toEqual({ linkHistory: { nodes: [{ before: { level: null }, after: { level: null } }] } });
});
