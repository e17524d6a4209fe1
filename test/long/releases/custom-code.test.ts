import { copyFile, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { writeOperations } from '../../../tools/testkit/private-config.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { run } from '../../support/adopted.js';
import { useCluster } from '../../support/cluster.js';
import { startGateway, type TestGateway } from '../../support/gateway.js';

/* Two gateways and the commands each have a folder, as on three hosts. Each test continues the one before. */

const cluster = useCluster({ names: ['a1'] });
const hosts = ['first', 'second', 'operator'] as const;
type Host = (typeof hosts)[number] | 'node';
const gateways: TestGateway[] = [];

const getPath = (host: Host, file = 'config.yaml') => join(cluster().directory, host, file);
const command = (name: string, host: Host = 'operator') => run([name], { CLUSTER_CONFIG: getPath(host) });
const askRates = () => Promise.all(gateways.map((gateway) => gateway.ask('{ rate }')));

/** The operation imports its value from a file outside of operations/. */
const operation = `import { query, t } from 'employee-gateway';
import { value } from '../rate.js';
export const rate = query({ returns: t.int, permission: [] }, () => value);`;
const putRate = (host: Host, value: number | string) =>
  writeFile(getPath(host, 'rate.js'), `export const value = ${value};`);

beforeAll(async () => {
  await waitForSchema(cluster());
  for (const host of [...hosts, 'node'] as const) {
    await mkdir(getPath(host, ''));
    await copyFile(cluster().definition.path, getPath(host));
  }
  for (const host of hosts) {
    await writeOperations(getPath(host), operation);
    await putRate(host, 1);
  }
  for (const host of ['first', 'second'] as const)
    gateways.push(await startGateway(cluster(), { CLUSTER_CONFIG: getPath(host) }));
});
afterAll(() => Promise.all(gateways.map((gateway) => gateway.stop())));

test('a release is not complete if one gateway loads other code, and check warns of that', async () => {
  await putRate('second', 2);
  const inPart = { code: 1, output: expect.stringMatching(/gateways run \w+ on 127\.0\.0\.1.*in part/s) };
  expect(await command('release')).toEqual(inPart);
  expect(await askRates()).toEqual([{ rate: 1 }, { rate: 2 }]);
  expect((await command('check')).output).toMatch(/warning +release +the gateways run different custom code/);
  expect(await command('release', 'node')).toEqual(inPart);
});

test('a release is not complete if a gateway cannot load its code', async () => {
  await putRate('operator', 2);
  await putRate('first', 'missing');
  expect(await command('release')).toEqual({ code: 1, output: expect.stringContaining('in part') });
});

test('all gateways run the new code when a release is complete', async () => {
  for (const host of hosts) await putRate(host, 3);
  expect(await command('release')).toMatchObject({ code: 0 });
  expect(await askRates()).toEqual([{ rate: 3 }, { rate: 3 }]);
  expect((await command('check')).output).not.toContain('custom code:');
  expect(await command('release', 'node')).toMatchObject({ code: 0 });
});
