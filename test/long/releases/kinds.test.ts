import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Adjust } from '../../../tools/testkit/private-config.js';
import { repeatUntilAborted } from '../../../tools/testkit/repeat-until-aborted.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { run } from '../../support/adopted.js';
import { callerOf } from '../../support/callers.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { GatewayProcess } from '../../support/processes/gateway-process.js';

/* Each kind of change, one after another, while four clients write. With FULL_SIZE, it prints its times. */

const isFullSize = process.env['FULL_SIZE'] !== undefined;
const rowCount = isFullSize ? 1_000_000 : 3_000;

const fields: Record<string, object | undefined> = {
  id: { type: 'unsigned' },
  title: { type: 'string' },
  pages: { type: 'unsigned', index: true },
  state: { type: 'string' },
  since: { type: 'string' },
  note: { type: 'string' },
};
const space = {};
const adjust: Adjust = (config) => {
  const declared = Object.entries(fields).flatMap(([name, keys]) => (keys ? { name, ...keys } : []));
  withSettings({ spaces: { books: { ...space, fields: declared } } })(config);
  config['memtx'] = { memory: 2 ** 30 };
};

const cluster = useCluster({ adjust });
let gateway: GatewayProcess;

beforeAll(async () => {
  const leader = await cluster().waitForLeader();
  await waitForSchema(cluster());
  const insert = `box.atomic(function(last)
    require('records.catalog.triggers').skip_transaction()
    for id = last - 999, last do box.space.books:replace({id, 'Book ' .. id, id, 'NEW', '2026-01-31 12:00:00Z', 'Note'}) end
  end, ...)`;
  for (let last = 1_000; last <= rowCount; last += 1_000) await cluster().evaluate(leader, insert, last);
  gateway = await GatewayProcess.start(cluster().definition.path, { RATE_LIMIT: '0' });
});
afterAll(() => gateway.end('SIGKILL'));

/** With the changed fields, and a field of the last row afterwards. */
const kinds: readonly (readonly [kind: string, changes: typeof fields, shown: object, ofSpace?: object])[] = [
  ['add a field', { shelf: { type: 'string', default: 'A' } }, { shelf: 'A' }],
  ['rename one', { note: undefined, remark: { type: 'string', renamed_from: 'note' } }, { remark: 'Note' }],
  ['make it optional', { remark: { type: 'string', is_nullable: true } }, { remark: 'Note' }],
  ['make it required', { remark: { type: 'string' } }, { remark: 'Note' }],
  ['change a default', { shelf: { type: 'string', default: 'B' } }, { shelf: 'A' }],
  ['widen an indexed number', { pages: { type: 'decimal', index: true } }, { pages: String(rowCount) }],
  ['text to enum', { state: { type: 'string', values: ['NEW', 'USED'] } }, { state: 'NEW' }],
  ['text to time', { since: { type: 'datetime' } }, { since: '2026-01-31T12:00:00.000Z' }],
  ['remove an index', { pages: { type: 'decimal' } }, { pages: String(rowCount) }],
  ['add an index', { pages: { type: 'decimal', index: true } }, { pages: String(rowCount) }],
  ['erase a field', { remark: undefined }, { shelf: 'A' }, { removed: ['remark'] }],
];

test.for(kinds)('%s', async ([kind, changes, shown, ofSpace]) => {
  const client = callerOf(gateway.url);
  const stopped = new AbortController();
  const failures: string[] = [];
  let [count, slowestMs] = [0, 0];
  const write = async () => {
    const [id, startedAt] = [1 + (((count += 1) * 7_919) % rowCount), performance.now()];
    failures.push(
      ...(await client.codesOf(
        `mutation { updateBook(input: { id: ${id}, title: "T${count}" }) { bookmark } }`,
      )),
    );
    slowestMs = Math.max(slowestMs, performance.now() - startedAt);
  };
  const clients = Array.from({ length: 4 }, () => repeatUntilAborted(stopped.signal, 20, write));
  // The first requests of a gateway are slow without any release.
  if (isFullSize) await waitFor('the gateway is warm', () => count > 200);
  slowestMs = 0;
  Object.assign(fields, changes);
  Object.assign(space, ofSpace);
  await cluster().reconfigure();
  const startedAt = performance.now();
  const { code, output } = await run(['release'], { CLUSTER_CONFIG: cluster().definition.path });
  const seconds = ((performance.now() - startedAt) / 1_000).toFixed(1);
  stopped.abort();
  await Promise.all(clients);
  if (isFullSize)
    process.stdout.write(
      `${output}${kind}: ${seconds} s, slowest of ${count} writes ${Math.round(slowestMs)} ms, ${failures.length} failed\n`,
    );
  expect(code, output).toBe(0);
  expect(failures).toEqual([]);
  expect(await client.post(`{ book(id: ${rowCount}) { ${Object.keys(shown).join()} } }`)).toEqual({
    data: { book: shown },
  });
});
