import { alignColumns } from '../../../src/base/terminal.js';
import { GraphQLClient } from '../../testkit/graphql-client.js';
import { writeOperations } from '../../testkit/private-config.js';
import { LoadError, startGateway, type TargetOptions } from '../harness/bench-targets.js';
import type { Output, ScalablePlan } from '../harness/compare.js';
import { median } from '../harness/results.js';

/* How the time of one mutation grows with the number of rows that it awaits, one after the other. */

const key = { name: 'id', type: 'unsigned' };
const uniqueName = { name: 'name', type: 'string', unique: true };

export const loopSpaces = {
  cards: {
    indexes: [['board', 'position']],
    fields: [key, { name: 'board', type: 'integer' }, { name: 'position', type: 'integer' }],
  },
  tags: { fields: [key, uniqueName] },
  companies: { fields: [key, { ...uniqueName, collation: 'unicode_ci' }] },
};

/** The body of each loop. `round` counts from 1, and `run` differs in each mutation. The first loop is the baseline. */
const loops = {
  getAndUpdate: 'db.accounts.update(round, { balance: (await db.accounts.get(round)).balance + 1 })',
  add: `db.orders.add({ title: 'Order' })`,
  findAndAdd: 'db.cards.add({ board: 1, position: (await findCard(db, { descending: true })).position + 1 })',
  findAndRemove: 'db.cards.remove((await findCard(db, {})).id)',
  upsertRepeating: `db.tags.upsert({ name: run + ' tag ' + (round % 50) }, { by: 'name' })`,
  upsertCollated: `db.companies.upsert({ name: run + ' Société ' + round }, { by: 'name' })`,
};

const loopOperations = `
import { mutation, t } from 'employee-gateway';
const writes = ['accounts', 'orders', 'cards', 'tags', 'companies'];
const findCard = async (db, options) => (await db.cards.find({ filter: { board: { eq: 1 } }, orderBy: 'position', first: 1, ...options }))[0];
let runCount = 0;
const loop = (visit) =>
  mutation({ args: { rows: t.int }, returns: t.int, writes, isolation: 'serializable' }, async ({ rows }, db) => {
    runCount += 1;
    for (let round = 1; round <= rows; round += 1) await visit(db, round, runCount);
    return rows;
  });
${Object.entries(loops)
  .map(([name, body]) => `export const ${name} = loop(async (db, round, run) => ${body});`)
  .join('\n')}`;

/** There are enough cards for all removals, even if no addition succeeds. */
const sizes = {
  full: { warmUpRounds: 2, rounds: 7, cardCount: 20_000 },
  quick: { warmUpRounds: 0, rounds: 1, cardCount: 2_000 },
};

const formatFigure = (figure: number): string => (Number.isFinite(figure) ? figure.toFixed(1) : 'timeout');

/** Resolves to the report. The cluster must have the rows that `measureWrites` adds. */
export async function measureLoops(
  options: TargetOptions,
  plan: ScalablePlan,
  { signal }: Output,
): Promise<string> {
  const { warmUpRounds, rounds, cardCount } = plan.isQuick ? sizes.quick : sizes.full;
  await options.cluster.addRows('cards', cardCount, '{id, 1, id}');
  await writeOperations(options.cluster.configPath, loopOperations);
  const gateway = await startGateway(options);
  const client = new GraphQLClient(gateway.url);
  /** Resolves to Infinity at the deadline, which loops with `find` can reach on Tarantool 2.6. */
  async function measureMs(name: string, rows: number): Promise<number> {
    signal.throwIfAborted();
    const startedAt = performance.now();
    const result = await client.ask({ query: `mutation { ${name}(rows: ${rows}) }` });
    if (JSON.stringify(result).includes('DEADLINE_EXCEEDED')) return Infinity;
    if (result.kind !== 'data') throw new LoadError(`${name} has failed: ${JSON.stringify(result)}`);
    return performance.now() - startedAt;
  }

  const samples = Object.keys(loops).map((name) => ({
    name,
    shortMs: new Array<number>(),
    longMs: new Array<number>(),
  }));
  for (let round = 0; round < warmUpRounds + rounds; round += 1) {
    for (const { name, shortMs, longMs } of samples) {
      shortMs.push(await measureMs(name, 100));
      longMs.push(longMs.includes(Infinity) ? Infinity : await measureMs(name, 1_000));
    }
  }

  const summarize = (timesMs: readonly number[]): number => median(timesMs.slice(warmUpRounds));
  const table = [['one mutation', '100 rounds, ms', '1,000 rounds, ms', 'times getAndUpdate']];
  const baselineMs = summarize(samples[0]?.longMs ?? []);
  for (const { name, shortMs, longMs } of samples) {
    const figures = [summarize(shortMs), summarize(longMs), summarize(longMs) / baselineMs];
    table.push([name, ...figures.map(formatFigure)]);
  }
  return ['', ...alignColumns(table)].join('\n');
}
