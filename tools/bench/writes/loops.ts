import { alignColumns } from '../../../src/base/terminal.js';
import { GraphQLClient } from '../../testkit/graphql-client.js';
import { writeOperations } from '../../testkit/private-config.js';
import { LoadError, startGateway, type TargetOptions } from '../harness/bench-targets.js';
import type { Output } from '../harness/compare.js';
import { median } from '../harness/results.js';

/* How the time of one mutation grows with the number of rows that it awaits, one after the other. */

const loopOperations = `
import { mutation, t } from 'employee-gateway';
const loop = (visit) =>
  mutation({ args: { rows: t.int }, returns: t.int, writes: ['accounts', 'orders'], isolation: 'serializable' }, async ({ rows }, db) => {
    for (let id = 1; id <= rows; id += 1) await visit(id, db);
    return rows;
  });
export const updateInLoop = loop(async (id, db) => db.accounts.update(id, { balance: (await db.accounts.get(id)).balance + 1 }));
export const addInLoop = loop((_id, db) => db.orders.add({ title: 'Order' }));`;

const warmUpRounds = 3;
const rounds = 15;

/** Resolves to the report. The cluster must have the rows that `measureWrites` adds. */
export async function measureLoops(options: TargetOptions, { signal }: Output): Promise<string> {
  await writeOperations(options.cluster.configPath, loopOperations);
  const gateway = await startGateway(options);
  const client = new GraphQLClient(gateway.url);
  async function measureMs(name: string, rows: number): Promise<number> {
    signal.throwIfAborted();
    const startedAt = performance.now();
    const result = await client.ask({ query: `mutation { ${name}(rows: ${rows}) }` });
    if (result.kind !== 'data') throw new LoadError(`${name} has failed: ${JSON.stringify(result)}`);
    return performance.now() - startedAt;
  }

  const table = [['one mutation', '100 rows, ms', '1,000 rows, ms', 'ratio']];
  for (const name of ['updateInLoop', 'addInLoop']) {
    for (let round = 0; round < warmUpRounds; round += 1) await measureMs(name, 1_000);
    const shortMs: number[] = [];
    const longMs: number[] = [];
    for (let round = 0; round < rounds; round += 1) {
      shortMs.push(await measureMs(name, 100));
      longMs.push(await measureMs(name, 1_000));
    }
    const figures = [median(shortMs), median(longMs), median(longMs) / median(shortMs)];
    table.push([name, ...figures.map((figure) => figure.toFixed(1))]);
  }
  return ['', ...alignColumns(table)].join('\n');
}
