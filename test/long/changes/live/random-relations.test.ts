import { expect, onTestFinished, test } from 'vitest';
import { metricPrefix } from '../../../../src/observability/prometheus.js';
import { findFreePorts } from '../../../../tools/testkit/free-ports.js';
import { waitForSchema } from '../../../../tools/testkit/wait-for-schema.js';
import { type GatewayWithTokens, startWithTokens } from '../../../support/callers.js';
import { TestCluster, withSettings } from '../../../support/cluster.js';
import { Dice } from '../../../support/dice.js';
import { startGateway, type TestGateway } from '../../../support/gateway.js';
import { scaleCases } from '../../../support/full-size.js';
import { needs } from '../../../support/needs.js';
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

/** `names` are the nodes of an unsharded cluster. A shard has one node. */
async function startCluster(layout: Layout, names: readonly string[]): Promise<TestCluster> {
  const spaces = declareWorkspace(layout);
  if (!layout.isSharded) {
    const cluster = await TestCluster.start({ names, adjust: withSettings({ spaces }) });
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
async function commitChange({ population, cluster, writer }: Scene, name: string): Promise<void> {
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

const gatewaySettings = { MAX_COST: '1000000' };

interface Scene {
  readonly cluster: TestCluster;
  /** No rule applies to this gateway, because it has no tokens. */
  readonly writer: TestGateway;
  readonly population: Population;
  readonly audience: Audience;
}

async function startScene(dice: Dice, layout: Layout, names: readonly string[] = ['a1']): Promise<Scene> {
  const cluster = await startCluster(layout, names);
  const writer = keep(await startGateway(cluster));
  return { cluster, writer, ...(await populate(new Population(dice, layout, 1), { cluster, writer })) };
}

/** Adds the rows of a population, and opens its queries on a new gateway. */
async function populate(
  population: Population,
  { cluster, writer }: Pick<Scene, 'cluster' | 'writer'>,
  settings: Readonly<Record<string, string>> = {},
): Promise<Pick<Scene, 'population' | 'audience'>> {
  await addPopulation(population, writer);
  const gateway = keep(await startWithTokens(cluster, { ...gatewaySettings, ...settings }));
  const audience = await openAudience(population, gateway);
  await audience.expectCurrent('at first');
  return { population, audience };
}

async function changeAndCompare(scene: Scene, name: string): Promise<void> {
  await commitChange(scene, name);
  await scene.audience.expectCurrent(`after "${name}"`);
}

/** Calls `interrupt` while the gateway can still lack a revocation, and then makes further changes. */
async function compareAcross(scene: Scene, interrupt: () => Promise<void>): Promise<void> {
  await commitChange(scene, 'revoke a channel, and pin something there');
  await interrupt();
  await waitForSchema(scene.cluster);
  await scene.audience.expectCurrent('after the loss of a leader');
  for (const name of scene.population.dice.someOf(Object.keys(changes), 4, 4))
    await changeAndCompare(scene, name);
}

/** Makes each kind of change. Needs shards of one node, because an election on a busy machine could run the bystanders. */
async function compareBesideBystanders(scene: Scene): Promise<void> {
  const { dice, layout } = scene.population;
  const address = `127.0.0.1:${(await findFreePorts(1))[0]}`;
  const bystanders = await populate(new Population(dice, layout, 2), scene, { METRICS_ADDRESS: address });

  const metricsAtFirst = await readRunMetrics(address);
  for (let round = 1; round <= roundCount; round += 1) {
    for (const name of dice.shuffle(Object.keys(changes))) {
      await changeAndCompare(scene, name);
      expect(await readRunMetrics(address), `SEED=${seed}, the bystanders after "${name}"`).toEqual(
        metricsAtFirst,
      );
    }
  }
  for (const copy of bystanders.audience.copies) expect(copy).toMatchObject({ eventCount: 0, loadCount: 1 });

  // The checks had something to check, and the metrics do count the runs of the bystanders.
  const { clients, copies } = scene.audience;
  expect(clients.map(({ patchCount }) => patchCount > 0)).toEqual([true, false]);
  expect(copies.some(({ eventCount }) => eventCount > 0)).toBe(true);
  expect(await hasDelayedLogs(scene.cluster)).toBe(true);
  await changeAndCompare({ ...scene, ...bystanders }, 'add a file');
  expect(await readRunMetrics(address)).not.toEqual(metricsAtFirst);
}

test('results follow related rows, and unrelated writes run nothing', async () => {
  const dice = new Dice(seed);
  await compareBesideBystanders(await startScene(dice, drawLayout(dice, { isSharded: false })));
});

test('results follow related rows through a failover', async () => {
  const dice = new Dice(seed + 1_000);
  const scene = await startScene(dice, drawLayout(dice, { isSharded: false }), ['a1', 'a2', 'a3']);
  await compareAcross(scene, async () => {
    const leader = await scene.cluster.waitForLeader();
    await scene.cluster.kill(leader);
    await scene.cluster.waitForLeader({ not: leader });
  });
});

test(
  'with shards, results follow related rows, and unrelated writes run nothing',
  needs('Tarantool 3'),
  async () => {
    const dice = new Dice(seed + 2_000);
    const scene = await startScene(dice, drawLayout(dice, { isSharded: true }));
    await compareBesideBystanders(scene);
    await compareAcross(scene, async () => {
      await scene.cluster.kill('a1');
      await scene.cluster.restart('a1');
    });
  },
);
