import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { DisposeStack } from '../../../src/base/dispose-stack.js';
import { declareManySpaces, writes } from '../../../tools/testkit/many-spaces.js';
import { runToEnd, startGateway } from '../../../tools/testkit/project-commands.js';
import { Traffic } from '../../../tools/testkit/traffic.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { TestCluster } from '../../support/cluster.js';
import { needs } from '../../support/needs.js';
import { waitForLinks } from '../../support/replication.js';

const shape = { spaceCount: 200, fieldCount: 12 };
const timeoutMs = 180_000;
const writesPerSecond = 20;

/** Counts how often a node binds a declared space to the stored one, which every step for a space begins with. */
const countBindings = `local binding = require('records.catalog.binding')
  local bind = binding.bind
  rawset(_G, 'binding_count', 0)
  binding.bind = function(...)
    binding_count = binding_count + 1
    return bind(...)
  end`;

describe('with 200 spaces', needs('Tarantool 3'), () => {
  const releases = new DisposeStack();
  let cluster: TestCluster;
  let firstTerm: number;
  let url: string;

  const getProject = () => ({ configPath: cluster.definition.path, signal: AbortSignal.timeout(timeoutMs) });
  const readTerm = async () => (await cluster.status(await cluster.waitForLeader())).term;

  beforeAll(async () => {
    cluster = await TestCluster.prepare({ adjust: declareManySpaces(shape) });
    releases.push(() => cluster.stop());
    await cluster.restart(...cluster.names);
    firstTerm = await readTerm();
    await waitForSchema(cluster, { timeoutMs });
    url = await startGateway(getProject(), { releases, settings: { RATE_LIMIT: '0' } });
  }, timeoutMs);
  afterAll(() => releases.releaseAll());

  /** Runs a step under writes, and resolves to the number of elections. */
  async function expectNoWriteDisturbed(step: () => Promise<void>): Promise<number> {
    const termBefore = await readTerm();
    const traffic = new Traffic(writes, [url]);
    traffic.setRate(writesPerSecond);
    try {
      await waitFor('writes are acknowledged', () =>
        traffic.arrivals.some(({ latencyMs }) => latencyMs < Infinity),
      );
      await step();
      await traffic.waitForOpenRequests();
    } finally {
      await traffic.stop();
    }
    expect([...traffic.failures, ...traffic.problems]).toEqual([]);
    expect(Math.max(...traffic.arrivals.map(({ latencyMs }) => latencyMs))).toBeLessThan(1_000);
    return (await readTerm()) - termBefore;
  }

  test('the first leader creates all of them', async () => {
    expect(await readTerm()).toBe(firstTerm);
  });

  test(
    'a new field causes no election, and no work for the other spaces',
    { timeout: timeoutMs },
    async () => {
      for (const name of cluster.names) await cluster.evaluate(name, countBindings);

      const elections = await expectNoWriteDisturbed(async () => {
        await cluster.reconfigure(declareManySpaces(shape, ['remark']));
        await runToEnd(getProject(), ['release']);
      });

      expect(elections).toBe(0);
      for (const name of cluster.names)
        expect(await cluster.evaluate(name, 'return binding_count')).toBeLessThan(shape.spaceCount / 2);
    },
  );

  test('a killed leader causes one election, and its restart none', { timeout: timeoutMs }, async () => {
    const leader = await cluster.waitForLeader();
    const electionsOfKill = await expectNoWriteDisturbed(async () => {
      await cluster.kill(leader);
      await waitForSchema(cluster, { timeoutMs });
    });
    const electionsOfRestart = await expectNoWriteDisturbed(async () => {
      await cluster.restart(leader);
      await waitForLinks(cluster);
    });

    expect([electionsOfKill, electionsOfRestart]).toEqual([1, 0]);
  });
});
