import { expect, onTestFinished, test } from 'vitest';
import { metricPrefix } from '../../../../src/observability/prometheus.js';
import { findFreePorts } from '../../../../tools/testkit/free-ports.js';
import { waitForSchema } from '../../../../tools/testkit/wait-for-schema.js';
import { type GatewayWithTokens, startWithTokens } from '../../../support/callers.js';
import { TestCluster, withSettings } from '../../../support/cluster.js';
import { Dice } from '../../../support/dice.js';
import { startGateway, type TestGateway } from '../../../support/gateway.js';
import { needs, scaleCases } from '../../../support/needs.js';
import { seed } from '../../../support/setup/seed.js';
import { ShardedCluster } from '../../../support/sharded-cluster.js';
import { CheckedCopy, CheckedQuery, type Follower } from './followers.js';
import { delayLogs, hasDelayedLogs } from './late-logs.js';
import { LiveClient } from './live-client.js';
import { drawSelections } from './workspace-queries.js';
import { addFirstRows, changes, idOf, Population, type SpaceName, type Write } from './workspace-rows.js';
import { declareWorkspace, drawLayout, type Layout } from './workspace-spaces.js';

/*
 * Two populations share the spaces, and each has its own gateway. The rows of the active population change in every way. After each
 * transaction, its queries and subscriptions must equal fresh queries. Meanwhile, the gateway of the bystanders must run no query.
 *
 * Some queries also read a clock, which each transaction advances, and whose log is never late. So they run before the gateway knows
 * the rest of the transaction, and must not combine the new time with rows that they have kept.
 *
 * ROUNDS sets how often each kind of change is made.
 */

const roundCount = Number(process.env['ROUNDS'] ?? scaleCases(2));
const unshardedSpaces: readonly SpaceName[] = ['users', 'folders', 'files'];
const copiedSpaces = [
  { singular: 'folder', fields: 'name size', isSharded: false },
  { singular: 'file', fields: 'size', isSharded: false },
  { singular: 'message', fields: 'body score', isSharded: true },
  { singular: 'reaction', fields: 'weight', isSharded: true },
];

async function startCluster(layout: Layout): Promise<TestCluster> {
  const spaces = declareWorkspace(layout);
  if (!layout.isSharded) {
    const cluster = await TestCluster.start({ adjust: withSettings({ spaces }) });
    onTestFinished(() => cluster.stop());
    await waitForSchema(cluster);
    return cluster;
  }

  const sharded = await ShardedCluster.prepare({ spaces });
  onTestFinished(() => sharded.nodes.stop());
  await sharded.start();
  await waitForSchema(sharded.nodes);
  return sharded.nodes;
}

function keep<Running extends { stop(): Promise<void> }>(running: Running): Running {
  onTestFinished(() => running.stop());
  return running;
}

const toMutation = (writes: readonly Write[], directive = ''): string =>
  `mutation ${directive} { ${writes.map(({ field }, index) => `write${index}: ${field}`).join(' ')} }`;

async function addPopulation(population: Population, writer: TestGateway): Promise<void> {
  addFirstRows(population);
  const writes = [...population.takeWrites()];
  while (writes.length > 0) await writer.ask(toMutation(writes.splice(0, 10)));
}

/** The open operations of a population. */
interface Audience {
  readonly clients: readonly LiveClient[];
  readonly queries: readonly CheckedQuery[];
  readonly copies: readonly CheckedCopy[];
  expectCurrent(about: string): Promise<void>;
}

/** Opens all forms of queries for two users, of whom one gets patches. */
async function openAudience(population: Population, gateway: GatewayWithTokens): Promise<Audience> {
  const { dice, layout } = population;
  const clock = `clock(id: ${idOf(population.draw('clocks'))}) { tick }`;
  // A subscription cannot follow a rule through a sharded space.
  const copied = copiedSpaces.filter(({ isSharded }) => !(isSharded && layout.isSharded));
  const users = [];
  for (const [index, sub] of dice.shuffle(population.userIds.slice(0, 2)).entries()) {
    const client = new LiveClient(await gateway.as({ sub }), { patches: index === 0 });
    const selections = drawSelections(population, sub).map((each) =>
      dice.chance(0.4) ? `${clock} ${each}` : each,
    );
    const queries = selections.map((selection) => new CheckedQuery(client, `{ ${selection} }`));
    users.push({ client, queries, copies: copied.map((space) => new CheckedCopy(client, space)) });
  }

  const followersByUser = users.map(({ queries, copies }): Follower[] => [...queries, ...copies]);
  return {
    clients: users.map(({ client }) => client),
    queries: users.flatMap(({ queries }) => queries),
    copies: users.flatMap(({ copies }) => copies),
    async expectCurrent(about) {
      const checks = followersByUser.map(async (followers) => {
        for (const follower of followers) await follower.expectCurrent(`SEED=${seed}, ${about}`);
      });
      await Promise.all(checks);
    },
  };
}

