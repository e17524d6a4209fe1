import { afterAll, beforeAll, expect, test } from 'vitest';
import { findFreePorts } from '../../../tools/testkit/free-ports.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { ask } from '../../support/adopted.js';
import { useBrowser } from '../../support/browser/browser.js';
import { startWithTokens } from '../../support/callers.js';
import { GatewayProcess } from '../../support/processes/gateway-process.js';
import { useShardedCluster } from '../../support/sharded-cluster.js';

/* docs/slow-requests.md, on two shards. */

const id = { name: 'id', type: 'unsigned' };
const fields = [
  id,
  { name: 'code', type: 'string' },
  { name: 'shop', type: 'unsigned', index: true },
  { name: 'total', type: 'unsigned', index: true },
];
const spaces = {
  orders: {
    sharding_key: ['id'],
    fields: [...fields, { name: 'offer_id', type: 'unsigned', references: 'offers', is_nullable: true }],
  },
  offers: { fields },
  quotes: { fields, indexes: [['shop', 'total']] },
  notes: { fields, read: { code: { claim: 'sub' } }, write: { code: { claim: 'sub' } } },
};
const cluster = useShardedCluster({ spaces });
const open = useBrowser();
let gateway: GatewayProcess;
let metricsAddress: string;

/** Few enough for the time that Tarantool allows a fiber without a yield. */
const rowsPerCall = 500;
const fill = `
  local first, last = ...
  local leadership = require('replicaset.leadership')
  for _, name in ipairs({'offers', 'quotes', 'notes'}) do
      box.begin()
      for id = first, box.space[name] and last or 0 do box.space[name]:insert({id, 'c', id > 6000 and 2 or 1, id}) end
      leadership.commit()
  end`;

beforeAll(async () => {
  const { nodes } = cluster();
  metricsAddress = `127.0.0.1:${(await findFreePorts(1))[0]}`;
  gateway = await GatewayProcess.start(nodes.definition.path, { METRICS_ADDRESS: metricsAddress });
  for (const name of nodes.names) {
    for (let first = 1; first <= 13_000; first += rowsPerCall)
      await nodes.evaluate(name, fill, first, first + rowsPerCall - 1);
  }
  const body = `id,code,shop,total,offerId\n${Array.from({ length: 200 }, (_, at) => `${at + 1},c,1,1,${at + 1}`).join('\n')}`;
  await (
    await fetch(`${gateway.url}/import/orders.csv`, {
      method: 'POST',
      headers: { 'content-type': 'text/csv' },
      body,
    })
  ).text();
});
afterAll(() => gateway?.end('SIGKILL'));

async function costOf(name: string, { url = gateway.url, headers = {} } = {}) {
  const { operations } = Object(await (await fetch(new URL('/operations.json', url), { headers })).json());
  return operations.find(({ signature }: { signature: string }) => signature.includes(` ${name} `));
}

/** On a busy machine, a node can defer a read that it has begun. The rows of that first attempt count too. */
const scanOf = (rowCount: number): unknown =>
  expect.toSatisfy((examined: number) => examined >= rowCount && examined < 2 * rowCount);

const byCode = 'filter: { code: { eq: "secret" } }';
const byShop = 'filter: { shop: { eq: 2 } }, orderBy: { field: TOTAL }, first: 1';
const codeIndex = { fields: ['code'], declare: 'index: true for code' };

test('a scan of many calls has one line without values, and the metric has the rows of all shards', async () => {
  await ask(gateway, `query Find { offers(${byCode}) { nodes { id } } orders(${byCode}) { totalCount } }`);
  const [line] = await gateway.waitForOutput(/.*"space":"offers".*Expensive read.*/);
  expect(JSON.parse(line)).toMatchObject({
    operation: 'Find',
    filter: ['code eq'],
    rowsExamined: scanOf(13_000),
    plan: expect.stringContaining('offers'),
    missingIndex: codeIndex,
  });
  expect(gateway.output).not.toContain('secret');
  const metrics = await (await fetch(`http://${metricsAddress}/metrics`)).text();
  expect(metrics).toContain(`rows_examined_total{space="offers"} ${JSON.parse(line).rowsExamined}\n`);
  expect(metrics).toContain('rows_examined_total{space="orders"} 200\n');
});

