import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { startWithTokens, type GatewayWithTokens } from '../../support/callers.js';
import { useCluster, withSettings } from '../../support/cluster.js';

/* A caller sees the same of a row on every path. */

const id = { name: 'id', type: 'unsigned' };
const spaces = {
  tips: {
    fields: [
      id,
      { name: 'author', type: 'string', read: false },
      { name: 'level', type: 'string', values: ['LOW', 'HIGH'], default: 'LOW', read: { id: { gt: 2 } } },
      { name: 'note', type: 'string', read: { author: { claim: 'sub' } } },
    ],
    rows: [
      [1, 'ann', 'HIGH', 'own'],
      [2, 'bob', 'HIGH', 'foreign'],
    ],
  },
};
const operations = `
import { field, query, t } from 'employee-gateway';
const returns = t.list(t.row('tips'));
const listOf = (change, rows) => query({ returns, permission: [], rows }, async (_, db) => (await db.tips.find()).map(change));
export const same = listOf((row) => row);
export const cloned = listOf((row) => structuredClone(row));
export const forged = listOf((row) => ({ ...row, author: 'ann' }));
export const unrestricted = listOf((row) => ({ ...row }), 'all');
export const isHigh = field('tips', { returns: t.boolean, permission: [], rows: 'all' }, (tips) => tips.map(({ level }) => level === 'HIGH'));`;

const cluster = useCluster({ names: ['a1'], adjust: withSettings({ spaces }) });
let gateway: GatewayWithTokens;

beforeAll(async () => {
  await mkdir(join(cluster().directory, 'operations'));
  await writeFile(join(cluster().directory, 'operations/own.js'), operations);
  gateway = await startWithTokens(cluster());
  const ann = await gateway.as({ sub: 'ann' });
  const all = '{ tips { totalCount } }';
  await waitFor('the spaces are served', async () => (await ann.codesOf(all)).length === 0);
});
afterAll(() => gateway.stop());

test.each(['same', 'cloned', 'forged', 'unrestricted'])(
  'the rows of the own query %s equal those of the generated list',
  async (name) => {
    const ann = await gateway.as({ sub: 'ann' });
    const rows = [
      { level: null, note: 'own', isHigh: true },
      { level: null, note: null, isHigh: true },
    ];
    const response = await ann.post(
      `{ tips { nodes { level note isHigh } } own: ${name} { level note isHigh } }`,
    );
    expect(response).toEqual({ data: { tips: { nodes: rows }, own: rows } });
  },
);
