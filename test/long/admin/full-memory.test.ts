/** @module-tag tarantool-2 The start of a node and its reload have their own code there. */
import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { Adjust } from '../../../tools/testkit/private-config.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { startGateway } from '../../support/gateway.js';

/* Whether a replay needs more memory than the writes did is a matter of chance. A lower limit makes it certain. */

const name = 'instance001';
const withMemory =
  (mebibytes: number): Adjust =>
  (config) => {
    config['memtx'] = { memory: mebibytes * 2 ** 20 };
    withSettings({ changes: false })(config);
  };
const cluster = useCluster({ names: [name], adjust: withMemory(80) });
const locateNote = () => join(cluster().dataDirectory(name), 'reserved-memory');
const countRows = () => cluster().evaluate(name, 'return box.space.employees:count()');

test('a node starts with more rows than memtx.memory has room for', async () => {
  await waitForSchema(cluster());
  await cluster().evaluate(
    name,
    `local id = 100
     while pcall(box.space.employees.insert, box.space.employees, {id, 'A', 'Filler', 1, ('x'):rep(50000)}) do id = id + 1 end`,
  );
  const rows = await countRows();
  // The note can still be from the middle of the loop.
  await waitFor('the node has noted all its memory', async () => {
    const reserved = await cluster().evaluate(name, 'return tonumber(box.slab.info().quota_used)');
    const note = await readFile(locateNote(), 'utf8').catch(() => '');
    return Number(note) === reserved;
  });
  await cluster().kill(name);
  await cluster().reconfigure(withMemory(64));
  await cluster().restart(name);
  await cluster().waitForLeader();
  expect(await countRows()).toBe(rows);
});

test('without a note of its memory, the second start succeeds', async () => {
  await cluster().kill(name);
  await rm(locateNote());
  await cluster().restart(name);
  await cluster().process(name).exited;
  await cluster().restart(name);
  expect(await cluster().waitForLeader()).toBe(name);
});

test('such a node only removes rows, until a reload raises its memory', async () => {
  const gateway = await startGateway(cluster());
  onTestFinished(() => gateway.stop());
  const add = () =>
    gateway.ask('mutation { addEmployee(input: { name: "A", position: "B", salary: 1 }) { __typename } }');
  await cluster().evaluate(name, `require('config'):reload()`);
  await expect(add()).rejects.toMatchObject({
    message: expect.stringContaining('Try again later'),
  });
  await gateway.ask('mutation { removeEmployee(input: { id: 100 }) { __typename } }');
  await gateway.ask(
    'mutation @transaction { a: removeEmployee(input: { id: 101 }) { __typename } b: removeEmployee(input: { id: 102 }) { __typename } }',
  );

  await cluster().reconfigure(withMemory(160));
  await cluster().evaluate(name, `require('config'):reload()`);
  await add();
  const items = Array.from({ length: 45 }, (_, index) => `{ id: ${200 + index} }`).join(' ');
  await expect(
    gateway.ask(`mutation { removeEmployees(input: { employees: [${items}] }) { __typename } }`),
  ).rejects.toThrow('remove fewer rows at once');
  expect((await cluster().status(name)).memory?.limit).toBe(160 * 2 ** 20);
});
