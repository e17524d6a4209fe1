import { readFile, writeFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { packageRoot } from '../../../../src/base/package-root.js';
import { bundledApplicationDir } from '../../../../src/node-setup/node-command.js';
import { waitForSchema } from '../../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { run } from '../../../support/adopted.js';
import { type GatewayWithTokens, startWithTokens } from '../../../support/callers.js';
import type { TestCluster } from '../../../support/cluster.js';
import { needs } from '../../../support/needs.js';
import { buildOlderVersion, startOlderGateway } from '../../../support/processes/older-gateway.js';
import { seed } from '../../../support/setup/seed.js';
import { checkQueries, gatewaySettings } from './check-queries.js';
import { Dice } from '../../../support/dice.js';
import { generateWorld } from './generate-world.js';
import { firstNode, startWorld } from './world-cluster.js';

/* The gateway and the nodes of version 0.5.0, which must be in the Git history, beside those of this version. */

test(
  'nested answers and cursors stay the same during an upgrade from 0.5.0',
  needs('the Git history'),
  async () => {
    const olderRoot = await buildOlderVersion('0.5.0');
    // Version 0.5.0 refuses longer claims.
    const generated = generateWorld(new Dice(seed), 'memtx', { maxClaimValues: 100 });
    // That version also lets a missing claim admit rows under `not`.
    const { stranger: _stranger, newcomer: _newcomer, ...claimsByUser } = generated.claimsByUser;
    const world = { ...generated, claimsByUser };
    const cluster = await startWorld(world, join(olderRoot, relative(packageRoot, bundledApplicationDir)));
    const older = await startOlderGateway(cluster, olderRoot, gatewaySettings);
    onTestFinished(() => older.stop());
    const current = await startWithTokens(cluster, gatewaySettings);
    onTestFinished(() => current.stop());
    const options = { seed, queriesPerPolicy: 2, hasOlderVersion: true };

    // On the older node.
    await checkQueries(world, { ...options, gateway: current, continuingGateway: older });

    cluster.setApplication(bundledApplicationDir);
    await cluster.kill(firstNode, 'SIGTERM');
    await cluster.restart(firstNode);
    await waitForSchema(cluster);

    await checkQueries(world, { ...options, gateway: older, continuingGateway: current });
    await checkQueries(world, { ...options, gateway: current, continuingGateway: older });

    await expectPlanToWaitForGateway(cluster, older);
  },
);

/** Checks that `plan` refuses a key of this version until the older gateway has stopped. The gateway of this version keeps running. */
async function expectPlanToWaitForGateway(cluster: TestCluster, older: GatewayWithTokens): Promise<void> {
  const config = parse(await readFile(cluster.definition.path, 'utf8'));
  config.roles_cfg['roles.records'].access = { users: ['*:read'] };
  const path = join(cluster.directory, 'with-access.yaml');
  await writeFile(path, stringify(config));
  const plan = () => run(['plan'], { CLUSTER_CONFIG: path });

  expect((await plan()).output).toContain('gateways with version 0.5.0 connect from 127.0.0.1');
  await older.stop();
  await waitFor('the plan is accepted', async () => (await plan()).code === 0);
}
