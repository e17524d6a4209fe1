import { once } from 'node:events';
import { request } from 'node:http';
import { json } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Adjust } from '../../../../tools/testkit/private-config.js';
import { useCluster, withSettings } from '../../../support/cluster.js';
import { startGateway, type TestGateway } from '../../../support/gateway.js';
import { fields, waitForIndex } from './articles.js';

/* What a search costs on one node. With FULL_SIZE, it prints its times. */

const isFullSize = process.env['FULL_SIZE'] !== undefined;
const sizes = isFullSize ? [1_000, 100_000, 1_000_000] : [1_000];
const draftCount = isFullSize ? 100_000 : 1_000;
const runs = isFullSize ? 51 : 1;
const wordsPerRow = 10;

const search = ['title', 'body'];
const drafts = { fields };
const articles = { fields: [...fields, { name: 'score', type: 'unsigned', index: true }], search };
const adjust: Adjust = (config) => {
  withSettings({ spaces: { articles, drafts } })(config);
  config['memtx'] = { memory: 2 ** 30 };
};
const cluster = useCluster({ names: ['a1'], adjust });
let gateway: TestGateway;

beforeAll(async () => {
  await waitForIndex(cluster(), await cluster().waitForLeader());
  gateway = await startGateway(cluster(), { RATE_LIMIT: '0' });
  // Until V8 has optimized the gateway and its client, they take longer than most searches.
  for (let left = isFullSize ? 5_000 : 0; left > 0; left -= 1) await find('warm up', 'ASC');
}, 120_000);
afterAll(() => gateway?.stop());

const report = (line: string) => isFullSize && process.stdout.write(`${line}\n`);
const numberOf = async (expression: string) => Number(await cluster().evaluate('a1', `return ${expression}`));
const cpuMs = () => numberOf("1000 * require('clock').thread()");
const usedBytes = () => numberOf('collectgarbage() and box.slab.info().arena_used');

/** `often` and `meet` are in every third and fifth row, `new york` is in every hundredth, and `odd` and `even` never meet. */
const insert = `local name, first, rare, step = ...
  for batch = first, first + 999, 100 do
      box.atomic(function()
          require('records.catalog.triggers').skip_transaction()
          for id = batch, batch + 99 do
              local title = {id % 3 == 0 and 'often' or 'x', id % 5 == 0 and 'meet' or 'y', id % 2 == 0 and 'even' or 'odd'}
              if id % 100 == 1 then title[1], title[2] = 'new', 'york' end
              title[4] = id % step == 0 and rare or 'usual'
              local body = ('a%d b%d c%d d%d e%d f%d'):format(id % 97, id % 997, id % 9973, id % 49999, id % 99991, id)
              box.space[name]:insert({id, table.concat(title, ' '), body, id * 7919 % 10007})
          end
      end)
  end`;

/** Adds rows up to a size; 1,000 of them have the word `rare<size>x`. */
async function fill(name: string, size: number): Promise<void> {
  const count = await numberOf(`box.space.${name}:len()`);
  const [startedAt, bytes, added] = [await cpuMs(), await usedBytes(), size - count];
  for (let first = count + 1; first <= size; first += 1_000)
    await cluster().evaluate('a1', insert, name, first, `rare${size}x`, added / 1_000);
  const [microseconds, grown] = [1_000 * ((await cpuMs()) - startedAt), (await usedBytes()) - bytes];
  report(
    `${size} ${name}: ${(microseconds / added).toFixed(1)} µs and ${Math.round(grown / added)} bytes for ${wordsPerRow} words`,
  );
}

/** Resolves to the number of rows of a page, or the code of the error. Unlike `ask`, it keeps its connection, as clients do. */
async function find(text: string, direction: string, field = 'ID'): Promise<unknown> {
  const query = `{ articles(filter: { search: "${text}" }, first: 20, orderBy: { field: ${field}, direction: ${direction} }) { nodes { id title } } }`;
  const sent = request(`${gateway.url}/graphql`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
  });
  const [response] = await once(sent.end(JSON.stringify({ query })), 'response');
  const { data, errors } = Object(await json(response));
  return errors?.[0].extensions.code ?? data.articles.nodes.length;
}

async function measure(text: string, direction = 'ASC', field = 'ID'): Promise<unknown> {
  const [times, cpuBefore] = [new Array<number>(), await cpuMs()];
  let result: unknown;
  while (times.length < runs) {
    const startedAt = performance.now();
    result = await find(text, direction, field);
    times.push(performance.now() - startedAt);
  }
  const [median = 0, cpu] = [
    times.toSorted((a, b) => a - b)[runs >> 1],
    ((await cpuMs()) - cpuBefore) / runs,
  ];
  report(
    `  "${text}" ${field} ${direction}: ${String(result)} in ${median.toFixed(1)} ms; the node's CPU time is ${cpu.toFixed(1)} ms`,
  );
  return result;
}

test.for(sizes)(
  'among %d rows, a page is found if its words often meet or one is rare',
  { timeout: 900_000 },
  async (size) => {
    await fill('articles', size);
    expect(await measure('often mee')).toBe(20);
    expect(await measure('new york')).toBe(Math.min(20, size / 100));
    expect(await measure(`rare${size}x nowhere`)).toBe(0);
    expect(await measure(`rare${size}x usual`)).toBe(0);
    expect(await measure(`even rare${size}x`)).toBe(20);
    expect(await measure(`even rare${size}x`, 'DESC')).toBe(20);
    expect(await measure(`even rare${size}x`, 'DESC', 'SCORE')).toBe(20);
    expect(await measure('odd even')).toBe(0);
    report('  if LuaJIT compiles nothing:');
    await cluster().evaluate('a1', 'jit.off() jit.flush()');
    expect(await measure(`rare${size}x usual`)).toBe(0);
    await cluster().evaluate('a1', 'jit.on()');
  },
);

test('an index that is added later has all words', async () => {
  await fill('drafts', draftCount);
  Object.assign(drafts, { search });
  await cluster().reconfigure();
  const [startedAt, cpuBefore] = [performance.now(), await cpuMs()];
  await cluster().storeDeclaration();
  const index = await waitForIndex(cluster(), 'a1', 'drafts');
  report(
    `built in ${Math.round(performance.now() - startedAt)} ms; CPU time ${Math.round((await cpuMs()) - cpuBefore)} ms`,
  );
  expect(await numberOf(`box.space['${String(index)}']:len()`)).toBe(draftCount * wordsPerRow);
});
