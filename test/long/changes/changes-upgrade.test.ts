import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { bundledApplicationDir } from '../../../src/node-setup/node-command.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { withConfigOf } from '../../compatibility/releases.js';
import { employees, follow } from '../../support/changes.js';
import { TestCluster } from '../../support/cluster.js';
import { type TestGateway, startGateway } from '../../support/gateway.js';
import { needs } from '../../support/needs.js';
import { extractOlderApplication } from '../../support/older-versions.js';
import { waitForReplication } from '../../support/replication.js';
import { findTestTarantool } from '../../support/tarantool.js';

/* Nodes of version 0.3.0 record no changes. The tests build on each other, and need that version in the Git history. */

const [first, second, third] = ['instance001', 'instance002', 'instance003'];
let cluster: TestCluster;
let gateway: TestGateway;
let salary = 0;

const write = () =>
  gateway.ask(`mutation { updateEmployee(input: {id: 1, salary: ${(salary += 1)}}) { employee { id } } }`);

async function upgrade(name: string): Promise<void> {
  await cluster.kill(name, 'SIGTERM');
  await cluster.restart(name);
  await waitForReplication(cluster);
}

/** A leader refuses a transfer while it prepares the schema. */
async function writeOn(to: string): Promise<void> {
  await waitFor(`${to} leads`, async () => {
    if ((await cluster.leader()) === to) return true;
    await gateway.ask('mutation ($to: String!) { transferLeadership(to: $to) { term } }', { to });
    return false;
  });
  await write();
}

describe('a rolling upgrade from version 0.3.0, with its config.yaml', needs('the Git history'), () => {
  beforeAll(async () => {
    cluster = await TestCluster.prepare({
      adjust: withConfigOf('0.3.0', (await findTestTarantool()).engine),
    });
    cluster.setApplication(extractOlderApplication('0.3.0', cluster.directory));
    await cluster.restart(...cluster.names);
    await waitForReplication(cluster);
    cluster.setApplication(bundledApplicationDir);
    gateway = await startGateway(cluster);
  });
  afterAll(async () => {
    await gateway?.stop();
    await cluster?.stop();
  });

  test('an older leader has no cursor', async () => {
    await writeOn(third);
    expect(await gateway.ask('{ employees { changesCursor } }')).toEqual({
      employees: { changesCursor: null },
    });
  });

  test('an older leader in between ends subscriptions, and their cursors expire', async () => {
    await upgrade(first);
    await writeOn(first);
    const live = await follow([gateway], employees);
    await write();
    expect(await live.expectComplete()).toHaveLength(1);
    await writeOn(second);
    await live.expectFailure('NODE_OUTDATED');
    await writeOn(first);
    await (await follow([gateway], employees, live.list)).expectFailure('CURSOR_EXPIRED');
  });

  test('a subscription goes on while the other nodes are upgraded, and when they lead', async () => {
    const live = await follow([gateway], employees);
    for (const name of [second, third]) await upgrade(name);
    for (const name of [second, third, first, second]) await writeOn(name);
    expect(await live.expectComplete()).toHaveLength(4);
  });
});
