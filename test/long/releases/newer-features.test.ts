import { expect, onTestFinished, test } from 'vitest';
import { bundledApplicationDir } from '../../../src/node-setup/node-command.js';
import { writeOperations } from '../../../tools/testkit/private-config.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { run } from '../../support/adopted.js';
import { callerOf } from '../../support/callers.js';
import { TestCluster, withSettings } from '../../support/cluster.js';
import { startGateway } from '../../support/gateway.js';
import { needs } from '../../support/needs.js';
import { extractOlderApplication } from '../../support/older-versions.js';

const operations = `
import { mutation, route, t, task } from 'employee-gateway';
const writes = ['employees'];
const row = { name: 'Ann', position: 'Tester', salary: 1 };
export const hire = mutation({ returns: t.id, writes }, (_, db) => db.employees.add(row));
export const hireUnseen = mutation({ returns: t.boolean, writes }, (_, db) => {
  db.employees.add(row);
  return true;
});
export const hireAsBefore = mutation({ returns: t.boolean, writes }, (_, db) => void db.employees.add(row), () => true);
export const tidy = task({ readOwnWrites: false }, () => {});
export const hook = route({ method: 'POST', path: '/hook', writes, readOwnWrites: true }, () => new Response());`;

/** Polls as a gateway of version 0.6.0 does. */
const pollAsOlderGateway = `
  local fiber = require('fiber')
  rawset(_G, 'poller', fiber.create(function()
    while true do
      replicaset.status({hash = require('records.releases.own_file').hash, version = '0.6.0'})
      fiber.sleep(0.1)
    end
  end))`;

test(
  'code that sees its writes is refused until no node or gateway has 0.6.0',
  needs('the Git history'),
  async () => {
    const cluster = await TestCluster.prepare({ names: ['n1'] });
    onTestFinished(() => cluster.stop());
    cluster.setApplication(extractOlderApplication('0.6.0', cluster.directory));
    await cluster.restart('n1');
    await waitForSchema(cluster);
    const command = (name: string) => run([name], { CLUSTER_CONFIG: cluster.definition.path });
    const countRows = async () => Number(await cluster.evaluate('n1', 'return box.space.employees:count()'));
    expect(await command('plan')).toMatchObject({ code: 0 });

    await writeOperations(cluster.definition.path, operations);
    const { code, output } = await command('release');
    expect(code, output).toBe(1);
    expect(output).toContain('hire has one function: version 0.6.0 does not know this');
    expect(output).toContain('tidy has readOwnWrites');
    expect(output).toContain('hook has readOwnWrites');
    expect(output).toContain('nodes with version 0.6.0: n1');
    expect(output).not.toContain('hireAsBefore');

    const gateway = await startGateway(cluster);
    onTestFinished(() => gateway.stop());
    const client = callerOf(gateway.url);
    const countBefore = await countRows();
    const hire = 'mutation { hire(idempotencyKey: "first") }';
    for (const request of [hire, 'mutation { hireUnseen }']) {
      expect((await client.post(request)).errors).toMatchObject([
        { message: expect.stringContaining('older version'), extensions: { code: 'NODE_OUTDATED' } },
      ]);
    }
    expect(await countRows()).toBe(countBefore);
    await gateway.ask('mutation { hireAsBefore }');

    await cluster.kill('n1', 'SIGTERM');
    cluster.setApplication(bundledApplicationDir);
    await cluster.restart('n1');
    await waitForSchema(cluster);
    await gateway.ask(hire);
    expect(await countRows()).toBe(countBefore + 2);

    await cluster.evaluate('n1', pollAsOlderGateway);
    await cluster.reconfigure(withSettings({ read_own_writes: false }));
    const plan = await command('plan');
    expect(plan.output).toContain('read_own_writes: version 0.6.0 does not know this');
    expect(plan.output).toContain('gateways with version 0.6.0 connect from');
    await cluster.evaluate('n1', 'poller:cancel()');
    await waitFor('the plan is accepted', async () => (await command('plan')).code === 0);
  },
);
