import { afterAll, beforeAll, expect, test } from 'vitest';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { callerOf } from '../../support/callers.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { GatewayProcess } from '../../support/processes/gateway-process.js';

const fields = [
  { name: 'id', type: 'unsigned' },
  { name: 'text', type: 'text', max: 500_000, is_nullable: true },
];
const cluster = useCluster({
  adjust: (config) => {
    withSettings({ spaces: { notes: { fields } } })(config);
    config['memtx'] = { ...Object(config['memtx']), memory: 2 ** 31 };
  },
});

const gateways: GatewayProcess[] = [];
beforeAll(async () => {
  await waitForSchema(cluster());
  // On a busy machine, the last large write must not expire.
  const start = () => GatewayProcess.start(cluster().definition.path, { REQUEST_TIMEOUT_MS: '60000' });
  gateways.push(await start(), await start());
});
afterAll(() => Promise.all(gateways.map((gateway) => gateway.end('SIGKILL'))));

let lastId = 0;

async function addNotes(gateway: number, texts: readonly string[]): Promise<void> {
  const notes = texts.map((text) => ({ id: ++lastId, text }));
  const { errors } = await callerOf(gateways[gateway]?.url ?? '').post(
    'mutation ($input: AddNotesInput!) { addNotes(input: $input) { bookmark } }',
    { input: { notes } },
  );
  expect(errors).toBeUndefined();
}

test.for([
  { route: 'the same gateway', gateway: 0 },
  { route: 'another gateway', gateway: 1 },
])('a small write through $route waits for only a few of 80 writes of 2 MB', async ({ gateway }) => {
  await addNotes(gateway, ['The gateway has found the leader']);
  const texts = Array.from({ length: 4 }, () => 'Some words. '.repeat(40_000));
  let committedCount = 0;
  let passedCount = Infinity;

  async function addLargeNotes(): Promise<void> {
    await addNotes(0, texts);
    committedCount += 1;
    // By now, the other large writes have reached their queue.
    if (committedCount !== 20) return;
    await addNotes(gateway, ['Small']);
    passedCount = committedCount - 20;
  }
  await Promise.all(Array.from({ length: 80 }, addLargeNotes));

  expect(passedCount).toBeLessThan(10);
});
