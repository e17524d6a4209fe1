import { Agent, request, type IncomingMessage } from 'node:http';
import { json } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { startWithTokens, type Caller, type GatewayWithTokens } from '../../support/callers.js';
import { useCluster, withSettings } from '../../support/cluster.js';

/* The work of a node for rules by row, counted in calls and examined rows. */

const id = { name: 'id', type: 'unsigned' };
const ofTenant = { tenant_id: { claim: 'tenant' } };
const spaces = {
  projects: {
    read: ofTenant,
    indexes: [['tenant_id', 'rank']],
    write: true,
    fields: [id, { name: 'tenant_id', type: 'unsigned', index: true }, { name: 'rank', type: 'unsigned' }],
  },
  tasks: {
    read: { project: ofTenant },
    write: true,
    fields: [id, { name: 'project_id', type: 'unsigned', references: 'projects' }],
  },
};

/** Of a million projects of 1,000 tenants, the first 100,000 have a task. */
const fill = `local first = ...
  -- Tarantool 3 ends a fiber that has not yielded for a second.
  local fiber = require('fiber')
  if fiber.set_slice ~= nil then fiber.set_slice(math.huge) end
  box.atomic(function()
    for id = first, first + 9999 do
      box.space.projects:insert({id, id % 1000, id * 7919 % 10007})
      if id <= 1e5 then box.space.tasks:insert({id, id}) end
    end
  end)`;

const countWork = `
  for _, name in ipairs({'get', 'pages'}) do
    local original = records[name]
    records[name] = function(...)
      local reply = original(...)
      work.calls = work.calls + 1
      for _, answer in ipairs(reply.answers or {}) do work.examined = work.examined + answer.examined end
      return reply
    end
  end
  rawset(_G, 'work', {calls = 0, examined = 0})`;

const cluster = useCluster({ names: ['a1'], adjust: withSettings({ spaces, changes: false }) });
let gateway: GatewayWithTokens;
let caller: Caller;

beforeAll(async () => {
  gateway = await startWithTokens(cluster());
  caller = await gateway.as({ tenant: 777 });
  await waitFor(
    'the spaces are served',
    async () => (await caller.codesOf('{ task(id: 1) { id } }')).length === 0,
  );
  for (let first = 1; first < 1_000_000; first += 10_000) await cluster().evaluate('a1', fill, first);
  await cluster().evaluate('a1', countWork);
});
afterAll(() => gateway.stop());

async function workOf(act: () => Promise<void>): Promise<{ calls: number; examined: number }> {
  await cluster().evaluate('a1', 'work.calls, work.examined = 0, 0');
  await act();
  return Object(await cluster().evaluate('a1', 'return work'));
}

test.each(['ID, direction: ASC', 'ID, direction: DESC', 'RANK, direction: ASC', 'RANK, direction: DESC'])(
  'each page of 20 by %s examines at most 25 rows',
  async (order) => {
    type Page = { nodes: unknown[]; pageInfo: { endCursor: string } };
    let after: string | undefined;
    const turn = async () => {
      const { data } = await caller.post<{ projects: Page }>(
        `query ($after: String) { projects(first: 20, after: $after, orderBy: { field: ${order} }) {
          nodes { tenantId } pageInfo { hasNextPage endCursor } } }`,
        { after },
      );
      expect(data?.projects.nodes).toEqual(Array.from({ length: 20 }, () => ({ tenantId: 777 })));
      after = data?.projects.pageInfo.endCursor;
    };
    for (const { examined } of [await workOf(turn), await workOf(turn)])
      expect(examined).toBeLessThanOrEqual(25);
  },
);

test('a rule with a relation serves lists, counts and writes of large spaces', async () => {
  const query =
    '{ tasks(first: 2) { totalCount nodes { id } } a: task(id: 1777) { id } b: task(id: 1) { id } }';
  expect(await caller.post(query)).toEqual({
    data: { tasks: { totalCount: 100, nodes: [{ id: '777' }, { id: '1777' }] }, a: { id: '1777' }, b: null },
  });
  const add = (project: number) =>
    caller.codesOf(`mutation { addTask(input: { projectId: ${project} }) { bookmark } }`);
  expect([await add(999_777), await add(5)]).toEqual([[], ['TASK_FORBIDDEN']]);
});

test('1,000 tenants that ask at once share calls', async () => {
  const callers = await Promise.all(
    Array.from({ length: 1_000 }, (_, tenant) => gateway.as({ sub: `u${tenant}`, tenant })),
  );
  const agent = new Agent({ keepAlive: true, maxFreeSockets: 1_000 });
  onTestFinished(() => agent.destroy());
  const ask = async ({ url, headers }: Caller, tenantId: number) => {
    const query = `{ project(id: ${1_000 + tenantId}) { tenantId } projects(first: 1) { nodes { tenantId } } }`;
    const response = await new Promise<IncomingMessage>((resolve, reject) =>
      request(url, { method: 'POST', agent, headers }, resolve)
        .on('error', reject)
        .end(JSON.stringify({ query })),
    );
    expect(await json(response)).toEqual({
      data: { project: { tenantId }, projects: { nodes: [{ tenantId }] } },
    });
  };
  const askAll = async () => void (await Promise.all(callers.map(ask)));
  // New connections arrive one by one, so they are opened in advance: in steps that fit into the backlog of the listening socket.
  for (let count = 250; count <= callers.length; count += 250)
    await Promise.all(callers.slice(0, count).map(ask));
  const { calls, examined } = await workOf(askAll);
  // A request has two reads, which examine a row each. On a busy machine, the gateway can repeat them all.
  expect(calls).toBeLessThan(examined / 4);
});