test.each([
  [
    'RangeOfShop',
    'offers(filter: { shop: { eq: 2 }, code: { gt: "secret" } }) { totalCount }',
    { missingIndex: { declare: 'indexes: [[shop, code]]' } },
  ],
  ['Range', 'offers(filter: { code: { gt: "secret" } }) { totalCount }', { missingIndex: codeIndex }],
  [
    'Linearizable',
    `offers(${byCode}, read: { consistency: LINEARIZABLE }) { nodes { id } }`,
    { missingIndex: codeIndex },
  ],
  [
    'Contains',
    'offers(filter: { code: { contains: "secret" } }) { totalCount }',
    { rowsExamined: scanOf(13_000), missingIndex: null },
  ],
  [
    'Sum',
    'offers { groups { sum { total } } }',
    { read: 'groups', rowsExamined: scanOf(13_000), missingIndex: null },
  ],
  [
    'Ordered',
    `offers(${byShop}) { nodes { id } }`,
    { order: ['total'], missingIndex: { declare: 'indexes: [[shop, total]]' } },
  ],
  [
    'WithThatIndex',
    `quotes(${byShop}) { pageInfo { hasNextPage } }`,
    { rowsExamined: 2, missingIndex: null },
  ],
  [
    'Joined',
    'orders(filter: { offer: { code: { eq: "secret" } } }) { totalCount }',
    { space: 'orders', filter: ['offers.code eq'] },
  ],
])('the list describes the read of the query %s', async (name, selection, largestRead) => {
  await ask(gateway, `query ${name} { ${selection} }`);
  expect(await costOf(name)).toMatchObject({ count: 1, largestRead });
});

test('the list needs cluster:manage, and has an open live query with the field of its rule, but not its user', async () => {
  const guarded = await startWithTokens(cluster().nodes);
  try {
    const [user, admin] = [
      await guarded.as({ sub: 'secret' }, 'cluster:read'),
      await guarded.as({ sub: 'ops' }, 'cluster:manage'),
    ];
    const url = new URL('/operations.json', user.url);
    expect([(await fetch(url)).status, (await fetch(url, { headers: user.headers })).status]).toEqual([
      401, 403,
    ]);
    const live = user.subscribe('subscription Mine { live { notes { totalCount } } }');
    await waitFor('the first result', () => live.events.length > 0);
    const cost = await costOf('Mine', admin);
    expect(cost).toMatchObject({ count: 0, largestRead: { filter: ['code eq'], missingIndex: codeIndex } });
    expect(cost).toMatchObject({ live: { runs: 1, needlessRuns: 0 } });
    expect(JSON.stringify(cost)).not.toContain('secret');
    await live.stop();
  } finally {
    await guarded.stop();
  }
});

test('the console shows an operation with its missing index', async () => {
  const { page } = await open(`${gateway.url}/#view=cluster`, { height: 1600 });
  const panel = page.getByRole('region', { name: 'Most expensive operations' });
  await panel.getByRole('table').waitFor();
  await ask(gateway, `query Later { secret: offers(${byCode}) { totalCount } }`);
  await panel.getByRole('button', { name: 'Refresh' }).click();
  expect(await panel.getByRole('row', { name: 'query Later' }).innerText()).toContain(
    'Missing index in offers: index: true for code',
  );
  expect(await panel.innerText()).toContain('Plan: ');
  expect(await panel.innerText()).not.toContain('secret');

  await page.setViewportSize({ width: 390, height: 800 });
  const table = await panel.getByRole('table').boundingBox();
  expect(table?.width, 'no column is clipped on a phone').toBeLessThan(390);
});
