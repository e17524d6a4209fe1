import { isDeepStrictEqual } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { route } from '../../../src/extensions/api.js';
import { warnOfDoubledFields } from '../../../src/extensions/database/plain-rows.js';
import { parseRoute } from '../../../src/extensions/routes/route.js';
import { FakeRecords } from '../../support/fakes/fake-records.js';
import { declare } from '../../support/spaces.js';
import { startGateway, type GatewayUnderTest } from '../http/gateway-under-test.js';

/* Custom code that is older than the declaration. */

const id = { name: 'id', type: 'unsigned' };
const spaces = declare({
  workers: {
    removed: ['fax_number', 'tags', 'then'],
    fields: [id, { name: 'pay', type: 'unsigned', renamed_from: 'wage' }],
  },
  tags: { fields: [id, { name: 'worker_id', type: 'unsigned', references: 'workers' }] },
});

const declared = route(
  { method: 'POST', readOwnWrites: false, path: '/:source/:name', writes: Object(['workers']) },
  async (_request, db, _caller, { source, name }) => {
    const { workers } = Object(db);
    const row = await workers.get(1);
    const [group] = await workers.groups({ sum: ['pay'] });
    if (source === 'copy')
      return Response.json([row, group.sum].map((plain) => isDeepStrictEqual(plain, { ...plain })));
    if (source === 'presence') {
      const isEqual = isDeepStrictEqual(row, await workers.get(1));
      return Response.json({ isIn: name in row, isOwn: Object.hasOwn(row, name), isEqual });
    }
    workers.update(1, row);
    if (source === 'assigned') row[name] = 1;
    const value = source === 'group' ? group.sum[name] : row[name];
    return Response.json({ value, row: structuredClone(row) });
  },
);

let gateway: GatewayUnderTest;
beforeAll(async () => {
  // The fake nodes have no transactions.
  const project = { spaces, isolation: 'none' } as const;
  const parsed = parseRoute({ ...declared, name: 'read', place: 'routes.ts:1' }, project);
  if (Array.isArray(parsed)) throw new Error(parsed.join());
  gateway = await startGateway({
    spaces,
    routes: [parsed],
    rows: new FakeRecords(spaces, { workers: [[1, 5]] }),
  });
});
afterAll(() => gateway.stop());

const read = (path: string) => fetch(`${gateway.url}/routes/${path}`, { method: 'POST' });

test.each([
  ['row', 'faxNumber'],
  ['group', 'faxNumber'],
])('a %s has undefined in its lost field %s', async (source, name) => {
  expect(await (await read(`${source}/${name}`)).json()).toEqual({ row: { id: 1, pay: 5, wage: 5 } });
});

test('a row and a group of a space with a lost field equal their copies', async () => {
  expect(await (await read('copy/faxNumber')).json()).toEqual([true, true]);
});

test('a row with lost fields can be awaited, copied, written and extended', async () => {
  const row = { id: 1, pay: 5, wage: 5 };
  expect(await (await read('row/wage')).json()).toEqual({ value: 5, row });
  expect(await (await read('row/color')).json()).toEqual({ row });
  expect(await (await read('assigned/salary')).json()).toEqual({ value: 1, row: { ...row, salary: 1 } });
});

test('a lost field is not in its row', async () => {
  expect(await (await read('presence/salary')).json()).toEqual({ isIn: false, isOwn: false, isEqual: true });
});

test('a field that rows have under two names gets a warning', () => {
  expect(warnOfDoubledFields(spaces)).toEqual([
    expect.stringContaining('const { pay, wage, ...rest } = row'),
  ]);
});
