import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { useCluster } from '../../support/cluster.js';
import { type TestGateway, startGateway } from '../../support/gateway.js';

/* The value LOST is replaced by DONE while rows have it. One gateway keeps the old declaration. The tests build on each other. */

const id = { name: 'id', type: 'unsigned' };
const declare = (last: string) => (config: Record<string, unknown>) => {
  const status = { name: 'status', type: 'string', values: ['OPEN', 'in-progress', last] };
  Object(config['roles_cfg'])['roles.records'].spaces = {
    tasks: {
      fields: [
        id,
        { ...status, index: true, default: 'OPEN' },
        { ...status, name: 'former', is_nullable: true },
        { name: 'parent_id', type: 'unsigned', default: 1, references: 'tasks', inverse: 'sub_tasks' },
      ],
      rows: [[1], [2, 'in-progress', last], [3, last]],
    },
    quotas: {
      key: ['status', 'id'],
      fields: [id, status],
      rows: [
        [1, last],
        [2, 'in-progress'],
      ],
    },
    jobs: { existing: true, is_sync: false, fields: [id, status] },
  };
};
const operations = `
  import { mutation, t } from 'employee-gateway';
  export const begin = mutation(
    { args: { id: t.id, status: t.string }, returns: t.row('tasks'), writes: ['tasks'] },
    ({ id, status }, db) => void db.tasks.update(id, { status }),
    (written) => written.tasks[0],
  );`;
const createJobs = `
  box.schema.space.create('jobs'):create_index('id', {type = 'hash'})
  for id, status in ipairs({'OPEN', 7}) do box.space.jobs:insert({id, status}) end`;

const cluster = useCluster({ names: ['instance001'], adjust: declare('LOST') });
let older: TestGateway;
let gateway: TestGateway;

beforeAll(async () => {
  older = await startGateway(cluster());
  await older.ask('{ tasks { totalCount } }');
  await cluster().evaluate(await cluster().waitForLeader(), createJobs);
  await cluster().reconfigure(declare('DONE'));
  await cluster().killAll('SIGTERM');
  await cluster().restart(...cluster().names);
  const folder = join(dirname(cluster().definition.path), 'operations');
  await mkdir(folder);
  await writeFile(join(folder, 'begin.ts'), operations);
  gateway = await startGateway(cluster());
});
afterAll(() => Promise.all([older?.stop(), gateway?.stop()]));

async function respond({ url }: TestGateway, query: string): Promise<unknown> {
  const headers = { 'content-type': 'application/json' };
  return (await fetch(`${url}/graphql`, { method: 'POST', headers, body: JSON.stringify({ query }) })).json();
}
const invalidAt = (...path: readonly unknown[]) => ({ path, extensions: { code: 'INVALID_STORED_VALUE' } });

const waitForProblems = (count: number) =>
  waitFor(`there are ${count} problems`, async () => {
    const reply = await cluster().call(await cluster().waitForLeader(), 'records.diagnosis', {
      op: 'diagnose',
    });
    const problems: readonly string[] = Object(reply).schema.problems;
    return problems.length === count && problems;
  });

test('rows with a dropped value are reported, with and without an index', async () => {
  expect(await waitForProblems(4)).toEqual(
    [
      'jobs.fields[1]: status of row 2',
      'quotas.fields[1]: status of row LOST:1',
      'tasks.fields[1]: status of row 3',
      'tasks.fields[2]: former of row 2',
    ].map((rows) => `spaces.${rows} is not among its values; list the value, or change the rows`),
  );
});

test('such a value fails only its field, also in a key and in a cursor', async () => {
  expect(await respond(gateway, '{ quotas { nodes { id status } } }')).toMatchObject({
    data: {
      quotas: {
        nodes: [
          { id: 'LOST:1', status: null },
          { id: 'in-progress:2', status: 'in_progress' },
        ],
      },
    },
    errors: [invalidAt('quotas', 'nodes', 0, 'status')],
  });
  const page =
    'query ($after: String) { tasks(first: 1, after: $after, orderBy: { field: STATUS }) { edges { cursor node { id } } } }';
  const [{ cursor, node }] = Object(await gateway.ask(page)).tasks.edges;
  expect(node).toEqual({ id: '3' });
  expect(await gateway.ask(page, { after: cursor })).toMatchObject({
    tasks: { edges: [{ node: { id: '1' } }] },
  });
});

test('filters take the names of GraphQL, also on an inverse list', async () => {
  const query =
    'query ($in: [TaskStatus!]) { task(id: 1) { subTasks(filter: { status: { in: $in } }) { nodes { status } } } }';
  expect(await gateway.ask(query, { in: ['OPEN', 'in_progress'] })).toEqual({
    task: { subTasks: { nodes: [{ status: 'OPEN' }, { status: 'in_progress' }] } },
  });
});

test('the rows can be found and corrected, which ends the problems', async () => {
  const others = '{ tasks(filter: { not: { status: { in: [OPEN, in_progress, DONE] } } }) { nodes { id } } }';
  expect(await gateway.ask(others)).toEqual({ tasks: { nodes: [{ id: '3' }] } });
  await gateway.ask(`mutation {
    a: updateTask(input: { id: 3, status: DONE }) { bookmark }
    b: updateTask(input: { id: 2, former: null, expected: { status: in_progress } }) { bookmark }
    updateJob(input: { id: 2, status: DONE }) { bookmark }
    removeQuota(input: { id: "LOST:1" }) { bookmark }
  }`);
  expect(await waitForProblems(0)).toEqual([]);
});

test('an older gateway reads a newer value as null, and cannot write a dropped one', async () => {
  expect(await respond(older, '{ tasks { nodes { status } } }')).toMatchObject({
    data: { tasks: { nodes: [{ status: 'OPEN' }, { status: 'in_progress' }, { status: null }] } },
    errors: [invalidAt('tasks', 'nodes', 2, 'status')],
  });
  await expect(older.ask('mutation { addTask(input: { status: LOST }) { bookmark } }')).rejects.toMatchObject(
    { codes: ['NODE_OUTDATED'] },
  );
});

test('own operations write the stored texts, and no others', async () => {
  const begin = 'mutation ($status: String!) { begin(id: 3, status: $status) { status } }';
  expect(await gateway.ask(begin, { status: 'in-progress' })).toEqual({ begin: { status: 'in_progress' } });
  await expect(gateway.ask(begin, { status: 'LOST' })).rejects.toThrow(
    'must be one of OPEN, in-progress, DONE',
  );
});

test('a required reference that finds no row is null without an error, as in version 0.3.0', async () => {
  await cluster().evaluate(await cluster().waitForLeader(), "box.space.tasks:update(3, {{'=', 4, 99}})");
  expect(await respond(gateway, '{ tasks(last: 2) { nodes { parent { id } } } }')).toEqual({
    data: { tasks: { nodes: [{ parent: { id: '1' } }, { parent: null }] } },
  });
});