/** Commits one kind of change, whose logs arrive late by chance. */
async function commitChange(
  population: Population,
  { name, cluster, writer }: { name: string; cluster: TestCluster; writer: TestGateway },
): Promise<void> {
  const { dice, layout } = population;
  changes[name]?.(population);
  const writes = population.takeWrites();
  const spaces = [...new Set(writes.map(({ space }) => space))];
  await delayLogs(cluster, dice.someOf(spaces, dice.chance(0.7) ? 1 : 0, spaces.length));

  const isOnShardOfClock = !layout.isSharded || spaces.every((space) => unshardedSpaces.includes(space));
  const clock = population.draw('clocks');
  if (isOnShardOfClock) population.update('clocks', clock, { tick: Number(clock['tick']) + 1 });
  await writer.ask(toMutation([...writes, ...population.takeWrites()], '@transaction'));
}

/** Resolves to the series that count runs and wide watches, with their values. */
async function readRunMetrics(address: string): Promise<readonly string[]> {
  const lines = (await (await fetch(`http://${address}/metrics`)).text()).split('\n');
  const names = ['live_query_runs_total', 'live_query_wide_watches_total'];
  return lines.filter((line) => names.some((name) => line.startsWith(`${metricPrefix}${name}`)));
}

/** Kills the leader. A shard has only one node, which then starts again. */
async function interrupt(cluster: TestCluster, { isSharded }: Layout): Promise<void> {
  const node = isSharded ? 'a1' : await cluster.waitForLeader();
  await cluster.kill(node);
  if (isSharded) await cluster.restart(node);
  else await cluster.waitForLeader({ not: node });
  await waitForSchema(cluster);
}

for (const isSharded of [false, true]) {
  const title = isSharded ? 'two shards' : 'one replica set';
  const options = isSharded ? needs('Tarantool 3') : {};
  test(`${title}: results follow related rows, and unrelated writes run nothing`, options, async () => {
    const dice = new Dice(isSharded ? seed + 1_000 : seed);
    const layout = drawLayout(dice, { isSharded });
    const cluster = await startCluster(layout);
    // No rule applies to a gateway without tokens.
    const writer = keep(await startGateway(cluster));
    const activePopulation = new Population(dice, layout, 1);
    const idlePopulation = new Population(dice, layout, 2);
    for (const population of [activePopulation, idlePopulation]) await addPopulation(population, writer);

    const metricsAddress = `127.0.0.1:${(await findFreePorts(1))[0]}`;
    const settings = { MAX_COST: '1000000' };
    const active = await openAudience(activePopulation, keep(await startWithTokens(cluster, settings)));
    await active.expectCurrent('at first');
    const idleGateway = keep(
      await startWithTokens(cluster, { ...settings, METRICS_ADDRESS: metricsAddress }),
    );
    const bystanders = await openAudience(idlePopulation, idleGateway);
    await bystanders.expectCurrent('at first');
    const metricsAtFirst = await readRunMetrics(metricsAddress);

    const wakingChanges: string[] = [];
    let metrics = metricsAtFirst;
    for (let round = 1; round <= roundCount; round += 1) {
      for (const name of dice.shuffle(Object.keys(changes))) {
        await commitChange(activePopulation, { name, cluster, writer });
        await active.expectCurrent(`round ${round}, after "${name}"`);

        const earlierMetrics = metrics;
        metrics = await readRunMetrics(metricsAddress);
        if (metrics.join() !== earlierMetrics.join()) wakingChanges.push(name);
      }
    }
    expect(await hasDelayedLogs(cluster)).toBe(true);
    expect(active.clients.map(({ patchCount }) => patchCount > 0)).toEqual([true, false]);
    expect(active.copies.some(({ eventCount }) => eventCount > 0)).toBe(true);
    expect.soft(metrics, `The bystanders ran after: ${wakingChanges.join('; ')}`).toEqual(metricsAtFirst);
    const disturbedCopies = bystanders.copies.filter(
      ({ eventCount, loadCount }) => eventCount > 0 || loadCount > 1,
    );
    expect.soft(disturbedCopies).toEqual([]);

    // The bystanders were listening, and the metrics do count their runs.
    await commitChange(idlePopulation, { name: 'add a file', cluster, writer });
    await bystanders.expectCurrent('after their own change');
    expect.soft(await readRunMetrics(metricsAddress)).not.toEqual(metrics);

    await commitChange(activePopulation, {
      name: 'revoke a channel, and pin something there',
      cluster,
      writer,
    });
    await interrupt(cluster, layout);
    await active.expectCurrent('after the failover');
    for (const name of dice.someOf(Object.keys(changes), 5, 5)) {
      await commitChange(activePopulation, { name, cluster, writer });
      await active.expectCurrent(`after the failover and "${name}"`);
    }
  });
}
